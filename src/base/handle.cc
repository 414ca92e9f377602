// SPDX-License-Identifier: GPL-2.0-or-later
#include "base/handle.h"

namespace coracle {

Handle Cancellable::handle() {
  Handle made;
  made.operations_.push_back(*this);
  return made;
}

Handle::Handle(Handle&& other) noexcept {
  operations_.splice(other.operations_);
}

Handle& Handle::operator=(Handle&& other) noexcept {
  if (&other == this) return *this;
  cancel();
  operations_.splice(other.operations_);
  return *this;
}

Handle::~Handle() {
  cancel();
}

void Handle::operator+=(Handle other) {
  operations_.splice(other.operations_);
}

void Handle::cancel() {
  while (Cancellable* operation = operations_.front()) {
    operation->unlink();
    operation->on_cancel();
  }
}

}  // namespace coracle
