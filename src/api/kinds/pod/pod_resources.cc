// SPDX-License-Identifier: GPL-2.0-or-later
// spec.resources of a Pod (kubernetes defaultPodRequests and validatePodResources).
#include "api/kinds/checks.h"
#include "api/kinds/core/pod_template.h"
#include "api/kinds/pod/pod_validation.h"
#include "api/pod/pod_amounts.h"
#include "api/quantity.h"
#include "api/quota.h"
#include "base/bytes.h"

namespace coracle::api {
namespace {

bool some_container_requests(json::Node spec, std::string_view resource) {
  for (const std::string_view list : {"initContainers", "containers"}) {
    for (const json::Node container : spec[list]) {
      if (container["resources"]["requests"][resource]) return true;
    }
  }
  return false;
}

void check_pod_resource_names(json::Node list, std::string_view path, Errors& errors) {
  for (const json::Node amount : list) {
    const std::string_view name = amount.key();
    if (name == "cpu" || name == "memory" || name.starts_with("hugepages-")) continue;
    json::Tree tree;
    errors.not_supported(entry(path, name), tree.make_object().set("name", name),
                         "cpu|hugepages-|memory");
  }
}

void check_containers_fit(json::Node spec, std::string_view path, Errors& errors) {
  for (const json::Node request : spec["resources"]["requests"]) {
    const int64_t sum = containers_amount(spec, "requests", request.key(), quantity_millis);
    if (sum > quantity_millis(request.string()).value_or(sum))
      errors.invalid(entry(field(path, "requests"), request.key()), request,
                     join({"must be greater than or equal to aggregate container requests of ",
                           quota_quantity(request.key(), sum)}));
  }
  size_t index = 0;
  for (const json::Node container : spec["containers"]) {
    const std::string at = item(field(path, "containers"), index++);
    for (const json::Node of_pod : spec["resources"]["limits"]) {
      const json::Node own = container["resources"]["limits"][of_pod.key()];
      if (quantity_millis(own.string()).value_or(0) >
          quantity_millis(of_pod.string()).value_or(INT64_MAX))
        errors.invalid(field(entry(at, of_pod.key()), "limits"), own,
                       join({"must be less than or equal to pod limits of ", of_pod.string()}));
    }
  }
}

}  // namespace

// With any limit, a request defaults to that of the containers together, or else to the limit.
void default_pod_resources(json::Node spec) {
  const json::Node limits = spec["resources"]["limits"];
  if (limits.size() == 0 || limits.size() > kResourcesMax) return;
  const json::Node requests = spec["resources"].object("requests");
  for (const std::string_view name : {"cpu", "memory"}) {
    if (!requests[name] && some_container_requests(spec, name))
      requests.set(
          name, quota_quantity(name, containers_amount(spec, "requests", name, quantity_millis)));
  }
  for (const json::Node limit : limits) {
    if (!requests[limit.key()]) requests.set(limit.key(), limit);
  }
}

void check_pod_resources(json::Node spec, std::string_view path, Errors& errors) {
  const json::Node resources = spec["resources"];
  if (!resources) return;
  const std::string at = field(path, "resources");
  if (says_something(resources["claims"]))
    errors.forbidden(field(at, "claims"), "claims may not be set for Resources at pod-level");
  check_resources(resources, at, errors);
  if (resources["limits"].size() > kResourcesMax || resources["requests"].size() > kResourcesMax)
    return;
  for (const std::string_view list : {"limits", "requests"})
    check_pod_resource_names(resources[list], field(at, list), errors);
  check_containers_fit(spec, at, errors);
}

}  // namespace coracle::api
