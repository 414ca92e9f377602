// SPDX-License-Identifier: GPL-2.0-or-later
#include "apiserver/resources/event_expiry.h"

#include <algorithm>

#include "base/limits.h"

namespace coracle::apiserver {
namespace {

constexpr Duration kKept = minutes(60);
constexpr Duration kLookEvery = minutes(10);
constexpr size_t kDeletesMax = 256;  // at a look; the rest follows soon
constexpr Duration kRest =
    seconds(1);  // so that Events expire faster than the daemons can write them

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

// One slice of a scan.
struct Old final : api::Visitor {
  Old(Wall first, Wall last, std::vector<api::ObjectRef>& expired)
      : from(first),
        to(last),
        found(expired) {}
  bool visit(const api::ObjectRef& event) override {
    json::Tree tree;
    const Wall seen = last_seen(event->parse(tree));
    if (seen < from || seen > to) found.push_back(event);
    bytes += event->bytes();
    if (found.size() >= kDeletesMax || bytes >= limits::kSliceBytes) stopped_at = event->key();
    return stopped_at.empty();
  }
  const Wall from;
  const Wall to;
  std::vector<api::ObjectRef>& found;
  size_t bytes = 0;
  std::string stopped_at;  // empty: at the end
};

}  // namespace

EventExpiry::EventExpiry(Parts& parts) : parts_(parts), timer_(parts.clock.timer(*this)) {}
void EventExpiry::start() {
  started_at_ = parts_.clock.now();
  timer_->arm(started_at_ + kLookEvery);
}

void EventExpiry::on_alarm(port::Timer&) {
  // Events of the future were written while the clock was ahead. Or it is behind now, and they tell
  // what was before the start: then they are to be read for as long as others.
  const Wall now = parts_.clock.corrected_wall();
  const bool doubts = parts_.clock.now() - started_at_ < kKept;
  Old old(now + kKept * -1, doubts ? Wall{INT64_MAX} : now + kKept, expired_);
  parts_.store.list_after(api::kEvent, scanned_to_, old);
  scanned_to_ = std::move(old.stopped_at);
  if (!scanned_to_.empty() && expired_.size() < kDeletesMax)
    return timer_->arm(parts_.clock.now() + milliseconds(1));
  for (const api::ObjectRef& event : std::exchange(expired_, {})) {
    // An Event that was counted up meanwhile stays; what the store refused is tried at the next
    // look.
    static_cast<void>(parts_.store.propose({store::Operation::kDelete,
                                            &api::kEvent,
                                            std::string(event->ns()),
                                            std::string(event->name()),
                                            {},
                                            event->version()},
                                           {}));
  }
  timer_->arm(parts_.clock.now() + (scanned_to_.empty() ? kLookEvery : kRest));
}

}  // namespace coracle::apiserver
