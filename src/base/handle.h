// SPDX-License-Identifier: GPL-2.0-or-later
// A subscription or an asynchronous call returns a Handle. Destroying the Handle cancels the
// operation, so an object that keeps it as a member is never called after its own end. Either side
// may end first. All of this is for use on the event loop.
#pragma once

#include <utility>

#include "base/list.h"

namespace coracle {

class Handle;

// The operation's end of a Handle. The operation is over when this object is destroyed.
class Cancellable : public Link<Cancellable> {
 public:
  Handle handle();  // only once

 protected:
  Cancellable() = default;
  ~Cancellable() = default;

 private:
  friend class Handle;
  virtual void on_cancel() = 0;
};

// Stands for any number of operations.
class [[nodiscard]] Handle {
 public:
  Handle() = default;
  Handle(Handle&& other) noexcept;
  Handle& operator=(Handle&& other) noexcept;  // cancels the former operations
  ~Handle();

  void operator+=(Handle other);  // keeps the former operations
  // A call no longer counts while its own result is delivered.
  bool is_pending() const { return !operations_.empty(); }
  void cancel();

 private:
  friend class Cancellable;
  List<Cancellable> operations_;
};

}  // namespace coracle
