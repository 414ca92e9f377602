// SPDX-License-Identifier: GPL-2.0-or-later
// The volumes of one pod (those of claims: claims.h): directories and files made before its
// sandbox, kept up to date while it runs, and where a container's volumeMounts come from. emptyDir
// lies in the data directory; what comes from the API (ConfigMap, Secret, downward API, tokens) in
// the run directory, which is in memory on a device.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "api/client.h"
#include "base/result.h"
#include "json/tree.h"
#include "node/api/downward.h"
#include "node/api/source_objects.h"
#include "node/api/variables.h"
#include "port/disk.h"
#include "port/sandbox.h"
#include "storage/api/kubelet_directory.h"

namespace coracle::node {

// A service account token that a projected volume asks for.
struct TokenWanted {
  std::string audience;
  int64_t expiration_seconds = 3607;
  friend bool operator==(const TokenWanted&, const TokenWanted&) = default;
};

struct TokenText {
  TokenWanted wanted;
  std::string text;
  Wall expires = {};
};

// Where a driver has mounted a volume for a Pod.
struct MountedVolume {
  std::string name;  // of the PersistentVolume, or of an inline volume
  std::string path;
  bool needs_fs_group = false;
};

struct VolumeContext {
  json::Node pod;
  const api::State& state;
  port::Disk& disk;
  std::string data_directory;  // of this pod
  std::string run_directory;   // of this pod
  const Place& place;
  const std::vector<TokenText>& tokens;
  Wall now;
  const std::string& node_directory;  // the data directory
  int64_t sandbox_pid = 0;            // once there is one: it sees volumes in memory
  std::span<const MountedVolume> mounted = {};
  std::string_view kubelet_directory = kKubeletDirectory;
};

json::Node find_volume(json::Node pod, std::string_view name);
bool is_memory(json::Node volume);
bool is_external(json::Node volume);  // It may be on another file system, which may hang.
std::string volume_path(const std::string& base, json::Node volume);  // below a Pod's directory
// `mode` may add the sticky bit, which upstream's volumes in memory have from tmpfs.
Result<> make_open_directory(const VolumeContext& context,
                             const std::string& path,
                             uint32_t mode = 0777);
Result<> explain_set_up(std::string_view volume, Result<> outcome);  // in upstream's words

std::vector<TokenWanted> tokens_wanted(json::Node pod);
// Whether a change of this object can change a volume or make a waiting pod startable.
bool refers_to(json::Node pod, const api::Kind& kind, std::string_view name);

// Before a pod starts. The error is the message of FailedMount.
Result<> prepare_volumes(const VolumeContext& context);
// While it runs: files made from API objects follow them.
Result<> update_volumes(const VolumeContext& context);
// tmpfs mounts of the sandbox: emptyDir with medium Memory, and the one of pod_file_source(). Their
// targets exist after prepare_volumes.
std::vector<port::SandboxMount> memory_volumes(const VolumeContext& context);

// What a container mounts as /etc/hosts, /etc/hostname or /etc/resolv.conf. Containers can write to
// these, so they get a copy on a small tmpfs of the sandbox, whose pages count as their own memory.
Result<std::string> pod_file_source(const VolumeContext& context, std::string_view name);

// Where the daemon reaches the content of an emptyDir, once there is a sandbox.
std::string empty_dir_path(const VolumeContext& context, std::string_view name);

struct BindMount {
  std::string source;
  std::string target;
  bool read_only = false;
  std::string propagation = "rprivate";
  // Not empty: what lies there beneath `source` is meant, found without leaving it (subPath).
  std::string sub_path = {};
  bool is_file = false;  // and what it is
  // Not empty: the image of this name is mounted, and `source` is found when it is.
  std::string image = {};
  bool recursive_read_only = false;
  bool is_remote = false;  // only the sandbox may look into it
  bool is_mapped = false;  // its owners are already those of the Pod's user namespace
  // Some of nosuid, nodev and noexec, comma-separated. crun clears those that a bind does not name.
  std::string restrictions = {};
  std::string cdi_type =
      {};  // If set, the mount has this type, and `restrictions` are all its options.
};
// A container's volumeMounts. The error is the message of CreateContainerConfigError.
Result<std::vector<BindMount>> container_volumes(const VolumeContext& context,
                                                 json::Node container,
                                                 const Variables& variables);

}  // namespace coracle::node
