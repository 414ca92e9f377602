// SPDX-License-Identifier: GPL-2.0-or-later
// Which pods stand behind a Service, with the ports they offer: the common half of the
// EndpointSlice and the Endpoints controller (upstream staging/src/k8s.io/endpointslice,
// pkg/controller/endpoint).
#pragma once

#include <string>
#include <vector>

#include "api/service_name.h"
#include "controllers/controller.h"
#include "controllers/owners.h"

namespace coracle::controllers {

struct OfferedPort {
  std::string name;
  std::string protocol;
  std::string app_protocol;
  int64_t port = 0;
  friend auto operator<=>(const OfferedPort&, const OfferedPort&) = default;
};

struct ServicePod {
  Parsed pod;
  std::vector<OfferedPort> ports;  // in the order of the Service
};

// True for Services whose endpoints are ours to keep: with a selector and not ExternalName.
bool selects_pods(json::Node service);
// Pods with an address that have not ended; those without all named ports offer fewer ports. In
// order of name. If they exceed a limit the list is cut, and `notes` (may be null) gets a warning.
std::vector<ServicePod> service_pods(const Now& now,
                                     const Parsed& service,
                                     std::vector<api::Note>* notes = nullptr);
bool is_published(json::Node service,
                  json::Node pod);  // ready, or the Service publishes unready addresses

// "IPv4", "IPv6": the families of the Service, the primary one first. Slices call them addressType.
std::vector<std::string_view> ip_families(json::Node service);
std::string_view pod_ip(json::Node pod, std::string_view family);  // empty: it has none

void read_service_pods(const Now& now, const api::Key& key, ReadAhead& pods);

void identify_pod(json::Node endpoint, const Parsed& service, json::Node pod);
// No cluster IP: labelled service.kubernetes.io/headless.
bool is_headless(json::Node service);

// --- EndpointSlices, which carry the name of the Service and that of the controller that keeps
// them.
using api::kServiceName;
inline constexpr std::string_view kSliceManagedBy = "endpointslice.kubernetes.io/managed-by";
// Those of the owner (null: it is gone) and those that lost theirs. What others own goes with them.
std::vector<Parsed> slices_of(const Now& now,
                              const api::Key& service,
                              const api::ObjectRef& owner,
                              std::string_view manager);
// One for `owner`, without labels, endpoints and ports. `index` makes its name differ from others
// of the same plan.
json::Node new_slice(json::Tree& tree,
                     const Now& now,
                     const api::Object& owner,
                     std::string_view family,
                     size_t index);
// Gives it the labels of its owner, and back to it: a backup may have lost who owned it.
void claim_slice(json::Node slice, const Parsed& owner, std::string_view manager);

void wake_services_of_pod(const News& change, const api::State& state, Keys& keys);

inline constexpr std::string_view kHeadlessLabel = "service.kubernetes.io/headless";

}  // namespace coracle::controllers
