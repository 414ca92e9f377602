// SPDX-License-Identifier: GPL-2.0-or-later
#include "base/callback.h"

namespace coracle {

CallbackState::CallbackState(CallbackState&& other) noexcept {
  *this = std::move(other);
}

CallbackState& CallbackState::operator=(CallbackState&& other) noexcept {
  if (&other == this) return *this;
  if (destroy_ != nullptr) destroy_(storage_);
  invoke_ = std::exchange(other.invoke_, nullptr);
  destroy_ = std::exchange(other.destroy_, nullptr);
  storage_ = other.storage_;
  unlink();
  replace(other);
  return *this;
}

CallbackState::~CallbackState() {
  if (destroy_ != nullptr) destroy_(storage_);
}

}  // namespace coracle
