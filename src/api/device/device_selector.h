// SPDX-License-Identifier: GPL-2.0-or-later
// A CEL expression that selects devices. It sees `device` with `driver`, and with `attributes` and
// `capacity` by domain and name.
#pragma once

#include <string_view>

#include "base/result.h"
#include "cel/expression.h"
#include "json/tree.h"

namespace coracle::api {

class DeviceSelector {
 public:
  // Parses the expression and checks its types.
  static Result<DeviceSelector> compile(std::string_view source);
  // `device` is an item of a ResourceSlice of `driver`. An attribute that it lacks is an error.
  // The cost is taken from `cost_left`; the evaluation fails when that becomes negative.
  Result<bool> matches(std::string_view driver, json::Node device, int64_t& cost_left) const;

 private:
  explicit DeviceSelector(cel::Expression expression) : expression_(std::move(expression)) {}

  cel::Expression expression_;
};

bool is_semantic_version(std::string_view text);

}  // namespace coracle::api
