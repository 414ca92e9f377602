// SPDX-License-Identifier: GPL-2.0-or-later
// The function that receives the result of an operation, or the events of a subscription. Whoever
// is given one keeps it and returns its handle(). A cancelled Callback does nothing.
//
//     subscription_ = client.subscribe({this, &Reporter::on_change});
//     calls_ += client.submit(call, [this, index](Result<api::ObjectRef> answer) { ... });
#pragma once

#include <concepts>
#include <cstddef>
#include <new>
#include <type_traits>
#include <utility>

#include "base/handle.h"

namespace coracle {

// The part of a Callback that does not depend on its signature.
class CallbackState : public Cancellable {
 public:
  CallbackState() = default;
  CallbackState(CallbackState&& other) noexcept;
  CallbackState& operator=(CallbackState&& other) noexcept;
  ~CallbackState();

  // It has a function, and is neither cancelled nor completed.
  bool is_pending() const { return invoke_ != nullptr; }

 protected:
  // A pointer and a pointer to a member function fit, so most callbacks allocate nothing.
  struct Storage {
    alignas(8) std::byte bytes[24];
  };
  template <class Function>
  static constexpr bool kFits = std::is_trivially_copyable_v<Function> &&
                                sizeof(Function) <= sizeof(Storage) &&
                                alignof(Function) <= alignof(Storage);
  template <class T>
  static T& stored(Storage& storage) {
    return *std::launder(reinterpret_cast<T*>(storage.bytes));
  }

  void (*invoke_)() = nullptr;
  void (*destroy_)(Storage&) = nullptr;  // null if the function is in the storage itself
  Storage storage_{};

 private:
  // The function stays, because it may be running.
  void on_cancel() final { invoke_ = nullptr; }
};

template <class... Arguments>
class Callback final : public CallbackState {
 public:
  Callback() = default;

  template <std::invocable<Arguments...> Function>
  requires(!std::same_as<Function, Callback>)
      Callback(Function function) {  // NOLINT(google-explicit-constructor): callers pass a lambda
    Invoke* invoke = [](Storage& storage, Arguments... arguments) {
      if constexpr (kFits<Function>)
        stored<Function>(storage)(std::forward<Arguments>(arguments)...);
      else
        (*stored<Function*>(storage))(std::forward<Arguments>(arguments)...);
    };
    invoke_ = reinterpret_cast<void (*)()>(invoke);
    if constexpr (kFits<Function>) {
      new (storage_.bytes) Function(std::move(function));
    } else {
      new (storage_.bytes) Function*(new Function(std::move(function)));
      destroy_ = [](Storage& storage) { delete stored<Function*>(storage); };
    }
  }

  template <class Owner, class Method>
  Callback(Owner* owner, Method method)
      : Callback([owner, method](Arguments... arguments) {
          (owner->*method)(std::forward<Arguments>(arguments)...);
        }) {}

  // For an event of a subscription.
  void operator()(Arguments... arguments) {
    if (is_pending())
      reinterpret_cast<Invoke*>(invoke_)(storage_, std::forward<Arguments>(arguments)...);
  }

  // For the only result of a call. The function may replace or destroy this object.
  void complete(Arguments... arguments) {
    Callback last = std::move(*this);
    last.unlink();
    last(std::forward<Arguments>(arguments)...);
  }

 private:
  using Invoke = void(Storage&, Arguments...);
};

}  // namespace coracle
