// SPDX-License-Identifier: GPL-2.0-or-later
#include "api/kind.h"
#include "api/kinds/cells.h"
#include "api/kinds/checks.h"
#include "api/meta.h"
#include "base/bytes.h"

namespace coracle::api {
namespace {

constexpr Field kVolumeAttributesClassFields[] = {
    kKindField,
    kApiVersionField,
    kMetadataField,
    text("driverName", 2)
        .required()
        .must(check_qualified_name)
        .about("The CSI driver that knows the parameters."),
    map_of("parameters", 3, Type::kString).about("Settings of volumes that may change."),
};
constexpr Message kVolumeAttributesClassMessage{
    "io.k8s.api.storage.v1.VolumeAttributesClass", kVolumeAttributesClassFields,
    "VolumeAttributesClass names settings that volumes can change to."};

constexpr Column kColumns[] = {text_column("DriverName", text_at<"driverName">), kAgeColumn};

void validate(json::Node object, Errors& errors) {
  if (!object["parameters"].first())
    errors.required("parameters", "must contain at least one key/value pair");
}

void validate_update(json::Node object, json::Node old, Errors& errors) {
  for (std::string_view name : {"driverName", "parameters"}) {
    if (!json::equal(object[name], old[name]))
      errors.forbidden(name, join({"updates to ", name, " are forbidden."}));
  }
}

}  // namespace

constinit const Kind kVolumeAttributesClass{.group = "storage.k8s.io",
                                            .version = "v1",
                                            .name = "VolumeAttributesClass",
                                            .plural = "volumeattributesclasses",
                                            .singular = "volumeattributesclass",
                                            .short_names = "vac",
                                            .namespaced = false,
                                            .message = &kVolumeAttributesClassMessage,
                                            .columns = kColumns,
                                            .validate = validate,
                                            .validate_update = validate_update};

}  // namespace coracle::api
