// SPDX-License-Identifier: GPL-2.0-or-later
// Texts that hold several PEM blocks: CA bundles, certificate chains and lists of keys.
#pragma once

#include <string_view>
#include <vector>

namespace coracle::pki {

// Each block with the text before it; what follows the last block is dropped.
std::vector<std::string_view> split_bundle(std::string_view text);

}  // namespace coracle::pki
