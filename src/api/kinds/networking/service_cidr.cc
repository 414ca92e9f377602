// SPDX-License-Identifier: GPL-2.0-or-later
#include "api/kind.h"
#include "api/kinds/cells.h"
#include "api/kinds/checks.h"
#include "api/kinds/cidr.h"
#include "api/meta.h"
#include "api/network/service_ranges.h"

namespace coracle::api {
namespace {

constexpr Field kServiceCIDRSpecFields[] = {
    list_of("cidrs", 1, Type::kString).about("Where Services get their addresses from."),
};
constexpr Message kServiceCIDRSpec{"io.k8s.api.networking.v1.ServiceCIDRSpec",
                                   kServiceCIDRSpecFields};

constexpr Field kServiceCIDRStatusFields[] = {
    list("conditions", 1, kCondition).keyed_by("type").about("Whether it is ready."),
};
constexpr Message kServiceCIDRStatus{"io.k8s.api.networking.v1.ServiceCIDRStatus",
                                     kServiceCIDRStatusFields};

constexpr Field kServiceCIDRFields[] = {
    kKindField,
    kApiVersionField,
    kMetadataField,
    object("spec", 2, kServiceCIDRSpec).about("The addresses."),
    object("status", 3, kServiceCIDRStatus).about("Its current state."),
};
constexpr Message kServiceCIDRMessage{"io.k8s.api.networking.v1.ServiceCIDR", kServiceCIDRFields,
                                      "ServiceCIDR is a range of addresses of Services."};

void cidrs_cell(json::Node range, Wall, json::Writer& out) {
  out.value(listed(range["spec"]["cidrs"]));
}

constexpr Column kColumns[] = {text_column("CIDRs", cidrs_cell), kAgeColumn};

// The server makes the one of its configuration when a cluster begins; a controller checks the
// others.
void prepare(json::Node range, json::Node old) {
  const json::Node metadata = range["metadata"];
  if (old || metadata["name"].string() != kDefaultServiceCidr) return;
  const json::Node ready = range.object("status").array("conditions").append_object();
  ready.set("type", "Ready");
  ready.set("status", "True");
  ready.set("lastTransitionTime", metadata["creationTimestamp"].string());
  ready.set("message", "Kubernetes default Service CIDR is ready");
}

void validate(json::Node range, Errors& errors) {
  const json::Node cidrs = range["spec"]["cidrs"];
  if (cidrs.size() == 0) return errors.required("spec.cidrs", "at least one CIDR required");
  if (cidrs.size() > 2)
    return errors.invalid("spec.cidrs", range["spec"], "may only hold up to 2 values");
  if (!check_cidrs(cidrs, "spec.cidrs", errors))
    errors.invalid("spec.cidrs", cidrs,
                   "may specify no more than one IP for each IP family, i.e 192.168.0.0/24 and "
                   "2001:db8::/64");
}

void validate_update(json::Node range, json::Node old, Errors& errors) {
  check_immutable(range["spec"]["cidrs"], old["spec"]["cidrs"], "spec.cidrs", errors);
}

}  // namespace

constinit const Kind kServiceCIDR{.group = "networking.k8s.io",
                                  .version = "v1",
                                  .name = "ServiceCIDR",
                                  .plural = "servicecidrs",
                                  .singular = "servicecidr",
                                  .namespaced = false,
                                  .message = &kServiceCIDRMessage,
                                  .columns = kColumns,
                                  .subresources = bit(Subresource::kStatus),
                                  .has_status = true,
                                  .prepare = prepare,
                                  .validate = validate,
                                  .validate_update = validate_update};

}  // namespace coracle::api
