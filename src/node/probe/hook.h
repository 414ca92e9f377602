// SPDX-License-Identifier: GPL-2.0-or-later
// A lifecycle hook that is under way. `sleep` is an attempt that does nothing for a while.
#pragma once

#include <cstddef>
#include <memory>
#include <optional>
#include <string_view>

#include "node/probe/attempt.h"

namespace coracle::node {

enum class HookType : uint8_t { kPostStart, kPreStop };

class HookListener {
 public:
  virtual void on_hook(size_t container, HookType type, bool ok, std::string_view why) = 0;

 protected:
  ~HookListener() = default;
};

class Hook final : Attempt::Done, port::Alarm, budget::Waiter {
 public:
  // `container`: its spec, of whose lifecycle `type` is done within `limit`.
  Hook(const AttemptPlace& place,
       HookType type,
       json::Node container,
       std::string_view ip,
       Duration limit,
       HookListener& listener);
  size_t container() const { return container_; }
  bool over() const { return over_; }
  // Commands take turns, and the limit counts from the start. Unset: it still waits.
  std::optional<Mono> started_at() const { return started_at_; }
  void start_now();

 private:
  void on_attempt(bool ok, std::string_view why) override;
  void on_alarm(port::Timer& timer) override;
  void on_granted(budget::Reservation&) override { start_now(); }
  void on_refused(budget::Reservation&, const Error&) override { start_now(); }

  const AttemptPlace place_;
  const Duration limit_;
  Deed deed_;
  budget::Reservation turn_;
  std::optional<Mono> started_at_;
  const size_t container_;
  const HookType type_;
  HookListener& listener_;
  std::unique_ptr<port::Timer> timer_;
  std::unique_ptr<Attempt> attempt_;
  bool over_ = false;
};

std::string_view hook_field(HookType type);  // "postStart"

}  // namespace coracle::node
