// SPDX-License-Identifier: GPL-2.0-or-later
#include "daemon/stop_notice.h"

#include "api/pod/failover.h"

namespace coracle::daemon {

std::unique_ptr<StopNotice> StopNotice::send(node::Agent* agent,
                                             api::Client& client,
                                             port::Clock& clock,
                                             std::string node_name,
                                             Callback<> done) {
  if (agent == nullptr || !agent->announce_daemon_stop()) return nullptr;
  return std::make_unique<StopNotice>(client, clock, std::move(node_name), std::move(done));
}

StopNotice::StopNotice(api::Client& client,
                       port::Clock& clock,
                       std::string node_name,
                       Callback<> done)
    : client_(client),
      clock_(clock),
      node_name_(std::move(node_name)),
      done_(std::move(done)) {
  subscription_ += client_.subscribe({this, &StopNotice::on_change});
  timer_->arm(clock_.now() + seconds(3));
}

void StopNotice::on_change(const api::Change& change) {
  if (timer_->armed() && &change.after->kind() == &api::kNode &&
      change.after->name() == node_name_ && api::has_stopped_daemon(*change.after))
    timer_->arm(clock_.now());
}

}  // namespace coracle::daemon
