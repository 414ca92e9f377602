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

bool has_pod_resources(json::Node spec) {
  return spec["resources"]["requests"].first() || spec["resources"]["limits"].first();
}

int64_t containers_amount(json::Node spec,
                          std::string_view which,
                          std::string_view resource,
                          std::optional<int64_t> (*unit)(std::string_view)) {
  const auto of = [&](json::Node container) {
    return Amount{unit(container["resources"][which][resource].string()).value_or(0)};
  };
  return peak_of_containers(spec, of).value;
}

int64_t pod_amount(json::Node spec,
                   std::string_view which,
                   std::string_view resource,
                   std::optional<int64_t> (*unit)(std::string_view)) {
  const json::Node of_pod = spec["resources"][which][resource];
  return capped_sum(
      of_pod ? unit(of_pod.string()).value_or(0) : containers_amount(spec, which, resource, unit),
      unit(spec["overhead"][resource].string()).value_or(0));
}

}  // namespace coracle::api
