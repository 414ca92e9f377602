// SPDX-License-Identifier: GPL-2.0-or-later
// The objects that one turn of the loop may read, in a pass over all objects of some kinds.
#pragma once

#include <string>
#include <utility>

#include "api/client.h"
#include "base/limits.h"

namespace coracle::api {

class Slice final : Visitor {
 public:
  explicit Slice(Callback<const ObjectRef&> on_object) : on_object_(std::move(on_object)) {}

  // Reads on after the storage key `position`, and advances it. Returns false when the slice is
  // full. Otherwise the kind has ended, and `position` is empty again.
  bool read(const State& state, const Kind& kind, std::string& position) {
    position_ = &position;
    state.list_after(kind, std::string(position), *this);
    if (bytes_ < limits::kSliceBytes) position.clear();
    return position.empty();
  }

 private:
  bool visit(const ObjectRef& object) override {
    *position_ = object->key();
    bytes_ += object->bytes();
    on_object_(object);
    return bytes_ < limits::kSliceBytes;
  }

  Callback<const ObjectRef&> on_object_;
  std::string* position_ = nullptr;
  size_t bytes_ = 0;
};

}  // namespace coracle::api
