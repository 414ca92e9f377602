// SPDX-License-Identifier: GPL-2.0-or-later
// The Pods that the files of a directory ask for (upstream pkg/kubelet/config).
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/result.h"
#include "json/tree.h"
#include "port/disk.h"

namespace coracle::node {

using PodName = std::pair<std::string, std::string>;  // namespace, name

inline constexpr std::string_view kMirrorAnnotation = "kubernetes.io/config.mirror";

struct StaticManifest {
  std::string file;  // relative to the directory
  std::string hash;  // of what the file says, without its comments and layout
  std::string pod;   // JSON with defaults, but without UID and status
};

using StaticManifests = std::map<PodName, StaticManifest>;

struct StaticSource {
  std::string directory;
  std::string node_name;
  // apiserver::referenced_resource(): a node may not create the mirror of such a Pod.
  std::string_view (*referenced_resource)(json::Node pod) = nullptr;
};

struct StaticScan {
  StaticManifests manifests;
  std::vector<std::string> problems;  // each names a file
};

// A file that cannot be used keeps the Pods that it has in `before`.
StaticScan scan_static_manifests(port::Disk& disk,
                                 const StaticSource& source,
                                 const StaticManifests& before);

// 32 hexadecimal digits, as the kubelet's. The UID of an API object has dashes.
bool is_static_uid(std::string_view uid);

}  // namespace coracle::node
