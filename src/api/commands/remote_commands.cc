// SPDX-License-Identifier: GPL-2.0-or-later
#include "api/commands/remote_commands.h"

#include "base/bytes.h"

namespace coracle::api {

namespace {

using Trait = RemoteCommand::Trait;

constexpr size_t kCommandArgumentsMax = 64;
constexpr uint8_t kInspects = Trait::kReadOnly | Trait::kPerDevice;

constexpr RemoteCommand kRemoteCommands[] = {
    {"status", "", "output", Trait::kReadOnly},
    {"health", "", "wait timeout", kInspects},
    {"logs", "", "follow previous", kInspects},
    {"diagnostics", "", "", kInspects},
    {"check", "", "output", kInspects | Trait::kCleansUp},
    {"check", "container", "", kInspects | Trait::kCleansUp},
    {"network", "check", "output", kInspects},
    {"member", "list", "output", Trait::kReadOnly},
    {"member", "remove", "", 0, 1},
    {"member", "promote", "", 0, 1},
    {"leader", "transfer", "", 0, 1},
    {"token", "create", "role ttl uses"},
    {"token", "list", "output", Trait::kReadOnly},
    {"token", "revoke", "", 0, 1},
    {"kubeconfig", "", "user group ttl server", 0, 32},
    {"credential", "list", "output", Trait::kReadOnly},
    {"credential", "revoke", "force", 0, 1},
    {"certificate", "status", "output", Trait::kReadOnly},
    {"certificate", "rotate-ca", "finish force"},
    {"secrets", "rotate", ""},
    {"secrets", "export", ""},  // Only a quorum knows that the client was not revoked.
    {"reset", "", "retirement force", Trait::kCleansUp},  // only for `coracle node retire`
    {"node", "revoke", "force", 0, 1},
    {"node", "prepare-reboot", "wait timeout", Trait::kPerDevice},
    {"node", "cancel-reboot", "", Trait::kPerDevice, 1},
    {"backup", "", "", Trait::kReadOnly | Trait::kDownloads},
    {"backup", "now", "namespace", 0, 1},
    {"backup", "list", "namespace output", Trait::kReadOnly, 1},
    {"backup", "verify", "", Trait::kReadOnly, 1},
    {"backup", "restore", "namespace to force disable-eviction", 0, 3},
    {"backup", "delete", "force", 0, 1},
    {"image", "ls", "output", kInspects},
    {"image", "pull", "", Trait::kPerDevice, 1},
    {"image", "load", "name platform", Trait::kPerDevice | Trait::kUploads | Trait::kCleansUp},
    {"image", "rm", "", Trait::kPerDevice, 1},
    {"image", "prune", "", Trait::kPerDevice},
    {"volume", "ls", "namespace output", Trait::kDirect | Trait::kReadOnly},
    {"volume", "export", "namespace", Trait::kDirect | Trait::kDownloads, 1},
    {"volume", "import", "namespace to force disable-eviction", Trait::kDirect | Trait::kUploads,
     1},
    {"volume", "move", "namespace to force disable-eviction", Trait::kDirect, 1},
    {"volume", "kept", "namespace output", Trait::kDirect | Trait::kReadOnly},
    {"volume", "recover", "namespace force disable-eviction", Trait::kDirect, 2},
    {"volume", "discard", "", Trait::kDirect, 1},
};

bool is_allowed_flag(const RemoteCommand& command, std::string_view argument) {
  const size_t equals = argument.find('=');
  return argument.starts_with("--") && equals != std::string_view::npos && equals > 2 &&
         has_word(command.flags, ' ', argument.substr(2, equals - 2));
}

}  // namespace

std::string RemoteCommand::name() const {
  return join({verb, subcommand.empty() ? "" : "-", subcommand});
}

std::span<const RemoteCommand> remote_commands() {
  return kRemoteCommands;
}

const RemoteCommand* find_remote_command(std::string_view name) {
  for (const RemoteCommand& command : kRemoteCommands) {
    if (command.name() == name) return &command;
  }
  return nullptr;
}

Result<std::vector<std::string>> command_arguments(const RemoteCommand& command,
                                                   std::span<const std::string> given) {
  if (given.size() > kCommandArgumentsMax) return fail(Code::kBadRequest, "too many arguments");
  std::vector<std::string> arguments{std::string(command.verb)};
  if (!command.subcommand.empty()) arguments.emplace_back(command.subcommand);
  size_t operands = 0;
  for (const std::string& argument : given) {
    const bool is_allowed = argument.starts_with('-') ? is_allowed_flag(command, argument)
                                                      : ++operands <= command.operands_max;
    const bool names_device_file = command.verb == "backup" &&
                                   argument.find('/') != std::string::npos &&
                                   !argument.starts_with("s3://");
    if (names_device_file)
      return fail(
          Code::kBadRequest,
          join({"the command ", command.name(), " does not take \"", argument,
                "\": give a claim's namespace with -n, and use a directory only on a server"}));
    if (!is_allowed || argument.find('\0') != std::string::npos)
      return fail(Code::kBadRequest,
                  join({"the command ", command.name(), " does not take \"", argument, "\""}));
    arguments.push_back(argument);
  }
  if (command.is(Trait::kUploads) || command.is(Trait::kDownloads)) arguments.emplace_back("-");
  return arguments;
}

}  // namespace coracle::api
