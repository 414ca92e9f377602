// SPDX-License-Identifier: GPL-2.0-or-later
// ResourceClaim and ResourceClaimTemplate.
#include <set>

#include "api/device/kinds.h"
#include "api/kinds/cells.h"
#include "api/kinds/checks.h"
#include "api/kinds/resource/messages.h"
#include "api/meta.h"
#include "base/bytes.h"

namespace coracle::api {
namespace {

constexpr Field kDeviceTolerationFields[] = {
    text("key", 1),    text("operator", 2),           text("value", 3),
    text("effect", 4), int64("tolerationSeconds", 5),
};

constexpr Field kCapacityRequirementsFields[] = {map_of("requests", 1, Type::kQuantity)};
constexpr Message kCapacityRequirements{"io.k8s.api.resource.v1.CapacityRequirements",
                                        kCapacityRequirementsFields};

constexpr Field kExactDeviceRequestFields[] = {
    text("deviceClassName", 1)
        .required()
        .must(check_subdomain_name)
        .about("The DeviceClass to choose from."),
    list("selectors", 2, kDeviceSelector)
        .must(check_device_selectors)
        .about("Conditions beyond those of the class."),
    text("allocationMode", 3)
        .otherwise("\"ExactCount\"")
        .one_of("All|ExactCount")
        .about("Whether a number of devices is wanted, or all of a node that match."),
    int64("count", 4).or_zero().about("The number of devices for ExactCount; 1 by default."),
    boolean("adminAccess", 5).must(not_yet),
    list("tolerations", 6, kDeviceToleration).must(not_yet),
    object("capacity", 7, kCapacityRequirements).must(not_yet),
};
constexpr Message kExactDeviceRequest{"io.k8s.api.resource.v1.ExactDeviceRequest",
                                      kExactDeviceRequestFields};

constexpr Field kDeviceSubRequestFields[] = {
    text("name", 1).listed(),
    text("deviceClassName", 2).listed(),
    list("selectors", 3, kDeviceSelector),
    text("allocationMode", 4),
    int64("count", 5).or_zero(),
    list("tolerations", 6, kDeviceToleration),
    object("capacity", 7, kCapacityRequirements),
};
constexpr Message kDeviceSubRequest{"io.k8s.api.resource.v1.DeviceSubRequest",
                                    kDeviceSubRequestFields};

void check_device_count(json::Node exactly, std::string_view path, Errors& errors) {
  const json::Node count = exactly["count"];
  const std::string at = field(path, "count");
  if (exactly["allocationMode"].string() == "All") {
    if (count) errors.invalid(at, count, "must not be specified when allocationMode is 'All'");
  } else if (count) {
    positive(count, at, errors);
  }
}

constexpr Field kDeviceRequestFields[] = {
    text("name", 1).required().must(check_label_name).about("Name by which containers select it."),
    object("exactly", 2, kExactDeviceRequest).must(check_device_count).about("What is requested."),
    list("firstAvailable", 3, kDeviceSubRequest).must(not_yet),
};
constexpr Message kDeviceRequest{"io.k8s.api.resource.v1.DeviceRequest", kDeviceRequestFields};

constexpr Field kDeviceConstraintFields[] = {
    list_of("requests", 1, Type::kString),
    text("matchAttribute", 2),
    text("distinctAttribute", 3),
};
constexpr Message kDeviceConstraint{"io.k8s.api.resource.v1.DeviceConstraint",
                                    kDeviceConstraintFields};

constexpr Field kDeviceClaimConfigurationFields[] = {
    list_of("requests", 1, Type::kString),
    object("opaque", 1, kOpaqueDeviceConfiguration).within(2),
};
constexpr Message kDeviceClaimConfiguration{"io.k8s.api.resource.v1.DeviceClaimConfiguration",
                                            kDeviceClaimConfigurationFields};

void check_device_requests(json::Node requests, std::string_view path, Errors& errors) {
  if (requests.size() > kClaimDevicesMax)
    return errors.too_many(path, requests.size(), kClaimDevicesMax);
  std::set<std::string_view> seen;
  size_t index = 0;
  for (const json::Node request : requests) {
    const std::string at = item(path, index++);
    if (!request["exactly"] && request["firstAvailable"].size() == 0)
      errors.required(at, "exactly one of `exactly` or `firstAvailable` is required");
    const json::Node name = request["name"];
    if (!name.string().empty() && seen.contains(name.string())) errors.duplicate(at, name);
    seen.insert(name.string());
  }
}

constexpr Field kDeviceClaimFields[] = {
    list("requests", 1, kDeviceRequest)
        .must(check_device_requests)
        .about("Requests that must all be met, each by other devices."),
    list("constraints", 2, kDeviceConstraint).must(not_yet),
    list("config", 3, kDeviceClaimConfiguration).must(not_yet),
};
constexpr Message kDeviceClaim{"io.k8s.api.resource.v1.DeviceClaim", kDeviceClaimFields};

constexpr Field kResourceClaimSpecFields[] = {
    object("devices", 1, kDeviceClaim).otherwise("{}").about("The devices that are wanted."),
};
constexpr Message kResourceClaimSpec{"io.k8s.api.resource.v1.ResourceClaimSpec",
                                     kResourceClaimSpecFields};

constexpr Field kDeviceResourceClaimFields[] = {
    kKindField,
    kApiVersionField,
    kMetadataField,
    object("spec", 2, kResourceClaimSpec).listed().otherwise("{}").about("What is requested."),
    object("status", 3, kResourceClaimStatus).about("What was allocated, and for which Pods."),
};
constexpr Message kResourceClaimMessage{"io.k8s.api.resource.v1.ResourceClaim",
                                        kDeviceResourceClaimFields,
                                        "ResourceClaim requests devices for Pods."};

constexpr Field kResourceClaimTemplateSpecFields[] = {
    object("metadata", 1, kObjectMeta).about("Labels and annotations of the claims."),
    object("spec", 2, kResourceClaimSpec).listed().otherwise("{}").about("What they request."),
};
constexpr Message kResourceClaimTemplateSpec{"io.k8s.api.resource.v1.ResourceClaimTemplateSpec",
                                             kResourceClaimTemplateSpecFields};

constexpr Field kResourceClaimTemplateFields[] = {
    kKindField,
    kApiVersionField,
    kMetadataField,
    object("spec", 2, kResourceClaimTemplateSpec).listed().otherwise("{}").about("The claim."),
};
constexpr Message kResourceClaimTemplateMessage{
    "io.k8s.api.resource.v1.ResourceClaimTemplate", kResourceClaimTemplateFields,
    "ResourceClaimTemplate gives each Pod that names it a ResourceClaim of its own."};

void resource_claim_state_cell(json::Node claim, Wall, json::Writer& out) {
  const json::Node status = claim["status"];
  std::string states;
  if (claim["metadata"]["deletionTimestamp"]) add_listed(states, "deleted");
  if (status["allocation"]) add_listed(states, "allocated");
  if (status["reservedFor"].size() > 0) add_listed(states, "reserved");
  out.value(states.empty() ? std::string_view("pending") : std::string_view(states));
}

constexpr Column kResourceClaimColumns[] = {text_column("State", resource_claim_state_cell),
                                            kAgeColumn};
constexpr Column kResourceClaimTemplateColumns[] = {kAgeColumn};

// `holder` has the claim's spec: a claim, or the spec of a template.
void default_device_counts(json::Node holder) {
  for (const json::Node request : holder["spec"]["devices"]["requests"]) {
    const json::Node exactly = request["exactly"];
    if (exactly["allocationMode"].string() == "ExactCount" && !exactly["count"])
      exactly.set("count", 1);
  }
}

void default_template_counts(json::Node claim_template) {
  default_device_counts(claim_template["spec"]);
}

void prepare_resource_claim(json::Node claim, json::Node old) {
  if (!old) claim.object("status").clear();
}

void validate_claim_template(json::Node claim_template, Errors& errors) {
  const json::Node metadata = claim_template["spec"]["metadata"];
  check_labels(metadata["labels"], "spec.metadata.labels", errors);
  for (const json::Node member : metadata) {
    if (!is_one_of(member.key(), "labels|annotations") && says_something(member))
      errors.forbidden(field("spec.metadata", member.key()), "cannot be set");
  }
}

void validate_claim_spec_unchanged(json::Node object, json::Node old, Errors& errors) {
  check_immutable(object["spec"], old["spec"], "spec", errors);
}

}  // namespace

constinit const Message kDeviceToleration{"io.k8s.api.resource.v1.DeviceToleration",
                                          kDeviceTolerationFields};

constinit const Kind kResourceClaimKind{.group = "resource.k8s.io",
                                        .version = "v1",
                                        .name = "ResourceClaim",
                                        .plural = "resourceclaims",
                                        .singular = "resourceclaim",
                                        .message = &kResourceClaimMessage,
                                        .columns = kResourceClaimColumns,
                                        .subresources = bit(Subresource::kStatus),
                                        .has_status = true,
                                        .fill_defaults = default_device_counts,
                                        .prepare = prepare_resource_claim,
                                        .validate_update = validate_claim_spec_unchanged,
                                        .validate_status = validate_resource_claim_status};

constinit const Kind kResourceClaimTemplate{.group = "resource.k8s.io",
                                            .version = "v1",
                                            .name = "ResourceClaimTemplate",
                                            .plural = "resourceclaimtemplates",
                                            .singular = "resourceclaimtemplate",
                                            .message = &kResourceClaimTemplateMessage,
                                            .columns = kResourceClaimTemplateColumns,
                                            .fill_defaults = default_template_counts,
                                            .validate = validate_claim_template,
                                            .validate_update = validate_claim_spec_unchanged};

}  // namespace coracle::api
