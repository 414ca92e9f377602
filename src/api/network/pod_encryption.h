// SPDX-License-Identifier: GPL-2.0-or-later
// What a Node says about the encryption of its Pods' traffic. The servers decide whether a node
// encrypts, so no node can make its peers send clear text. The node publishes its own key.
#pragma once

#include <array>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "api/client.h"
#include "json/tree.h"

namespace coracle::api {

inline constexpr const char* kPodEncryptionSetting = "pod-encryption";  // "none" or "wireguard"

// Administrators set these. The labels override the setting, and the choice of servers as relays.
inline constexpr std::string_view kEncryptionLabel =
    "node-restriction.kubernetes.io/pod-encryption";
inline constexpr std::string_view kRelayLabel = "node-restriction.kubernetes.io/wireguard-relay";
inline constexpr std::string_view kRotateKeyAnnotation = "coracle.io/rotate-wireguard-key";

// Only the servers write it.
inline constexpr std::string_view kEncryptionAnnotation = "coracle.io/pod-encryption";
enum class EncryptionRole : uint8_t { kNone, kPeer, kRelay, kRevoked };

EncryptionRole encryption_role(json::Node node);
bool is_encrypting(const Object& node);                  // as a peer or a relay
std::string_view annotation_value(EncryptionRole role);  // empty for kNone
// For the body of a Node that is created again. It has lost its labels, and must go on encrypting.
void request_encryption(json::Node node);
// From the setting, the Node's labels and its credential record. It fails if one cannot be read.
Result<EncryptionRole> wanted_encryption_role(const State& state, json::Node node);

// Only the node writes it, and the servers remove it when the node is revoked.
inline constexpr std::string_view kWireGuardAnnotation = "coracle.io/wireguard";

struct WireGuardRecord {
  std::array<char, 32> public_key = {};
  uint16_t port = 0;
  uint32_t instance = 0;  // changes when the node has lost its sessions, as at a reboot
  bool is_metered = false;
  bool carries_replicas = false;  // Release 0.2.0 replicates claims only outside the tunnel.

  std::string text() const;  // "KEY PORT INSTANCE[ metered][ replicas]"
  friend bool operator==(const WireGuardRecord&, const WireGuardRecord&) = default;
};

// Further words are ignored, so that a later release can add some.
std::optional<WireGuardRecord> parse_wireguard_record(std::string_view text);
std::optional<WireGuardRecord> wireguard_record(const Object& node);
// Whether a modified Node has another role, key or port, which its peers need after a reboot.
bool changes_encryption(const Change& change);

bool changes_wireguard_port(const Change& change);  // that a Node uses, if any

}  // namespace coracle::api
