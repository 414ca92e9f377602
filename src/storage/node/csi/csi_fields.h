// SPDX-License-Identifier: GPL-2.0-or-later
// Field numbers of the CSI node service, and of the kubelet's plugin registration.
#pragma once

#include <cstdint>

namespace coracle::node::csi {

struct PluginInfo {
  enum : uint32_t { kType = 1, kName, kEndpoint, kSupportedVersions };
};
struct RegistrationStatus {
  enum : uint32_t { kPluginRegistered = 1, kError };
};
struct NodeInfo {
  enum : uint32_t { kNodeId = 1, kMaxVolumes, kTopology };
};
struct Topology {
  enum : uint32_t { kSegments = 1 };
};
struct Capabilities {
  enum : uint32_t { kCapabilities = 1, kRpc = 1, kType = 1 };
};
struct VolumeCapability {
  enum : uint32_t { kBlock = 1, kMount, kAccessMode };
};
struct MountVolume {
  enum : uint32_t { kFsType = 1, kMountFlags, kMountGroup };
};
struct AccessMode {
  enum : uint32_t { kMode = 1 };
  enum Mode : int64_t {
    kSingleNodeWriter = 1,
    kMultiNodeReader = 3,
    kMultiNodeMultiWriter = 5,
    kSingleNodeSingleWriter,
    kSingleNodeMultiWriter
  };
};
struct StageRequest {
  enum : uint32_t {
    kVolumeId = 1,
    kPublishContext,
    kStagingPath,
    kCapability,
    kSecrets,
    kVolumeContext
  };
};
struct PublishRequest {
  enum : uint32_t {
    kVolumeId = 1,
    kPublishContext,
    kStagingPath,
    kTargetPath,
    kCapability,
    kReadOnly,
    kSecrets,
    kVolumeContext
  };
};
// NodeUnpublishVolume, NodeUnstageVolume and NodeGetVolumeStats.
struct PathRequest {
  enum : uint32_t { kVolumeId = 1, kPath };
};
struct ExpandRequest {
  enum : uint32_t {
    kVolumeId = 1,
    kVolumePath,
    kCapacityRange,
    kStagingPath,
    kCapability,
    kSecrets
  };
};
struct CapacityRange {
  enum : uint32_t { kRequiredBytes = 1 };
};
struct StatsResponse {
  enum : uint32_t { kUsage = 1 };
};
struct VolumeUsage {
  enum : uint32_t { kAvailable = 1, kTotal, kUsed, kUnit };
  enum Unit : int64_t { kBytes = 1, kInodes };
};

enum class NodeCapability : uint8_t {
  kStage = 1,
  kStatistics,
  kExpand,
  kSingleNodeMultiWriter = 5,
  kMountGroup
};

}  // namespace coracle::node::csi
