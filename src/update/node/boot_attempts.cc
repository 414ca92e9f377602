// SPDX-License-Identifier: GPL-2.0-or-later
#include "update/node/boot_attempts.h"

#include <charconv>

#include "base/bytes.h"

namespace coracle::node {
namespace {

// The value of a key in the section [system].
std::string_view rauc_system_option(std::string_view config, std::string_view key) {
  std::string_view section;
  std::string_view value;
  for (const std::string_view untrimmed : split(config, '\n')) {
    const std::string_view line = trim(untrimmed);
    const size_t equals = line.find('=');
    if (line.starts_with('[')) section = line;
    if (section == "[system]" && equals != line.npos && trim(line.substr(0, equals)) == key)
      value = trim(line.substr(equals + 1));
  }
  return value;
}

}  // namespace

// Each boot takes an attempt, so a slot on trial has fewer than its activation gave it.
std::optional<bool> BootAttempts::shows_mark(std::string_view output) const {
  const std::string_view text = trim(output.substr(output.rfind('=') + 1));
  uint64_t left = 0;
  const char* end = text.data() + text.size();
  const auto parsed = std::from_chars(text.data(), end, left, is_hexadecimal ? 16 : 10);
  if (parsed.ec != std::errc() || parsed.ptr != end) return {};
  return left == after_mark || left >= after_activation;
}

std::optional<BootAttempts> find_boot_attempts(std::string_view rauc_config,
                                               std::string_view boot_name) {
  const auto option = [&](std::string_view key) { return rauc_system_option(rauc_config, key); };
  BootAttempts attempts;
  if (option("bootloader") == "uboot") {
    attempts.command = {"fw_printenv", join({"BOOT_", boot_name, "_LEFT"})};
    attempts.is_hexadecimal = true;
  } else if (option("bootloader") == "barebox") {
    attempts.command = {"barebox-state", "-g",
                        join({"bootstate.", boot_name, ".remaining_attempts"})};
    for (const auto& [flag, key] :
         {std::pair{"-n", "barebox-statename"}, {"-i", "barebox-dtbpath"}}) {
      if (!option(key).empty())
        attempts.command.insert(attempts.command.end(), {flag, std::string(option(key))});
    }
  } else {
    return {};
  }
  // RAUC takes 0 for its default.
  if (const uint64_t count = parse_unsigned(option("boot-attempts")).value_or(0))
    attempts.after_mark = count;
  if (const uint64_t count = parse_unsigned(option("boot-attempts-primary")).value_or(0))
    attempts.after_activation = count;
  return attempts;
}

}  // namespace coracle::node
