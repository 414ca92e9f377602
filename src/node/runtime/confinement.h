// SPDX-License-Identifier: GPL-2.0-or-later
// What a container's securityContext allows it, with containerd's defaults. Both runtimes apply
// these values.
#pragma once

#include <span>
#include <string_view>
#include <vector>

#include "json/tree.h"

namespace coracle::node {

struct Confinement {
  bool privileged = false;
  bool read_only_root = false;
  bool no_new_privileges = false;
  std::vector<std::string_view> capabilities;  // without "CAP_"
  std::vector<std::string_view> masked_paths = {};
  std::span<const std::string_view> read_only_paths = {};
};

// `capabilities` has a bit for each that the daemon holds.
Confinement confinement_of(json::Node container, uint64_t capabilities, bool hides_cmdline);

}  // namespace coracle::node
