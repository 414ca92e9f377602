// SPDX-License-Identifier: GPL-2.0-or-later
#include "control/stop_control.h"

#include <csignal>

#include "base/bytes.h"
#include "node/agent.h"

namespace coracle::control {

Result<Duration> parse_shutdown_grace_period(std::string_view text) {
  if (text.empty()) return seconds(30);
  const std::optional<Duration> period = parse_duration(text);
  if (period && *period >= Duration() && *period <= minutes(10)) return *period;
  return fail(Code::kBadRequest, join({"shutdown-grace-period: invalid duration \"", text,
                                       "\": use 0 to 10m, for example 45s or 2m"}));
}

bool StopControl::take(uint64_t token, const std::vector<std::string>& words, node::Agent* agent) {
  if (words.empty() || words[0] != "stop") return false;
  const Result<Duration> grace =
      parse_shutdown_grace_period(words.size() > 1 && !words[1].empty() ? words[1] : grace_period_);
  if (!grace) {
    replies_.answer(token, grace.error());
  } else if (agent == nullptr) {
    replies_.answer(token, fail(Code::kUnavailable, "the node agent is not running"));
  } else {
    clients_.push_back(token);
    agent->shut_down(*grace, *this);
  }
  return true;
}

void StopControl::on_shutdown_progress() {
  std::erase_if(clients_, [this](uint64_t token) { return !replies_.notify(token, {}); });
}

void StopControl::on_shutdown_finished(size_t pods_stopped) {
  for (const uint64_t token : clients_)
    replies_.answer(token, std::to_string(pods_stopped));
  static_cast<void>(std::raise(SIGTERM));
}

}  // namespace coracle::control
