// SPDX-License-Identifier: GPL-2.0-or-later
// RAUC calls a slot of U-Boot or barebox good while it has attempts left, also during its trial.
// The number of those attempts shows whether the firmware has marked the slot.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace coracle::node {

struct BootAttempts {
  std::vector<std::string> command;  // It prints the attempts that the slot has left.
  bool is_hexadecimal = false;
  uint64_t after_mark = 3;
  uint64_t after_activation = 3;

  // Empty if the output is not understood.
  std::optional<bool> shows_mark(std::string_view output) const;
};

// Empty for a boot loader whose good state needs no second look.
std::optional<BootAttempts> find_boot_attempts(std::string_view rauc_config,
                                               std::string_view boot_name);

}  // namespace coracle::node
