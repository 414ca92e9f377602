// SPDX-License-Identifier: GPL-2.0-or-later
#include "apiserver/resources/event_expiry.h"

#include <algorithm>

namespace coracle::apiserver {
namespace {

constexpr Duration kKept = minutes(60);
constexpr Duration kLookEvery = minutes(10);
constexpr size_t kDeletesMax = 256;  // at a look; the rest follows soon
constexpr Duration kRest = seconds(10);

Wall last_seen(json::Node event) {
  Wall latest{};
  const json::Node times[] = {event["metadata"]["creationTimestamp"], event["lastTimestamp"],
                              event["eventTime"], event["series"]["lastObservedTime"]};
  for (const json::Node time : times) {
    const std::optional<Wall> at = parse_rfc3339(time.string());
    if (at) latest = std::max(latest, *at);
  }
  return latest;
}

struct Old final : api::Visitor {
  Old(Wall first, Wall last) : from(first), to(last) {}
  bool visit(const api::ObjectRef& event) override {
    json::Tree tree;
    const Wall seen = last_seen(event->parse(tree));
    if (seen < from || seen > to) found.push_back(event);
    return found.size() < kDeletesMax;
  }
  const Wall from;
  const Wall to;
  std::vector<api::ObjectRef> found;
};

}  // namespace

EventExpiry::EventExpiry(Parts& parts) : parts_(parts), timer_(parts.clock.timer(*this)) {}
EventExpiry::~EventExpiry() {
  parts_.store.forget(*this);
}

void EventExpiry::start() {
  started_at_ = parts_.clock.now();
  timer_->arm(started_at_ + kLookEvery);
}

void EventExpiry::on_alarm(port::Timer&) {
  // Events of the future were written while the clock was ahead. Or it is behind now, and they tell
  // what was before the start: then they are to be read for as long as others.
  const Wall now = parts_.clock.wall();
  const bool doubts = parts_.clock.now() - started_at_ < kKept;
  Old old(now + kKept * -1, doubts ? Wall{INT64_MAX} : now + kKept);
  parts_.store.list(api::kEvent, {}, old);
  for (const api::ObjectRef& event : old.found) {
    parts_.store.propose({store::Operation::kDelete,
                          &api::kEvent,
                          std::string(event->ns()),
                          std::string(event->name()),
                          {},
                          event->version()},
                         *this);
  }
  timer_->arm(parts_.clock.now() + (old.found.size() < kDeletesMax ? kLookEvery : kRest));
}

// An Event that was counted up meanwhile stays; what the store refused is tried at the next look.
void EventExpiry::on_outcome(Result<api::Change>) {}

}  // namespace coracle::apiserver
