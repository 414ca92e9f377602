// SPDX-License-Identifier: GPL-2.0-or-later
#include "streams/agent_sessions.h"

#include "base/bytes.h"
#include "base/pieces.h"
#include "budget/budget.h"
#include "http/message.h"

namespace coracle::streams {
namespace {

constexpr size_t kSessionBytes = 128 * 1024;
constexpr size_t kParameterBytes = 64;  // as a word of the command

// kube-apiserver names the streams differently when it asks a kubelet.
void read_kubelet_streams(std::string_view query, api::PodCommand& command) {
  for (const auto& [name, value] : http::parse_query(query)) {
    if (name == "input") command.input = http::is_true_option(value);
    if (name == "output") command.output = http::is_true_option(value);
    if (name == "error") command.error = http::is_true_option(value) && !command.terminal;
  }
}

}  // namespace

api::PodCommand read_command(std::string_view query) {
  api::PodCommand command;
  for (const auto& [name, value] : http::parse_query(query)) {
    if (name == "container") command.container = value;
    if (name == "command") command.words.push_back(value);
    if (name == "stdin") command.input = http::is_true_option(value);
    if (name == "stdout") command.output = http::is_true_option(value);
    if (name == "stderr") command.error = http::is_true_option(value);
    if (name == "tty") command.terminal = http::is_true_option(value);
  }
  if (command.terminal) command.error = false;
  return command;
}

Result<std::vector<uint16_t>> read_ports(std::string_view query) {
  std::vector<uint16_t> ports;
  for (const auto& [name, value] : http::parse_query(query)) {
    if (name != "port" && name != "ports") continue;
    for (const std::string_view text : Pieces(value, ',')) {
      const auto port = parse_unsigned(text);
      if (!port || *port == 0 || *port > UINT16_MAX)
        return fail(Code::kBadRequest, join({"invalid port \"", text, "\""}));
      ports.push_back(static_cast<uint16_t>(*port));
    }
  }
  return ports;
}

class AgentSessions::Open final : SessionOwner {
 public:
  Open(AgentSessions& all, http::Response& response) : all_(all), response_(response) {}
  ~Open() { all_.detached_.adopt(std::move(session_)); }
  // Servers ask for all their clients, so the Pod's namespace pays.
  Result<> reserve(const budget::Owner& owner, std::string_view query) {
    TRY(place_.take(all_.budget_.sessions, owner, 1));
    const auto parameters = static_cast<size_t>(std::ranges::count(query, '&'));
    return memory_.take(all_.budget_.memory, owner,
                        kSessionBytes + query.size() + parameters * kParameterBytes);
  }
  SessionOwner& owner() { return *this; }
  void keep(std::unique_ptr<Session> session) { session_ = std::move(session); }
  void on_drained() { session_->on_drained(); }

 private:
  void on_session_over() override { all_.open_.erase(&response_); }

  AgentSessions& all_;
  http::Response& response_;
  budget::Reservation place_;
  budget::Reservation memory_;
  std::unique_ptr<Session> session_;
};

AgentSessions::AgentSessions(port::Clock& clock, budget::Budget& budget)
    : clock_(clock),
      budget_(budget) {}
AgentSessions::~AgentSessions() = default;

bool AgentSessions::takes(std::string_view path) {
  return path.starts_with("/exec/") || path.starts_with("/attach/") ||
         path.starts_with("/portForward/");
}

Result<> AgentSessions::begin(api::PodStreams& pods,
                              api::ObjectRef pod,
                              const http::Request& request,
                              http::Response& response) {
  const std::vector<std::string_view> parts = split(request.path, '/');
  auto open = std::make_unique<Open>(*this, response);
  TRY(open->reserve(budget::namespace_owner(pod->ns()), request.query));
  const Place place{clock_, pods, std::move(pod), request, response, open->owner()};
  if (parts[1] == "portForward") {
    const std::vector<uint16_t> ports = TRY(read_ports(request.query));
    open->keep(TRY(open_port_forward(place, ports)));
  } else {
    if (parts.size() != 5) return fail(Code::kNotFound, "path not found");
    api::PodCommand command = read_command(request.query);
    read_kubelet_streams(request.query, command);
    command.container = std::string(parts[4]);
    if (parts[1] == "attach") command.words.clear();
    open->keep(TRY(open_command(place, std::move(command))));
  }
  open_[&response] = std::move(open);
  return {};
}

Result<> AgentSessions::begin_command(CommandRunner& runner,
                                      std::string_view node_name,
                                      const http::Request& request,
                                      http::Response& response) {
  if (!is_servers_own_request(request))
    return fail(Code::kForbidden, "commands are run only through the API's resource commands");
  auto open = std::make_unique<Open>(*this, response);
  TRY(open->reserve(budget::reserved_owner(request.peer.common_name), request.query));
  open->keep(TRY(runner.open(request, node_name, response, open->owner())));
  open_[&response] = std::move(open);
  return {};
}

void AgentSessions::on_drained(http::Response& response) {
  const auto found = open_.find(&response);
  if (found != open_.end()) found->second->on_drained();
}

void AgentSessions::on_gone(http::Response& response) {
  open_.erase(&response);
}

}  // namespace coracle::streams
