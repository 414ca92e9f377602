// SPDX-License-Identifier: GPL-2.0-or-later
// The field numbers of CRI v1 that Coracle uses, from api.proto of k8s.io/cri-api.
#pragma once

#include <cstdint>

namespace coracle::node::cri {

enum SandboxState : uint8_t { kSandboxReady, kSandboxNotReady };
enum ContainerState : uint8_t { kContainerCreated, kContainerRunning, kContainerExited };

// --- Shapes that several messages have

// A request or response whose first field is the ID of a sandbox or a container.
struct IdMessage {
  enum : uint8_t { kId = 1 };
};
struct InspectRequest {
  enum : uint8_t { kId = 1, kVerbose = 2 };
};
// The response to Status, PodSandboxStatus and ContainerStatus. Only the first has features.
struct StatusResponse {
  enum : uint8_t { kStatus = 1, kInfo = 2, kFeatures = 4 };
};
struct ListRequest {
  enum : uint8_t { kFilter = 1 };
};
struct ListResponse {
  enum : uint8_t { kItems = 1 };
};
// Int64Value and ContainerStateValue.
struct Wrapper {
  enum : uint8_t { kValue = 1 };
};

// --- The runtime

struct VersionResponse {
  enum : uint8_t { kRuntimeName = 2, kRuntimeVersion = 3 };
};
struct StatusRequest {
  enum : uint8_t { kVerbose = 1 };
};
struct RuntimeStatus {
  enum : uint8_t { kConditions = 1 };
};
struct RuntimeCondition {
  enum : uint8_t { kType = 1, kStatus = 2, kReason = 3, kMessage = 4 };
};
struct RuntimeFeatures {
  enum : uint8_t { kSupplementalGroupsPolicy = 1 };
};

// --- Sandboxes

struct RunPodSandboxRequest {
  enum : uint8_t { kConfig = 1, kRuntimeHandler = 2 };
};
struct PodSandboxConfig {
  enum : uint8_t {
    kMetadata = 1,
    kHostname = 2,
    kLogDirectory = 3,
    kLabels = 6,
    kAnnotations = 7,
    kLinux = 8
  };
};
struct PodSandboxMetadata {
  enum : uint8_t { kName = 1, kUid = 2, kNamespace = 3 };
};
struct LinuxPodSandboxConfig {
  enum : uint8_t { kCgroupParent = 1, kSecurityContext = 2, kSysctls = 3 };
};
struct SandboxSecurityContext {
  enum : uint8_t { kNamespaceOptions = 1, kSelinuxOptions = 2, kPrivileged = 6, kSeccomp = 9 };
};
struct NamespaceOption {
  enum : uint8_t { kNetwork = 1, kPid = 2, kIpc = 3, kTargetId = 4 };
};
struct SelinuxOption {
  enum : uint8_t { kUser = 1, kRole = 2, kType = 3, kLevel = 4 };
};
struct PodSandboxFilter {
  enum : uint8_t { kLabelSelector = 3 };
};
struct PodSandbox {
  enum : uint8_t { kId = 1, kState = 3, kLabels = 5 };
};
struct PodSandboxStatus {
  enum : uint8_t { kState = 3, kNetwork = 5, kLabels = 7 };
};
struct PodSandboxNetworkStatus {
  enum : uint8_t { kIp = 1, kAdditionalIps = 2 };
};
struct PodIp {
  enum : uint8_t { kIp = 1 };
};

// --- Containers

struct CreateContainerRequest {
  enum : uint8_t { kPodSandboxId = 1, kConfig = 2, kSandboxConfig = 3 };
};
struct ContainerConfig {
  enum : uint8_t {
    kMetadata = 1,
    kImage = 2,
    kCommand = 3,
    kArgs = 4,
    kWorkingDir = 5,
    kEnvs = 6,
    kMounts = 7,
    kDevices = 8,
    kLabels = 9,
    kAnnotations = 10,
    kLogPath = 11,
    kStdin = 12,
    kStdinOnce = 13,
    kTty = 14,
    kLinux = 15,
    kCdiDevices = 17
  };
};
struct CdiDevice {
  enum : uint8_t { kName = 1 };
};
struct ContainerMetadata {
  enum : uint8_t { kName = 1, kAttempt = 2 };
};
struct Mount {
  enum : uint8_t {
    kContainerPath = 1,
    kHostPath = 2,
    kReadonly = 3,
    kSelinuxRelabel = 4,
    kPropagation = 5
  };
};
struct Device {
  enum : uint8_t { kContainerPath = 1, kHostPath = 2, kPermissions = 3 };
};
struct LinuxContainerConfig {
  enum : uint8_t { kResources = 1, kSecurityContext = 2 };
};
struct ContainerResources {
  enum : uint8_t {
    kCpuPeriod = 1,
    kCpuQuota = 2,
    kCpuShares = 3,
    kMemoryLimitInBytes = 4,
    kOomScoreAdj = 5,
    kUnified = 9,
    kMemorySwapLimitInBytes = 10
  };
};
struct ContainerSecurityContext {
  enum : uint8_t {
    kCapabilities = 1,
    kPrivileged = 2,
    kNamespaceOptions = 3,
    kSelinuxOptions = 4,
    kRunAsUser = 5,
    kRunAsUsername = 6,
    kReadonlyRootfs = 7,
    kSupplementalGroups = 8,
    kNoNewPrivs = 11,
    kRunAsGroup = 12,
    kMaskedPaths = 13,
    kReadonlyPaths = 14,
    kSeccomp = 15,
    kApparmor = 16,
    kSupplementalGroupsPolicy = 17
  };
};
struct Capability {
  enum : uint8_t { kAddCapabilities = 1, kDropCapabilities = 2 };
};
struct SecurityProfile {
  enum : uint8_t { kProfileType = 1, kLocalhostRef = 2 };
};
struct StopContainerRequest {
  enum : uint8_t { kContainerId = 1, kTimeout = 2 };
};
struct ContainerFilter {
  enum : uint8_t { kState = 2, kPodSandboxId = 3, kLabelSelector = 4 };
};
struct Container {
  enum : uint8_t { kId = 1, kLabels = 8 };
};
struct ContainerStatus {
  enum : uint8_t {
    kState = 3,
    kStartedAt = 5,
    kFinishedAt = 6,
    kExitCode = 7,
    kReason = 10,
    kMessage = 11,
    kLogPath = 15
  };
};

// --- Commands

struct ExecRequest {
  enum : uint8_t { kContainerId = 1, kCmd = 2, kTty = 3, kStdin = 4, kStdout = 5, kStderr = 6 };
};
struct AttachRequest {
  enum : uint8_t { kStdin = 2, kTty = 3, kStdout = 4, kStderr = 5 };
};
// The response to Exec and Attach.
struct StreamingResponse {
  enum : uint8_t { kUrl = 1 };
};
struct ExecSyncRequest {
  enum : uint8_t { kTimeout = 3 };
};
struct ExecSyncResponse {
  enum : uint8_t { kStdout = 1, kStderr = 2, kExitCode = 3 };
};

// --- Images

struct ImageSpec {
  enum : uint8_t { kImage = 1, kUserSpecifiedImage = 18 };
};
struct Image {
  enum : uint8_t {
    kId = 1,
    kRepoTags = 2,
    kRepoDigests = 3,
    kSize = 4,
    kUid = 5,
    kUsername = 6,
    kPinned = 8
  };
};
// The request for PullImage, and without credentials that for RemoveImage.
struct ImageRequest {
  enum : uint8_t { kImage = 1, kAuth = 2 };
};
struct AuthConfig {
  enum : uint8_t { kUsername = 1, kPassword = 2, kIdentityToken = 5, kRegistryToken = 6 };
};
struct PullImageResponse {
  enum : uint8_t { kImageRef = 1 };
};
struct ImageFsInfoResponse {
  enum : uint8_t { kImageFilesystems = 1 };
};
struct FilesystemUsage {
  enum : uint8_t { kFsId = 2 };
};
struct FilesystemIdentifier {
  enum : uint8_t { kMountpoint = 1 };
};

}  // namespace coracle::node::cri
