// SPDX-License-Identifier: GPL-2.0-or-later
#include <algorithm>
#include <set>

#include "api/device/device_selector.h"
#include "api/device/kinds.h"
#include "api/kinds/cells.h"
#include "api/kinds/checks.h"
#include "api/kinds/core/pod_template.h"
#include "api/kinds/members.h"
#include "api/kinds/resource/messages.h"
#include "api/kinds/storage/csi.h"
#include "api/meta.h"
#include "base/bytes.h"

namespace coracle::api {
namespace {

void check_attribute_length(json::Node value, std::string_view path, Errors& errors) {
  constexpr size_t kAttributeBytesMax = 64;
  if (value.string().size() > kAttributeBytesMax) errors.too_long(path, kAttributeBytesMax);
}

constexpr Field kDeviceAttributeFields[] = {
    int64("int", 2),
    boolean("bool", 3),
    text("string", 4).must(check_attribute_length),
    text("version", 5).must(check_attribute_length),
    list_of("ints", 6, Type::kInt64).must(not_yet),
    list_of("bools", 7, Type::kBoolean).must(not_yet),
    list_of("strings", 8, Type::kString).must(not_yet),
    list_of("versions", 9, Type::kString).must(not_yet),
};
constexpr Message kDeviceAttribute{"io.k8s.api.resource.v1.DeviceAttribute",
                                   kDeviceAttributeFields};

constexpr Field kCapacityRangeFields[] = {
    quantity("min", 1).listed(),
    quantity("max", 2),
    quantity("step", 3),
};
constexpr Message kCapacityRange{"io.k8s.api.resource.v1.CapacityRequestPolicyRange",
                                 kCapacityRangeFields};

constexpr Field kCapacityRequestPolicyFields[] = {
    quantity("default", 1),
    list_of("validValues", 3, Type::kQuantity),
    object("validRange", 4, kCapacityRange),
};
constexpr Message kCapacityRequestPolicy{"io.k8s.api.resource.v1.CapacityRequestPolicy",
                                         kCapacityRequestPolicyFields};

constexpr Field kDeviceCapacityFields[] = {
    quantity("value", 1).listed().otherwise("\"0\""),
    object("requestPolicy", 2, kCapacityRequestPolicy).must(not_yet),
};
constexpr Message kDeviceCapacity{"io.k8s.api.resource.v1.DeviceCapacity", kDeviceCapacityFields};

constexpr Field kDeviceCounterFields[] = {quantity("value", 1).listed()};
constexpr Message kDeviceCounter{"io.k8s.api.resource.v1.Counter", kDeviceCounterFields};

constexpr Field kCounterConsumptionFields[] = {
    text("counterSet", 1).listed(),
    map_to("counters", 2, kDeviceCounter).listed(),
};
constexpr Message kCounterConsumption{"io.k8s.api.resource.v1.DeviceCounterConsumption",
                                      kCounterConsumptionFields};

constexpr Field kCounterSetFields[] = {
    text("name", 1).listed(),
    map_to("counters", 2, kDeviceCounter).listed(),
};
constexpr Message kCounterSet{"io.k8s.api.resource.v1.CounterSet", kCounterSetFields};

constexpr Field kDeviceTaintFields[] = {
    text("key", 1).required().must(check_qualified_name),
    text("value", 2),
    text("effect", 3).required().one_of("NoSchedule|None"),
    time("timeAdded", 4),
};
constexpr Message kDeviceTaint{"io.k8s.api.resource.v1.DeviceTaint", kDeviceTaintFields};

constexpr Field kAllocatableMappingFields[] = {
    text("capacityKey", 1),
    quantity("allocationMultiplier", 2),
};
constexpr Message kAllocatableMapping{"io.k8s.api.resource.v1.NodeAllocatableResourceMapping",
                                      kAllocatableMappingFields};

// NAME or DOMAIN/NAME, where NAME is a C identifier.
void check_property_names(json::Node properties, std::string_view path, Errors& errors) {
  constexpr size_t kNameBytesMax = 32;
  json::Tree tree;
  for (const json::Node property : properties) {
    std::string_view name = property.key();
    if (const size_t slash = name.find('/'); slash != std::string_view::npos) {
      if (slash == 0) errors.invalid(path, name, "the domain must not be empty");
      check_driver_name(tree.make_object().set("domain", name.substr(0, slash)), path, errors);
      name.remove_prefix(slash + 1);
    }
    const auto is_digit = [](char c) { return c >= '0' && c <= '9'; };
    const bool is_identifier = std::all_of(name.begin(), name.end(), [&](char c) {
      return is_digit(c) || c == '_' || (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z');
    });
    if (name.empty() || !is_identifier || is_digit(name.front()))
      errors.invalid(path, name, "must be a valid C identifier");
    if (name.size() > kNameBytesMax) errors.too_long(path, kNameBytesMax);
  }
}

void check_device_attributes(json::Node attributes, std::string_view path, Errors& errors) {
  check_property_names(attributes, path, errors);
  for (const json::Node attribute : attributes) {
    const std::string at = entry(path, attribute.key());
    if (attribute.size() != 1) errors.invalid(at, attribute, "exactly one value must be specified");
    const json::Node version = attribute["version"];
    if (version && !is_semantic_version(version.string())) {
      errors.invalid(field(at, "version"), version,
                     "must be a string compatible with semver.org spec 2.0.0");
    }
  }
}

constexpr Field kSliceDeviceFields[] = {
    text("name", 1).required().must(check_label_name).about("Unique in the pool."),
    map_to("attributes", 2, kDeviceAttribute)
        .must(check_device_attributes)
        .about("What selectors see as device.attributes."),
    map_to("capacity", 3, kDeviceCapacity)
        .must(check_property_names)
        .about("What selectors see as device.capacity."),
    list("consumesCounters", 4, kCounterConsumption).must(not_yet),
    text("nodeName", 5).must(not_yet),
    object("nodeSelector", 6, kNodeSelector).must(not_yet),
    boolean("allNodes", 7).must(not_yet),
    list("taints", 8, kDeviceTaint).about("With NoSchedule, no further claim gets the device."),
    boolean("bindsToNode", 9).must(not_yet),
    list_of("bindingConditions", 10, Type::kString).must(not_yet),
    list_of("bindingFailureConditions", 11, Type::kString).must(not_yet),
    boolean("allowMultipleAllocations", 12).must(not_yet),
    map_to("nodeAllocatableResourceMappings", 13, kAllocatableMapping).must(not_yet),
};
constexpr Message kSliceDevice{"io.k8s.api.resource.v1.Device", kSliceDeviceFields};

void check_slice_devices(json::Node devices, std::string_view path, Errors& errors) {
  constexpr size_t kPropertiesMax = 32;
  constexpr size_t kTaintsMax = 16;
  std::set<std::string_view> names;
  size_t most = kSliceDevicesMax;
  size_t index = 0;
  for (const json::Node device : devices) {
    const std::string at = item(path, index++);
    if (!names.insert(device["name"].string()).second) errors.duplicate(at, device["name"]);
    const size_t properties = device["attributes"].size() + device["capacity"].size();
    if (properties > kPropertiesMax) {
      errors.invalid(at, static_cast<int64_t>(properties),
                     "the total number of attributes and capacities must not exceed 32");
    }
    const size_t taints = device["taints"].size();
    if (taints > kTaintsMax) errors.too_many(field(at, "taints"), taints, kTaintsMax);
    if (taints > 0) most = kTaintedSliceDevicesMax;
  }
  if (index > most) errors.too_many(path, index, most);
}

constexpr Field kResourcePoolFields[] = {
    text("name", 1).required().must(check_pool_name).about("Unique for the driver."),
    int64("generation", 2)
        .listed()
        .otherwise("0")
        .must(not_negative)
        .about("Only the slices with the highest generation count."),
    int64("resourceSliceCount", 3)
        .listed()
        .otherwise("0")
        .must(positive)
        .about("The number of slices of this generation."),
};
constexpr Message kResourcePool{"io.k8s.api.resource.v1.ResourcePool", kResourcePoolFields};

void check_resource_slice_spec(const Members& of) {
  if (!of["allNodes"].boolean(true)) of.invalid("allNodes", "must be either unset or set to true");
}

constexpr Field kResourceSliceSpecFields[] = {
    text("driver", 1).required().must(check_driver_name).about("Who publishes the devices."),
    object("pool", 2, kResourcePool).listed().otherwise("{}").about("The pool it is part of."),
    text("nodeName", 3).must(check_subdomain_name).about("The node that has the devices."),
    object("nodeSelector", 4, kNodeSelector).must(not_yet),
    boolean("allNodes", 5).must(not_yet),
    list("devices", 6, kSliceDevice).must(check_slice_devices).about("The devices."),
    boolean("perDeviceNodeSelection", 7).must(not_yet),
    list("sharedCounters", 8, kCounterSet).must(not_yet),
};
constexpr Message kResourceSliceSpec =
    Message{"io.k8s.api.resource.v1.ResourceSliceSpec", kResourceSliceSpecFields}.with_strict_rules(
        check_resource_slice_spec);

constexpr Field kResourceSliceFields[] = {
    kKindField,
    kApiVersionField,
    kMetadataField,
    object("spec", 2, kResourceSliceSpec).listed().otherwise("{}").about("The devices."),
};
constexpr Message kResourceSliceMessage{"io.k8s.api.resource.v1.ResourceSlice",
                                        kResourceSliceFields,
                                        "ResourceSlice lists devices of a node."};

constexpr Column kResourceSliceColumns[] = {
    text_column("Node", text_at<"spec.nodeName">),
    text_column("Driver", text_at<"spec.driver">),
    text_column("Pool", text_at<"spec.pool.name">),
    kAgeColumn,
};

constexpr SelectableField kResourceSliceLabels[] = {
    {"spec.nodeName", label_at<"spec.nodeName">},
    {"spec.driver", label_at<"spec.driver">},
};

void validate_resource_slice(json::Node slice, Errors& errors) {
  if (slice["spec"]["nodeName"].string().empty()) errors.required("spec.nodeName");
}

void validate_resource_slice_update(json::Node slice, json::Node old, Errors& errors) {
  for (const std::string_view path : {"spec.pool.name", "spec.driver", "spec.nodeName"})
    check_immutable(at_path(slice, path), at_path(old, path), path, errors);
}

// Upstream's conformance test stores a slice of another driver, so such a slice is not an error.
void warn_of_other_driver(json::Node slice, std::string& out) {
  const std::string_view driver = slice["spec"]["driver"].string();
  if (driver == kDeviceDriver) return;
  warn_of_storage(
      slice,
      join({"does not support the DRA driver ", driver, " and allocates none of its devices"}),
      out);
}

}  // namespace

void check_pool_name(json::Node name, std::string_view path, Errors& errors) {
  constexpr size_t kPoolBytesMax = 253;
  if (name.string().size() > kPoolBytesMax) return errors.too_long(path, kPoolBytesMax);
  json::Tree tree;
  for (const std::string_view part : split(name.string(), '/'))
    check_subdomain_name(tree.make_object().set("part", part), path, errors);
}

constinit const Kind kResourceSlice{.group = "resource.k8s.io",
                                    .version = "v1",
                                    .name = "ResourceSlice",
                                    .plural = "resourceslices",
                                    .singular = "resourceslice",
                                    .namespaced = false,
                                    .message = &kResourceSliceMessage,
                                    .columns = kResourceSliceColumns,
                                    .selectable = kResourceSliceLabels,
                                    .bumps_generation = true,
                                    .validate = validate_resource_slice,
                                    .validate_update = validate_resource_slice_update,
                                    .warn = warn_of_other_driver};

}  // namespace coracle::api
