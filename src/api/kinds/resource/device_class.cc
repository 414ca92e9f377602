// SPDX-License-Identifier: GPL-2.0-or-later
#include "api/device/device_selector.h"
#include "api/device/kinds.h"
#include "api/kinds/cells.h"
#include "api/kinds/checks.h"
#include "api/kinds/resource/messages.h"
#include "api/meta.h"

namespace coracle::api {
namespace {

void check_device_expression(json::Node expression, std::string_view path, Errors& errors) {
  constexpr size_t kExpressionBytesMax = size_t{10} * 1024;
  if (expression.string().size() > kExpressionBytesMax)
    return errors.too_long(path, kExpressionBytesMax);
  const Result<DeviceSelector> selector = DeviceSelector::compile(expression.string());
  if (!selector) errors.invalid(path, expression, selector.error().message);
}

constexpr Field kCELDeviceSelectorFields[] = {
    text("expression", 1)
        .required()
        .must(check_device_expression)
        .about("A condition on device.driver, device.attributes and device.capacity."),
};
constexpr Message kCELDeviceSelector{"io.k8s.api.resource.v1.CELDeviceSelector",
                                     kCELDeviceSelectorFields};

constexpr Field kDeviceSelectorFields[] = {
    object("cel", 1, kCELDeviceSelector).about("The condition in CEL."),
};

constexpr Field kOpaqueDeviceConfigurationFields[] = {
    text("driver", 1).listed(),
    extension("parameters", 2).listed(),
};

constexpr Field kDeviceClassConfigurationFields[] = {
    object("opaque", 1, kOpaqueDeviceConfiguration).within(1),
};
constexpr Message kDeviceClassConfiguration{"io.k8s.api.resource.v1.DeviceClassConfiguration",
                                            kDeviceClassConfigurationFields};

constexpr Field kDeviceClassSpecFields[] = {
    list("selectors", 1, kDeviceSelector)
        .must(check_device_selectors)
        .about("Conditions that all devices of the class meet."),
    list("config", 2, kDeviceClassConfiguration).must(not_yet),
    text("extendedResourceName", 4).must(not_yet),
};
constexpr Message kDeviceClassSpec{"io.k8s.api.resource.v1.DeviceClassSpec",
                                   kDeviceClassSpecFields};

constexpr Field kDeviceClassFields[] = {
    kKindField,
    kApiVersionField,
    kMetadataField,
    object("spec", 2, kDeviceClassSpec).listed().otherwise("{}").about("Which devices it has."),
};
constexpr Message kDeviceClassMessage{"io.k8s.api.resource.v1.DeviceClass", kDeviceClassFields,
                                      "DeviceClass is a set of devices that claims can request."};

constexpr Column kDeviceClassColumns[] = {kAgeColumn};

}  // namespace

constinit const Message kDeviceSelector{"io.k8s.api.resource.v1.DeviceSelector",
                                        kDeviceSelectorFields};
constinit const Message kOpaqueDeviceConfiguration{
    "io.k8s.api.resource.v1.OpaqueDeviceConfiguration", kOpaqueDeviceConfigurationFields};

void check_device_selectors(json::Node selectors, std::string_view path, Errors& errors) {
  constexpr size_t kSelectorsMax = 32;
  if (selectors.size() > kSelectorsMax) errors.too_many(path, selectors.size(), kSelectorsMax);
  size_t index = 0;
  for (const json::Node selector : selectors) {
    if (!selector["cel"]) errors.required(field(item(path, index), "cel"));
    ++index;
  }
}

constinit const Kind kDeviceClass{.group = "resource.k8s.io",
                                  .version = "v1",
                                  .name = "DeviceClass",
                                  .plural = "deviceclasses",
                                  .singular = "deviceclass",
                                  .namespaced = false,
                                  .message = &kDeviceClassMessage,
                                  .columns = kDeviceClassColumns,
                                  .bumps_generation = true};

}  // namespace coracle::api
