// SPDX-License-Identifier: GPL-2.0-or-later
// Each empty item of a long list may get many defaults, so a small body could grow without bound.
// Defaulting stops once the additions alone exceed the limits of an object, which is then refused.
// Each top-level field has a budget of its own, because a write may drop the status as a whole.
#pragma once

#include <cstddef>

#include "base/limits.h"

namespace coracle::api {

class DefaultBudget {
 public:
  // `bytes` must not be more than the default adds to the object's text.
  void add(size_t bytes, size_t nodes) {
    bytes_ += bytes;
    nodes_ += nodes;
  }
  bool is_spent() const {
    return bytes_ > limits::kObjectBytesMax || nodes_ > limits::kJsonNodesMax;
  }

 private:
  size_t bytes_ = 0;
  size_t nodes_ = 0;
};

}  // namespace coracle::api
