// SPDX-License-Identifier: GPL-2.0-or-later
// Records the images that `coracle image load --node` has loaded, so that other nodes accept them
// (api/pod/shared_images.h).
#pragma once

#include "cli/remote/api_session.h"

namespace coracle::cli {

// `output` is what the command has printed on that node.
Result<> record_loaded_images(port_linux::Machine& machine,
                              ApiSession& session,
                              const std::string& node,
                              std::string_view output);

}  // namespace coracle::cli
