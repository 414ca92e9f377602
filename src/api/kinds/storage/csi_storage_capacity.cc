// SPDX-License-Identifier: GPL-2.0-or-later
#include "api/kind.h"
#include "api/kinds/cells.h"
#include "api/kinds/checks.h"
#include "api/kinds/members.h"
#include "api/meta.h"

namespace coracle::api {
namespace {

constexpr Field kCSIStorageCapacityFields[] = {
    kKindField,
    kApiVersionField,
    kMetadataField,
    object("nodeTopology", 2, kLabelSelector).about("Nodes that can use the storage."),
    text("storageClassName", 3)
        .required()
        .must(check_subdomain_name)
        .about("StorageClass that the capacity is for."),
    quantity("capacity", 4).must(check_amount).about("What is left."),
    quantity("maximumVolumeSize", 5).about("Size of the largest volume that can be made."),
};
constexpr Message kCSIStorageCapacityMessage{
    "io.k8s.api.storage.v1.CSIStorageCapacity", kCSIStorageCapacityFields,
    "CSIStorageCapacity says how much storage a CSI driver has left at some nodes."};

constexpr Column kColumns[] = {
    text_column("StorageClassName", text_at<"storageClassName">),
    text_column("Capacity", text_at<"capacity">),
};

void validate(json::Node capacity, Errors& errors) {
  check_label_selector(capacity["nodeTopology"], "nodeTopology", errors);
}

void validate_update(json::Node capacity, json::Node old, Errors& errors) {
  check_immutable(capacity["nodeTopology"], old["nodeTopology"], "nodeTopology", errors);
  check_immutable(capacity["storageClassName"], old["storageClassName"], "storageClassName",
                  errors);
}

}  // namespace

constinit const Kind kCSIStorageCapacity{.group = "storage.k8s.io",
                                         .version = "v1",
                                         .name = "CSIStorageCapacity",
                                         .plural = "csistoragecapacities",
                                         .singular = "csistoragecapacity",
                                         .message = &kCSIStorageCapacityMessage,
                                         .columns = kColumns,
                                         .needs_version_on_update = true,
                                         .validate = validate,
                                         .validate_update = validate_update};

}  // namespace coracle::api
