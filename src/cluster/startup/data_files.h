// SPDX-License-Identifier: GPL-2.0-or-later
// The entries of the data directory that Coracle makes, by what they hold (docs/formats.md). Each
// list is separated by spaces, and a name stands for those with a suffix too, as in "audit.log.1".
#pragma once

#include <string_view>

namespace coracle::cluster {

inline constexpr std::string_view kServerFiles =
    "pki admin.kubeconfig store rollback restoring node-cache checked-keys audit.log "
    "revocations.json revocations.former.json member.json cluster.json networks.json "
    "networks.copy.json found-cluster.json separate-cluster last-recovery cluster-reset-done "
    "backup-mount kubeconfig-path";
inline constexpr std::string_view kFormerServerFiles = "former-server";
// One of those that is of the cluster which the device has joined as an agent.
inline constexpr std::string_view kObsoleteServerFiles = "former-server.erasing";
inline constexpr const char* kDiscardMarker = "/discard-pending";
inline constexpr std::string_view kNodeSecretFiles =
    "agent.json kubelet-pki joining.key memory policy-peers wireguard.json daemon.log "
    "cri-images.json";
inline constexpr std::string_view kNodeFiles =
    "pods logs running networks images import backup-cache update reserve disk-probe mount-points "
    "mounts.json devices.json slots.json node-address runtime-version time node.json "
    "discard-pending";
inline constexpr std::string_view kClaimFiles = "storage replicas kept claims format.json";

}  // namespace coracle::cluster
