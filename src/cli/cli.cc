// SPDX-License-Identifier: GPL-2.0-or-later
#include "cli/cli.h"

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <vector>

#include "backup/cli/backup_source.h"
#include "base/bytes.h"
#include "cli/command_table.h"
#include "cli/daemon_start.h"
#include "cli/help_text.h"
#include "cli/remote/command_target.h"
#include "cli/remote/user_kubeconfig.h"
#include "cli/remote_run.h"
#include "config/option_values.h"
#include "port/linux/disk.h"
#include "port/linux/machine.h"

namespace coracle::cli {

namespace {

constexpr int kEndedByClosedPipe = 128 + 13;  // as shells count SIGPIPE

// Pods and their shims have other working directories than the daemon. Nothing at all, as from a
// variable that was never set, would be the root of the file system.
Result<> settle_directories(port::Disk& disk, Config& config) {
  if (config.data_dir.empty() || config.run_dir.empty())
    return fail(Code::kBadRequest, "data-dir and run-dir must not be empty");
  config.data_dir = TRY(absolute_path(disk, config.data_dir));
  config.run_dir = TRY(absolute_path(disk, config.run_dir));
  if (!config.firmware_dir.empty())
    config.firmware_dir = TRY(absolute_path(disk, config.firmware_dir));
  if (!config.backup_dir.empty()) config.backup_dir = TRY(absolute_path(disk, config.backup_dir));
  return {};
}

// The number of operands, and --output where only some subcommands support it.
Result<> check_invocation(const Verb& verb, const Arguments& arguments) {
  const Form* form = find_form(verb, arguments.positional);
  if (form == nullptr) return usage_error(verb, arguments.positional);
  if (arguments.config.output.empty() || form->has_json) return {};
  return fail(Code::kBadRequest,
              join({"flag --output (-o) is not supported by `", synopsis(verb, *form), "`"}));
}

// A file or a place of backups is opened on this machine, unless a claim is restored from it.
bool reads_own_backups(const Verb& verb, std::span<const std::string> operands) {
  if (verb.name != "backup" || operands.size() != 2) return false;
  if (operands[0] == "verify") return !names_backup_of_cluster(operands[1]);
  return operands[0] == "list" && operands[1].find('/') != std::string::npos;
}

// `words` are the arguments as the user wrote them.
Result<int> run_api_command(const Verb& verb,
                            Arguments arguments,
                            std::span<const std::string> words,
                            const Daemon& daemon) {
  Config& config = arguments.config;
  const Form& form = *find_form(verb, arguments.positional);
  const api::RemoteCommand* command =
      api::find_remote_command(api::RemoteCommand{verb.name, form.subcommand, {}}.name());
  if (is_given(config, "node") && config.node.empty())
    return fail(Code::kBadRequest, "flag --node needs the name of a node");
  const bool is_local = form.is_local || reads_own_backups(verb, arguments.positional);
  if (is_local && (!config.node.empty() || !config.context.empty()))
    return fail(Code::kBadRequest,
                join({"`", synopsis(verb, form), "` works only on this machine's files"}));
  // In a device's configuration, `server` is the one to join.
  if (!has_flag(words, "--server") && verb.name != "kubeconfig") {
    config.server.clear();
    std::erase(config.given, "server");
  }
  port_linux::RealDisk disk;
  if (is_local || !uses_user_kubeconfig(disk, config, command, words)) {
    const int code = TRY(verb.run(arguments));
    if (verb.name == "check" && arguments.positional.empty()) TRY(check_start(config, daemon));
    return code;
  }
  if (!is_given(config, "kubeconfig") && !default_kubeconfigs(disk).empty())
    config.kubeconfig.clear();
  if (command == nullptr) return verb.run(arguments);
  return run_remotely(verb, *command, std::move(arguments), words);
}

Result<int> run_verb(const Verb& verb,
                     std::span<const std::string> rest,
                     Environment environment,
                     const Daemon& daemon) {
  if (std::ranges::find(rest, "--help") != rest.end() ||
      std::ranges::find(rest, "-h") != rest.end()) {
    print(command_help(verb));
    return 0;
  }
  Arguments arguments;
  {
    port_linux::Machine machine;  // only its disk: daemonizing and threads come later
    arguments = TRY(read_arguments(rest, verb.options, environment, machine.disk()));
    TRY(settle_directories(machine.disk(), arguments.config));
  }
  TRY(check_invocation(verb, arguments));
  if (verb.run == nullptr) return start_daemon(verb.name, std::move(arguments.config), daemon);
  TRY(report_configuration(verb.name, arguments.config));
  if ((verb.options & kApiCommand) != 0)
    return run_api_command(verb, std::move(arguments), rest, daemon);
  return verb.run(arguments);
}

// As in kubectl, the flags that choose the cluster may precede the command.
std::vector<std::string> with_command_first(std::span<const std::string> given) {
  std::vector<std::string> words(given.begin(), given.end());
  size_t at = 0;
  while (at < words.size() && has_word("--context --kubeconfig --node --server", ' ',
                                       words[at].substr(0, words[at].find('='))))
    at += words[at].find('=') == std::string::npos ? 2U : 1U;
  for (; at > 0 && at < words.size(); --at)
    std::swap(words[at], words[at - 1]);
  return words;
}

// Why standard output has not taken all that was printed; 0: it has.
int output_error() {
  if (std::fflush(stdout) == 0 && std::ferror(stdout) == 0) return 0;
  static_cast<void>(std::fputc('\n', stdout));  // what failed before fails again, and says why
  return std::fflush(stdout) == 0 ? EIO : errno;
}

}  // namespace

int run_command_line(std::span<const std::string> given,
                     Environment environment,
                     const Daemon& daemon) {
  const std::vector<std::string> arguments = with_command_first(given);
  if (arguments.empty() || arguments[0] == "--help" || arguments[0] == "-h") {
    print(command_overview());
    return arguments.empty() ? 2 : 0;
  }
  const Verb* verb =
      find_verb(arguments[0] == "--version" ? "version" : std::string_view(arguments[0]));
  if (verb == nullptr) {
    print_error(join({"coracle: ", unknown_command(arguments[0]).message, "\n"}));
    return 2;
  }
  Result<int> code = run_verb(*verb, std::span(arguments).subspan(1), environment, daemon);
  // A kubeconfig or token that a full disk cut off must not pass for a whole one. `head`, which has
  // seen enough, is told nothing: SIGPIPE would end us so, but machines ignore it for their
  // sockets.
  const int lost = code ? output_error() : 0;
  if (lost == EPIPE) return kEndedByClosedPipe;
  if (lost != 0)
    code = fail(Code::kIo, join({"cannot write to standard output: ", std::strerror(lost)}));
  if (code) return *code;
  static_cast<void>(std::fflush(stdout));  // so that the error is the last line
  print_error(join({"coracle ", verb->name, ": ", code.error().message, "\n"}));
  return code.error().code == Code::kBadRequest ? 2 : 1;
}

}  // namespace coracle::cli
