// SPDX-License-Identifier: GPL-2.0-or-later
#include "storage/node/csi/retried_write.h"

namespace coracle::node {

RetriedWrite::RetriedWrite(const NodeContext& node, port::TurnEnd& owner)
    : node_(node),
      owner_(owner),
      timer_(node.ports.clock.timer(*this)) {}

void RetriedWrite::submit(api::Call call) {
  is_pending_ = true;
  calls_ += node_.client.submit(std::move(call), {this, &RetriedWrite::on_answer});
}

void RetriedWrite::on_answer(Result<api::ObjectRef> answer) {
  is_pending_ = false;
  if (answer) {
    failure_.reset();
    backoff_.reset();
    return node_.ports.clock.at_turn_end(owner_);
  }
  // A first failure may be expected, as of a patch of what does not exist yet.
  if (failure_ && answer.error().code != Code::kConflict)
    error_log_.log(node_.ports.clock.now(),
                   "node: cannot report the state of CSI drivers or volumes", answer.error());
  failure_ = answer.error().code;
  timer_->arm(node_.ports.clock.now() + backoff_.next());
}

void RetriedWrite::on_alarm(port::Timer&) {
  node_.ports.clock.at_turn_end(owner_);
}

}  // namespace coracle::node
