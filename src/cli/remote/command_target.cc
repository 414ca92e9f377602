// SPDX-License-Identifier: GPL-2.0-or-later
#include "cli/remote/command_target.h"

#include <algorithm>

#include <unistd.h>

#include "cli/io/command_io.h"
#include "cli/remote/user_kubeconfig.h"
#include "config/option_values.h"

namespace coracle::cli {

namespace {

bool has_entries(port::Disk& disk, const std::string& directory, std::string_view except = {}) {
  const Result<std::vector<std::string>> names = disk.list(directory);
  if (!names) return names.error().code != Code::kNotFound && ::geteuid() == 0;
  return std::ranges::any_of(*names, [except](const std::string& name) { return name != except; });
}

// Whether this user could work on a daemon of this machine. The run directory comes first, because
// the data disk may hang. Loaded images count only for the commands about images.
bool is_own_device(port::Disk& disk, const Config& config, std::string_view verb) {
  return (::access(config.run_dir.c_str(), W_OK) == 0 && has_entries(disk, config.run_dir)) ||
         has_entries(disk, config.data_dir, verb == "image" ? "" : "images");
}

// These also prepare a machine on which no daemon has run yet.
bool prepares_device(const api::RemoteCommand& command) {
  return command.verb == "check" || command.subcommand == "load" || command.subcommand == "pull";
}

}  // namespace

bool has_flag(std::span<const std::string> words, std::string_view flag) {
  return std::ranges::any_of(
      words, [&](std::string_view word) { return word.substr(0, word.find('=')) == flag; });
}

bool uses_user_kubeconfig(port::Disk& disk,
                          const Config& config,
                          const api::RemoteCommand* command,
                          std::span<const std::string> words) {
  if (command == nullptr || !config.node.empty() || !config.context.empty()) return true;
  if (command->verb != "kubeconfig" && has_flag(words, "--server")) return true;
  if (is_own_device(disk, config, command->verb)) return false;
  const bool names_device = is_given(config, "data-dir") || is_given(config, "run-dir") ||
                            is_given(config, "write-kubeconfig");
  const std::vector<std::string> files =
      is_given(config, "kubeconfig") ? std::vector{config.kubeconfig} : default_kubeconfigs(disk);
  const bool has_file = std::ranges::any_of(
      files, [&](const std::string& file) { return disk.stat(file).has_value(); });
  if (has_flag(words, "--kubeconfig")) return !names_device || has_file;
  if (names_device || files.empty()) return false;
  if (!prepares_device(*command) || (has_file && ::geteuid() != 0 && !config.disable_agent))
    return true;
  if (has_file && command->verb == "image")
    print_error(
        "note: the image goes into the store of this machine; give --node to send it to a node of "
        "the cluster\n");
  return false;
}

}  // namespace coracle::cli
