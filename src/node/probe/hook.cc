// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/probe/hook.h"

#include <algorithm>

namespace coracle::node {

std::string_view hook_field(HookType type) {
  return type == HookType::kPostStart ? "postStart" : "preStop";
}

Hook::Hook(const AttemptPlace& place,
           HookType type,
           json::Node container,
           std::string_view ip,
           Duration limit,
           HookCallback done)
    : place_(place),
      limit_(limit),
      container_(place.container),
      type_(type),
      done_(std::move(done)),
      timer_(place.clock.timer(*this)) {
  const json::Node action = container["lifecycle"][hook_field(type)];
  if (const json::Node sleep = action["sleep"]) {
    const Duration wanted =
        seconds(std::clamp<int64_t>(sleep["seconds"].integer(), 0, limit.seconds()));
    timer_->arm(place.clock.now() + wanted);
    return;
  }
  deed_ = read_deed(action, container, ip);
  deed_.any_status = true;
  if (place.hook_commands != nullptr && deed_.way == Way::kCommand && type == HookType::kPostStart)
    turn_.open(*place.hook_commands, place.owner);
  if (turn_.request(1, *this, std::nullopt)) begin();
}

void Hook::begin() {
  if (turn_.is_open()) timer_->arm(place_.clock.now() + kHookTurnMax);
  attempt_ = begin_attempt(place_, deed_, limit_, {this, &Hook::on_attempt});
}

// The listener frees what is over later, not from inside this.
void Hook::on_attempt(bool ok, std::string_view why) {
  over_ = true;
  turn_.close();
  done_(container_, type_, ok, why);
}

void Hook::on_alarm(port::Timer&) {
  if (attempt_ != nullptr) return turn_.close();
  on_attempt(true, {});
}

}  // namespace coracle::node
