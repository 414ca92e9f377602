// SPDX-License-Identifier: GPL-2.0-or-later
#include "apiserver/index_wait.h"

#include "apiserver/pipeline.h"

namespace coracle::apiserver {
namespace {

class IndexWait final : public Pending, port::Alarm {
 public:
  IndexWait(Parts& parts, Exchange& exchange)
      : parts_(parts),
        exchange_(exchange),
        timer_(parts.clock.timer(*this)) {
    timer_->arm(parts.clock.now() + kPoll);
  }

 private:
  static constexpr Duration kPoll = milliseconds(50);

  void on_alarm(port::Timer&) override {
    if (!parts_.store.is_indexed()) return timer_->arm(parts_.clock.now() + kPoll);
    parts_.pipeline.go_on(exchange_, {});
  }

  Parts& parts_;
  Exchange& exchange_;
  std::unique_ptr<port::Timer> timer_;
};

// A node may read what its Pods refer to. Its heartbeats need no index.
bool may_use_index(const Request& request) {
  if (request.target == Target::kUsage) return request.resource == "pods";
  if (request.kind == nullptr || request.kind == &api::kLease || request.kind == &api::kNode)
    return false;
  if (!request.user.node().empty()) return true;
  if (request.verb == Verb::kGet) return false;
  if (request.verb == Verb::kList || request.verb == Verb::kWatch)
    return request.kind == &api::kPod && !request.options.field_selector.empty();
  return request.kind == &api::kPod || request.kind == &api::kService;
}

}  // namespace

Result<Next> await_index(Parts& parts, Exchange& exchange) {
  if (parts.store.is_indexed() || !may_use_index(exchange.request)) return Next::kGoOn;
  exchange.pending = std::make_unique<IndexWait>(parts, exchange);
  return Next::kDone;
}

}  // namespace coracle::apiserver
