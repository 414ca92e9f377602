// SPDX-License-Identifier: GPL-2.0-or-later
#include "api/monitoring/component_status.h"

#include "api/meta.h"
#include "json/writer.h"

namespace coracle::api {
namespace {

constexpr Field kComponentConditionFields[] = {
    text("type", 1).required().about("Always Healthy."),
    text("status", 2).required().about("True, False or Unknown."),
    text("message", 3).about("Details about the component."),
    text("error", 4).about("Why it is not healthy."),
};
constexpr Message kComponentCondition{"io.k8s.api.core.v1.ComponentCondition",
                                      kComponentConditionFields,
                                      "ComponentCondition is the health of a component."};

constexpr Field kComponentStatusFields[] = {
    kKindField,
    kApiVersionField,
    kMetadataField,
    list("conditions", 2, kComponentCondition).keyed_by("type").about("The observed conditions."),
};
constexpr Message kComponentStatusMessage{
    "io.k8s.api.core.v1.ComponentStatus", kComponentStatusFields,
    "ComponentStatus is the health of a part of the control plane. Deprecated in v1.19+."};

void health_cell(json::Node object, Wall, json::Writer& out) {
  out.value(object["conditions"].first()["status"].string() == "True" ? "Healthy" : "Unhealthy");
}

void message_cell(json::Node object, Wall, json::Writer& out) {
  out.value(object["conditions"].first()["message"].string());
}

void error_cell(json::Node object, Wall, json::Writer& out) {
  out.value(object["conditions"].first()["error"].string());
}

constexpr Column kComponentColumns[] = {
    {.name = "Status", .cell = health_cell, .description = "Whether the component is healthy."},
    {.name = "Message", .cell = message_cell, .description = "Details about the component."},
    {.name = "Error", .cell = error_cell, .description = "Why it is not healthy."},
};

}  // namespace

constinit const Kind kComponentStatus{.group = "",
                                      .version = "v1",
                                      .name = "ComponentStatus",
                                      .plural = "componentstatuses",
                                      .singular = "componentstatus",
                                      .short_names = "cs",
                                      .namespaced = false,
                                      .message = &kComponentStatusMessage,
                                      .columns = kComponentColumns};

}  // namespace coracle::api
