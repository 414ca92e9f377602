// SPDX-License-Identifier: GPL-2.0-or-later
// The values of StreamEvents::on_closed() that are codes: every stream uses exactly these, and a
// tunnel carries them unchanged. Any other value is only a message.
#pragma once

#include <string_view>

namespace coracle::port {

inline constexpr std::string_view kClosedByPeer = "closed by peer";  // an orderly end
inline constexpr std::string_view kFinished = "finished";            // after Stream::finish()
inline constexpr std::string_view kConnectionRefused = "connection refused";

}  // namespace coracle::port
