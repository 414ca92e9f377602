// SPDX-License-Identifier: GPL-2.0-or-later
#include "api/pod/pod_amounts.h"

#include <algorithm>

#include "api/quantity.h"

namespace coracle::api {

namespace {

struct Amount {
  int64_t value = 0;
  void add(Amount other) { value = capped_sum(value, other.value); }
  void raise_to(Amount other) { value = std::max(value, other.value); }
};

}  // namespace

int64_t pod_amount(json::Node spec,
                   std::string_view which,
                   std::string_view resource,
                   std::optional<int64_t> (*unit)(std::string_view)) {
  const auto in = [&](json::Node list) {
    return Amount{unit(list[resource].string()).value_or(0)};
  };
  Amount total = peak_of_containers(
      spec, [&](json::Node container) { return in(container["resources"][which]); });
  total.add(in(spec["overhead"]));
  return total.value;
}

}  // namespace coracle::api
