// SPDX-License-Identifier: GPL-2.0-or-later
#include <map>

#include "api/kind.h"
#include "api/kinds/cells.h"
#include "api/kinds/checks.h"
#include "api/kinds/storage/csi.h"
#include "api/meta.h"
#include "base/bytes.h"

namespace coracle::api {
namespace {

void is_node_id(json::Node value, std::string_view path, Errors& errors) {
  if (value.string().size() > 192) errors.invalid(path, value, "must be 192 characters or less");
}

constexpr Field kVolumeNodeResourcesFields[] = {
    int32("count", 1).must(not_negative).about("How many volumes the driver can mount there."),
};
constexpr Message kVolumeNodeResources{"io.k8s.api.storage.v1.VolumeNodeResources",
                                       kVolumeNodeResourcesFields};

constexpr Field kCSINodeDriverFields[] = {
    text("name", 1).required().must(check_driver_name).about("Name of the CSIDriver."),
    text("nodeID", 2).required().must(is_node_id).about("What the driver calls the node."),
    list_of("topologyKeys", 3, Type::kString),
    object("allocatable", 4, kVolumeNodeResources),
};
constexpr Message kCSINodeDriver{"io.k8s.api.storage.v1.CSINodeDriver", kCSINodeDriverFields};

constexpr Field kCSINodeSpecFields[] = {
    list("drivers", 1, kCSINodeDriver)
        .keyed_by("name")
        .distinct()
        .listed()
        .about("Drivers that run on the node."),
};
constexpr Message kCSINodeSpec{"io.k8s.api.storage.v1.CSINodeSpec", kCSINodeSpecFields};

constexpr Field kCSINodeFields[] = {
    kKindField,
    kApiVersionField,
    kMetadataField,
    object("spec", 2, kCSINodeSpec).listed().about("The drivers."),
};
constexpr Message kCSINodeMessage{"io.k8s.api.storage.v1.CSINode", kCSINodeFields,
                                  "CSINode lists the CSI drivers of the node of its name."};

void drivers_cell(json::Node node, Wall, json::Writer& out) {
  out.value(static_cast<int64_t>(node["spec"]["drivers"].size()));
}

constexpr Column kColumns[] = {number_column("Drivers", drivers_cell), kAgeColumn};

void validate(json::Node node, Errors& errors) {
  size_t index = 0;
  for (const json::Node driver : node["spec"]["drivers"]) {
    const std::string at = item("spec.drivers", index++);
    for (const json::Node key : driver["topologyKeys"])
      check_qualified_name(key, at, errors);
  }
}

// What a driver said once stays, but for how many volumes it takes.
void validate_update(json::Node node, json::Node old, Errors& errors) {
  std::map<std::string_view, json::Node> before;
  for (const json::Node driver : old["spec"]["drivers"])
    before.emplace(driver["name"].string(), driver);
  for (const json::Node driver : node["spec"]["drivers"]) {
    const auto known = before.find(driver["name"].string());
    if (known != before.end() && !same_but(driver, known->second, "allocatable"))
      errors.invalid("spec.drivers", driver, "field is immutable");
  }
}

}  // namespace

constinit const Kind kCSINode{.group = "storage.k8s.io",
                              .version = "v1",
                              .name = "CSINode",
                              .plural = "csinodes",
                              .singular = "csinode",
                              .namespaced = false,
                              .message = &kCSINodeMessage,
                              .columns = kColumns,
                              .needs_version_on_update = true,
                              .validate = validate,
                              .validate_update = validate_update};

}  // namespace coracle::api
