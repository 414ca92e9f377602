// SPDX-License-Identifier: GPL-2.0-or-later
// The callbacks that have subscribed to one kind of event. They are called in the order in which
// they were added, and may add and cancel subscriptions meanwhile.
#pragma once

#include <algorithm>
#include <list>
#include <utility>

#include "base/callback.h"

namespace coracle {

template <class... Arguments>
class Subscribers {
 public:
  Handle add(Callback<Arguments...> callback) {
    if (!is_notifying_) callbacks_.remove_if([](const auto& each) { return !each.is_pending(); });
    return callbacks_.emplace_back(std::move(callback)).handle();
  }

  void notify(Arguments... arguments) {
    const bool was_notifying = std::exchange(is_notifying_, true);
    for (Callback<Arguments...>& callback : callbacks_)
      callback(arguments...);
    is_notifying_ = was_notifying;
  }

  size_t size() const {
    return static_cast<size_t>(std::ranges::count_if(callbacks_, &CallbackState::is_pending));
  }

 private:
  std::list<Callback<Arguments...>> callbacks_;  // A running one must not move.
  bool is_notifying_ = false;
};

}  // namespace coracle
