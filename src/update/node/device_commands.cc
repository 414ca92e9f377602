// SPDX-License-Identifier: GPL-2.0-or-later
#include "update/node/device_commands.h"

#include "base/bytes.h"
#include "update/node/boot_attempts.h"

namespace coracle::node {
namespace {

constexpr Duration kDeviceCommandTimeout = minutes(2);
constexpr Duration kRaucInstallTimeout = minutes(360);  // The plan has its own, shorter limit.
constexpr size_t kSlotsMax = 64;
constexpr size_t kSlotNameBytesMax = 64;

// The shell finds the program, and keeps the end of its output, where RAUC puts the cause. All
// words reach it as arguments, never as code.
constexpr const char* kCommandScript =
    R"sh(coracle() { /proc/$PPID/exe "$@" --config=/dev/null --boot-config=/dev/null )sh"
    R"sh(--kernel-cmdline=/dev/null --run-dir="$RUN_DIR"; }; )sh"
    R"sh(out=$("$@" 2>&1); code=$?; printf %s "$out" | tail -c 32768; exit $code)sh";

// The value of a line RAUC_NAME='value'.
std::string_view rauc_variable(std::string_view text, std::string_view name) {
  const std::string start = join({"RAUC_", name, "='"});
  for (const std::string_view line : split(text, '\n')) {
    if (line.size() > start.size() && line.starts_with(start) && line.ends_with('\''))
      return line.substr(start.size(), line.size() - start.size() - 1);
  }
  return {};
}

const char* command_of(DeviceAction action) {
  switch (action) {
    case DeviceAction::kInstall:
      return "rauc install";
    case DeviceAction::kDeactivate:
      return "rauc status mark-bad other";
    case DeviceAction::kActivateBooted:
      return "rauc status mark-active booted";
    case DeviceAction::kLock:
      return "coracle node prepare-reboot";
    case DeviceAction::kUnlock:
      return "coracle node cancel-reboot";
    case DeviceAction::kReboot:
      return "reboot";
    case DeviceAction::kCheckHealth:
      return "coracle health";
    case DeviceAction::kDownload:
    case DeviceAction::kRemoveBundles:
      break;
  }
  return nullptr;
}

struct BootedSlot {
  std::string_view name;
  std::string number;  // It ends the names of the slot's variables.
};

Result<BootedSlot> find_booted_slot(std::string_view text) {
  size_t count = 0;
  for (const std::string_view name : split(rauc_variable(text, "SYSTEM_SLOTS"), ' ')) {
    const std::string number = std::to_string(++count);
    if (count > kSlotsMax || name.empty() || name.size() > kSlotNameBytesMax) break;
    if (rauc_variable(text, join({"SLOT_STATE_", number})) == "booted")
      return BootedSlot{name, number};
  }
  return fail(Code::kUnavailable, "rauc status shows no booted slot");
}

}  // namespace

Result<BootSlots> parse_rauc_status(std::string_view text) {
  const BootedSlot slot = TRY(find_booted_slot(text));
  return BootSlots{std::string(slot.name), std::string(rauc_variable(text, "BOOT_PRIMARY")),
                   rauc_variable(text, join({"SLOT_BOOT_STATUS_", slot.number})) == "good",
                   std::string(rauc_variable(text, join({"SLOT_BOOTNAME_", slot.number})))};
}

std::string installation_details(std::string_view text) {
  const Result<BootedSlot> slot = find_booted_slot(text);
  std::string details;
  for (const std::string_view name :
       {"BUNDLE_HASH_", "CHECKSUM_SHA256_", "INSTALLED_TIMESTAMP_", "INSTALLED_COUNT_"}) {
    if (slot)
      details += join({rauc_variable(text, join({"SLOT_STATUS_", name, slot->number})), " "});
  }
  return details;
}

std::string_view command_failure(std::string_view output) {
  std::string_view cause = "it failed without a message";
  for (const std::string_view line : split(output, '\n')) {
    const size_t colon = line.find(": ");
    if (colon != line.npos && (line.starts_with("LastError") || line.starts_with("coracle ")))
      return line.substr(colon + 2);
    if (!trim(line).empty()) cause = line;
  }
  return cause;
}

Result<std::string> DeviceCommands::run(std::string_view command,
                                        const std::vector<std::string>& operands,
                                        Duration timeout) {
  port::PluginCommand process;
  for (const std::string_view word : {"/bin/sh", "-c", kCommandScript, "sh"})
    process.arguments.emplace_back(word);
  for (const std::string_view word : split(command, ' '))
    process.arguments.emplace_back(word);
  process.arguments.insert(process.arguments.end(), operands.begin(), operands.end());
  process.environment.push_back(join(
      {"PATH=", search_path_, search_path_.empty() ? "" : ":", "/usr/sbin:/usr/bin:/sbin:/bin"}));
  process.environment.push_back(join({"RUN_DIR=", run_directory_}));
  process.directory = ".";
  process.lock_file = join({run_directory_, "/update.lock"});
  Result<port::PluginExit> exit = runner_.run(process, timeout);
  if (exit && exit->code == 0 && exit->signal == 0) return std::move(exit->output);
  const std::string_view cause = !exit               ? std::string_view(exit.error().message)
                                 : exit->code == 127 ? "the program is not installed"
                                                     : command_failure(exit->output);
  return fail(Code::kUnavailable, join({command, ": ", cause}));
}

Result<BootSlots> DeviceCommands::read_slots(std::string_view rauc_config) {
  const std::string status =
      TRY(run("rauc status", {"--output-format=shell"}, kDeviceCommandTimeout));
  BootSlots slots = TRY(parse_rauc_status(status));
  const std::optional<BootAttempts> attempts = find_boot_attempts(rauc_config, slots.boot_name);
  if (!slots.is_good || slots.boot_name.empty() || !attempts) return slots;
  const std::vector<std::string>& words = attempts->command;
  const std::optional<bool> is_marked = attempts->shows_mark(
      TRY(run(words[0], {words.begin() + 1, words.end()}, kDeviceCommandTimeout)));
  if (!is_marked) return fail(Code::kUnavailable, words[0] + " shows no number of boot attempts");
  slots.is_good = *is_marked;
  return slots;
}

Result<std::string> DeviceCommands::read_detailed_status() {
  return run("rauc status", {"--output-format=shell", "--detailed"}, kDeviceCommandTimeout);
}

Result<> DeviceCommands::perform(DeviceAction action, std::string_view bundle) {
  const char* command = command_of(action);
  ASSERT(command != nullptr);
  if (action == DeviceAction::kInstall)
    TRY(run(command, {std::string(bundle)}, kRaucInstallTimeout));
  else
    TRY(run(command, {}, kDeviceCommandTimeout));
  return {};
}

}  // namespace coracle::node
