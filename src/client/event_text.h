// SPDX-License-Identifier: GPL-2.0-or-later
// A Coracle server sends an object's stored text with the resourceVersion inserted. Cutting that
// out is cheaper than serializing the tree.
#pragma once

#include <string>
#include <string_view>

namespace coracle::client {

// `line` is a valid watch event with just the members type and object. Empty if its text is laid
// out differently, as by another API server.
std::string stored_text_of_event(std::string_view line, std::string_view type);

}  // namespace coracle::client
