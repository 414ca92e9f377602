// SPDX-License-Identifier: GPL-2.0-or-later
// Answers to the options of k3s that Coracle does not have.
#pragma once

#include <string_view>

#include "config/config.h"

namespace coracle {

// Coracle's equivalent, or why none is needed. Empty if k3s has no such option.
std::string_view answer_to_k3s_option(std::string_view name);

// Sets pod-encryption, unless that is given too. Another backend counts as an unknown key.
void apply_flannel_backend(Config& config);

}  // namespace coracle
