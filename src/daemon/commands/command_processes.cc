// SPDX-License-Identifier: GPL-2.0-or-later
#include "daemon/commands/command_processes.h"

#include <algorithm>
#include <csignal>
#include <cstdlib>

#include "api/commands/remote_commands.h"
#include "base/bytes.h"
#include "budget/budget.h"
#include "config/option_values.h"
#include "daemon/commands/command_session.h"

namespace coracle::daemon {

namespace {

// Many requests for one command leave room for the others, and for those that repair.
constexpr int kSameCommandsMax = 4;
constexpr size_t kReadOnlyCommandsMax = 8;
constexpr size_t kCommandsMax = 12;

// The options that the daemon started with, whatever its files say by now.
std::vector<std::string> command_environment(const Config& config) {
  std::vector<std::string> environment{"CORACLE_CONFIG=/dev/null", "CORACLE_BOOT_CONFIG=/dev/null",
                                       "CORACLE_KERNEL_CMDLINE=/dev/null"};
  for (const Option& option : options()) {
    // The role of a server must not widen the tokens that are created on it.
    if (!is_given(config, option.name) || (option.name == "role" && config.role != "agent") ||
        has_word("config boot-config kernel-cmdline", ' ', option.name))
      continue;
    environment.push_back(join({environment_name(option.name), "=", public_value(config, option)}));
  }
  if (const char* path = std::getenv("PATH")) environment.push_back(join({"PATH=", path}));
  return environment;
}

Result<port::SpawnOptions> command_spawn_options(const Config& config,
                                                 const api::RemoteCommand& command,
                                                 std::string_view query) {
  port::SpawnOptions spawn;
  spawn.directory = ".";  // for options that are relative paths
  spawn.environment = command_environment(config);
  std::vector<std::string> given;
  for (auto& [name, value] : http::parse_query(query)) {
    if (name == "progress") spawn.environment.push_back(join({api::kShowProgressVariable, "=1"}));
    if (name == "arg") given.push_back(std::move(value));
  }
  spawn.arguments = TRY(api::command_arguments(command, given));
  spawn.arguments.insert(spawn.arguments.begin(), "/proc/self/exe");
  return spawn;
}

}  // namespace

class CommandProcesses::Child final : public port::ProcessEvents, public CommandSession::Process {
 public:
  Child(CommandProcesses& owner, const api::RemoteCommand& to_run)
      : command(&to_run),
        owner_(owner) {}

  const api::RemoteCommand* const command;
  std::unique_ptr<port::Process> process;
  CommandSession* session = nullptr;

 private:
  void on_client_gone() override {
    session = nullptr;
    if (!command->is(api::RemoteCommand::kCleansUp))
      static_cast<void>(owner_.machine_.processes().signal(process->pid(), SIGKILL));
  }
  void on_exit(int code, int signal) override {
    if (session != nullptr) session->on_exit(code, signal);
    owner_.children_.remove_if([this](const Child& each) { return &each == this; });
  }

  CommandProcesses& owner_;
  const budget::ChildCharge charge_{owner_.machine_.budget().shares, budget::kRemoteCommandBytes};
};

CommandProcesses::CommandProcesses(port_linux::Machine& machine, const Config& config)
    : machine_(machine),
      config_(config) {}

CommandProcesses::~CommandProcesses() = default;

Result<std::unique_ptr<streams::Session>> CommandProcesses::open(const http::Request& request,
                                                                 std::string_view node_name,
                                                                 http::Response& response,
                                                                 streams::SessionOwner& owner) {
  const api::RemoteCommand* command =
      api::find_remote_command(request.path.substr(request.path.rfind('/') + 1));
  if (command == nullptr) return fail(Code::kNotFound, "unknown command");
  const port::SpawnOptions spawn = TRY(command_spawn_options(config_, *command, request.query));
  const size_t limit =
      command->is(api::RemoteCommand::kReadOnly) ? kReadOnlyCommandsMax : kCommandsMax;
  if (children_.size() >= limit ||
      std::ranges::count(children_, command, &Child::command) >= kSameCommandsMax)
    return fail(Code::kTooManyRequests,
                join({"too many commands run on node \"", node_name, "\"; try again later"}));

  Child& child = children_.emplace_back(*this, *command);
  Result<port_linux::PipedProcess> started = machine_.spawn_piped(spawn, child);
  if (!started) {
    children_.pop_back();
    return std::move(started).error();
  }
  child.process = std::move(started->process);
  // It has inherited the daemon's protection from the OOM killer.
  static_cast<void>(machine_.disk().write_file(
      join({"/proc/", std::to_string(child.process->pid()), "/oom_score_adj"}), "1000", 0644));
  auto session = std::make_unique<CommandSession>(machine_.clock(), response, owner, child);
  child.session = session.get();
  TRY(session->start(node_name, std::move(started->streams)));
  return std::unique_ptr<streams::Session>(std::move(session));
}

}  // namespace coracle::daemon
