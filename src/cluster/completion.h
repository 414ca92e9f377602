// SPDX-License-Identifier: GPL-2.0-or-later
// The function that receives the result of an asynchronous operation. The operation's object holds
// it, so it is never called after that object is destroyed.
#pragma once

#include <concepts>
#include <memory>
#include <utility>

#include "base/assert.h"

namespace coracle::cluster {

template <class... Results>
class Completion {
 public:
  Completion() = default;
  template <std::invocable<Results...> Function>
  Completion(Function function)  // NOLINT(google-explicit-constructor): callers pass a lambda
      : target_(std::make_unique<Holder<Function>>(std::move(function))) {}

  bool is_pending() const { return target_ != nullptr; }

  // Only once. The function may start the next operation on the same object.
  void complete(Results... results) {
    ASSERT(is_pending());
    const std::unique_ptr<Target> target = std::move(target_);
    target->call(std::move(results)...);
  }

 private:
  struct Target {
    virtual ~Target() = default;
    virtual void call(Results... results) = 0;
  };
  template <class Function>
  struct Holder final : Target {
    explicit Holder(Function given) : function(std::move(given)) {}
    void call(Results... results) override { function(std::move(results)...); }
    Function function;
  };

  std::unique_ptr<Target> target_;
};

}  // namespace coracle::cluster
