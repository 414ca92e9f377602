// SPDX-License-Identifier: GPL-2.0-or-later
// The API objects that a Pod or a PersistentVolume refers to (upstream pkg/api/v1/pod and
// pkg/api/v1/persistentvolume). The returned names point into the tree of the argument.
#pragma once

#include <string_view>
#include <vector>

#include "json/tree.h"

namespace coracle::apiserver {

inline constexpr std::string_view kMirrorAnnotation = "kubernetes.io/config.mirror";

bool is_mirror_pod(json::Node pod);
std::vector<std::string_view> secrets_of(json::Node pod);
std::vector<std::string_view> config_maps_of(json::Node pod);
// The audiences of projected ServiceAccount tokens; "" is the API server's own.
std::vector<std::string_view> token_audiences_of(json::Node pod);
// The resource of any API object that the Pod refers to, for a message; empty if there is none.
std::string_view referenced_resource(json::Node pod);

// Whether a node needs this Secret to mount the volume. A CSI controller's Secrets do not count.
bool volume_mounts_with_secret(json::Node volume, std::string_view ns, std::string_view name);

}  // namespace coracle::apiserver
