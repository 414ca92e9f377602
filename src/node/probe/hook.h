// SPDX-License-Identifier: GPL-2.0-or-later
// A lifecycle hook that is under way. `sleep` is an attempt that does nothing for a while.
#pragma once

#include <cstddef>
#include <memory>
#include <string_view>

#include "base/callback.h"
#include "node/probe/attempt.h"

namespace coracle::node {

// A hook may run for long, or wait for a Pod whose own hook has no turn. So a turn ends after this.
inline constexpr Duration kHookTurnMax = seconds(30);

enum class HookType : uint8_t { kPostStart, kPreStop };

// Receives the container's index, the hook's type, whether it has succeeded, and why not.
using HookCallback = Callback<size_t, HookType, bool, std::string_view>;

class Hook final : port::Alarm, budget::Waiter {
 public:
  // `container`: its spec, of whose lifecycle `type` is done within `limit`.
  Hook(const AttemptPlace& place,
       HookType type,
       json::Node container,
       std::string_view ip,
       Duration limit,
       HookCallback done);
  size_t container() const { return container_; }
  bool over() const { return over_; }

 private:
  void on_attempt(bool ok, std::string_view why);
  void on_alarm(port::Timer& timer) override;
  void on_granted(budget::Reservation&) override { begin(); }
  void on_refused(budget::Reservation&, const Error&) override {}  // It waits without a limit.
  void begin();

  const AttemptPlace place_;
  const Duration limit_;
  Deed deed_;
  budget::Reservation turn_;  // of a postStart command; a Pod that ends takes one for all its hooks
  const size_t container_;
  const HookType type_;
  HookCallback done_;
  std::unique_ptr<port::Timer> timer_;
  std::unique_ptr<Attempt> attempt_;
  bool over_ = false;
};

std::string_view hook_field(HookType type);  // "postStart"

}  // namespace coracle::node
