// SPDX-License-Identifier: GPL-2.0-or-later
// The field numbers of the device plugin API v1beta1, from api.proto of k8s.io/kubelet.
#pragma once

#include <cstdint>

namespace coracle::node::plugin_api {

struct RegisterRequest {
  enum : uint8_t { kVersion = 1, kEndpoint = 2, kResourceName = 3 };
};
struct DevicePluginOptions {
  enum : uint8_t { kPreStartRequired = 1, kGetPreferredAllocationAvailable = 2 };
};
struct ListAndWatchResponse {
  enum : uint8_t { kDevices = 1 };
};
struct Device {
  enum : uint8_t { kId = 1, kHealth = 2 };
};
// The requests and responses of Allocate and GetPreferredAllocation have an item for each
// container.
struct ContainerList {
  enum : uint8_t { kContainers = 1 };
};
// ContainerAllocateRequest, ContainerPreferredAllocationResponse and PreStartContainerRequest.
struct DeviceList {
  enum : uint8_t { kDeviceIds = 1 };
};
struct PreferredAllocationRequest {
  enum : uint8_t { kAvailableDeviceIds = 1, kMustIncludeDeviceIds = 2, kAllocationSize = 3 };
};
struct ContainerAllocateResponse {
  enum : uint8_t { kEnvs = 1, kMounts = 2, kDevices = 3, kAnnotations = 4, kCdiDevices = 5 };
};
struct CdiDevice {
  enum : uint8_t { kName = 1 };
};
struct Mount {
  enum : uint8_t { kContainerPath = 1, kHostPath = 2, kReadOnly = 3 };
};
struct DeviceSpec {
  enum : uint8_t { kContainerPath = 1, kHostPath = 2, kPermissions = 3 };
};

}  // namespace coracle::node::plugin_api
