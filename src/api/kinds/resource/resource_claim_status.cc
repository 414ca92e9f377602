// SPDX-License-Identifier: GPL-2.0-or-later
// The status of a ResourceClaim: its allocation and its consumers.
#include <set>

#include "api/device/claims.h"
#include "api/device/kinds.h"
#include "api/kinds/checks.h"
#include "api/kinds/core/pod_template.h"
#include "api/kinds/resource/messages.h"
#include "api/kinds/storage/csi.h"
#include "api/meta.h"

namespace coracle::api {
namespace {

constexpr Field kAllocatedDeviceFields[] = {
    text("request", 1).listed().about("The request that the device is for."),
    text("driver", 2).listed().about("The driver of its ResourceSlice."),
    text("pool", 3).listed().about("The pool of its ResourceSlice."),
    text("device", 4).listed().about("Its name in the ResourceSlice."),
    boolean("adminAccess", 5),
    list("tolerations", 6, kDeviceToleration),
    list_of("bindingConditions", 7, Type::kString),
    list_of("bindingFailureConditions", 8, Type::kString),
    text("shareID", 9),
    map_of("consumedCapacity", 10, Type::kQuantity),
};
constexpr Message kAllocatedDevice{"io.k8s.api.resource.v1.DeviceRequestAllocationResult",
                                   kAllocatedDeviceFields};

constexpr Field kDeviceAllocationConfigurationFields[] = {
    text("source", 1).listed(),
    list_of("requests", 2, Type::kString),
    object("opaque", 1, kOpaqueDeviceConfiguration).within(3),
};
constexpr Message kDeviceAllocationConfiguration{
    "io.k8s.api.resource.v1.DeviceAllocationConfiguration", kDeviceAllocationConfigurationFields};

constexpr Field kDeviceAllocationResultFields[] = {
    list("results", 1, kAllocatedDevice).about("One item for each device."),
    list("config", 2, kDeviceAllocationConfiguration),
};
constexpr Message kDeviceAllocationResult{"io.k8s.api.resource.v1.DeviceAllocationResult",
                                          kDeviceAllocationResultFields};

constexpr Field kAllocationResultFields[] = {
    object("devices", 1, kDeviceAllocationResult).otherwise("{}").about("The devices."),
    object("nodeSelector", 3, kNodeSelector).about("The nodes where they can be used."),
    time("allocationTimestamp", 5),
};
constexpr Message kAllocationResult{"io.k8s.api.resource.v1.AllocationResult",
                                    kAllocationResultFields};

constexpr Field kClaimConsumerFields[] = {
    text("apiGroup", 1),
    text("resource", 3).listed(),
    text("name", 4).listed(),
    text("uid", 5).listed(),
};
constexpr Message kClaimConsumer{"io.k8s.api.resource.v1.ResourceClaimConsumerReference",
                                 kClaimConsumerFields};

constexpr Field kNetworkDeviceDataFields[] = {
    text("interfaceName", 1),
    list_of("ips", 2, Type::kString),
    text("hardwareAddress", 3),
};
constexpr Message kNetworkDeviceData{"io.k8s.api.resource.v1.NetworkDeviceData",
                                     kNetworkDeviceDataFields};

constexpr Field kAllocatedDeviceStatusFields[] = {
    text("driver", 1).listed(),
    text("pool", 2).listed(),
    text("device", 3).listed(),
    text("shareID", 7),
    list("conditions", 4, kCondition).map_keys("type"),
    extension("data", 5),
    object("networkData", 6, kNetworkDeviceData),
};
constexpr Message kAllocatedDeviceStatus{"io.k8s.api.resource.v1.AllocatedDeviceStatus",
                                         kAllocatedDeviceStatusFields};

constexpr Field kResourceClaimStatusFields[] = {
    object("allocation", 1, kAllocationResult).about("The devices that the claim has."),
    list("reservedFor", 2, kClaimConsumer).keyed_by("uid").about("The Pods that may use them."),
    list("devices", 4, kAllocatedDeviceStatus).map_keys("driver,device,pool,shareID"),
};

void require_members(json::Node object,
                     std::initializer_list<std::string_view> names,
                     std::string_view path,
                     Errors& errors) {
  for (const std::string_view name : names) {
    if (object[name].string().empty()) errors.required(field(path, name));
  }
}

void check_allocated_device(json::Node claim,
                            json::Node result,
                            std::string_view path,
                            Errors& errors) {
  require_members(result, {"request", "driver", "pool", "device"}, path, errors);
  for (const json::Node member : result) {
    if (!says_something(member)) continue;
    const std::string_view key = member.key();
    const std::string at = field(path, key);
    if (key == "driver") {
      check_driver_name(member, at, errors);
    } else if (key == "pool") {
      check_pool_name(member, at, errors);
    } else if (key == "device") {
      check_label_name(member, at, errors);
    } else if (key != "request") {
      refuse(at, errors);
    }
  }
  for (const json::Node request : claim["spec"]["devices"]["requests"]) {
    if (request["name"].string() == result["request"].string()) return;
  }
  errors.invalid(field(path, "request"), result["request"].string(),
                 "must be the name of a request in the claim");
}

void check_claim_allocation(json::Node claim, json::Node allocation, Errors& errors) {
  constexpr std::string_view kResults = "status.allocation.devices.results";
  const json::Node results = allocation["devices"]["results"];
  if (results.size() > kClaimDevicesMax)
    return errors.too_many(kResults, results.size(), kClaimDevicesMax);
  size_t index = 0;
  for (const json::Node result : results)
    check_allocated_device(claim, result, item(kResults, index++), errors);
  not_yet(allocation["devices"]["config"], "status.allocation.devices.config", errors);
  if (allocation["nodeSelector"] && allocation["nodeSelector"]["nodeSelectorTerms"].size() == 0) {
    errors.required("status.allocation.nodeSelector.nodeSelectorTerms",
                    "must have at least one node selector term");
  }
}

void check_claim_consumers(json::Node claim, json::Node old, Errors& errors) {
  constexpr std::string_view kPath = "status.reservedFor";
  const json::Node consumers = claim["status"]["reservedFor"];
  if (consumers.size() > kClaimConsumersMax)
    return errors.too_many(kPath, consumers.size(), kClaimConsumersMax);
  std::set<std::string_view> uids;
  bool has_new = false;
  size_t index = 0;
  for (const json::Node consumer : consumers) {
    const std::string at = item(kPath, index++);
    require_members(consumer, {"resource", "name", "uid"}, at, errors);
    if (!uids.insert(consumer["uid"].string()).second) errors.duplicate(at, consumer["uid"]);
    has_new = has_new || !is_claim_reserved_for(old, consumer["uid"].string());
  }
  if (index > 0 && !claim["status"]["allocation"]) {
    errors.forbidden(kPath, "may not be specified when `allocated` is not set");
  } else if (has_new && old["metadata"]["deletionTimestamp"]) {
    errors.forbidden(kPath, "new entries may not be added while `deletionTimestamp` is set");
  }
}

}  // namespace

constinit const Message kResourceClaimStatus{"io.k8s.api.resource.v1.ResourceClaimStatus",
                                             kResourceClaimStatusFields};

void validate_resource_claim_status(json::Node claim, json::Node old, Errors& errors) {
  check_claim_consumers(claim, old, errors);
  not_yet(claim["status"]["devices"], "status.devices", errors);
  const json::Node allocation = claim["status"]["allocation"];
  const json::Node before = old["status"]["allocation"];
  if (allocation && before) check_immutable(allocation, before, "status.allocation", errors);
  if (allocation && !before) check_claim_allocation(claim, allocation, errors);
}

}  // namespace coracle::api
