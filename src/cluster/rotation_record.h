// SPDX-License-Identifier: GPL-2.0-or-later
// The replicated state of a CA rotation. The phase advances when every member has reached it.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "api/client.h"
#include "json/tree.h"
#include "store/replication/membership.h"

namespace coracle::cluster {

enum class RotationPhase : uint8_t {
  kNone,
  kDistributing,  // every server gets the new keys and trusts both sets
  kSwitching,     // every server signs with the new keys
  kOverlap,       // nodes and tokens are renewed; lasts until the operator ends it
  kFinishing,     // every server drops the old keys; Secrets get a new encryption key
  kComplete,
};
std::string_view phase_name(RotationPhase phase);

inline constexpr std::string_view kRotationRecord = "coracle-auth-ca-rotation";
// On Nodes of agents: the pins of the CAs that it is to trust, and of those that it has installed.
inline constexpr std::string_view kWantedCaAnnotation = "coracle.io/wanted-ca";
inline constexpr std::string_view kInstalledCaAnnotation = "coracle.io/installed-ca";

struct RotationRecord {
  struct Server {
    RotationPhase reached = RotationPhase::kNone;
    std::string public_key;  // it asks for the new keys
    std::string envelope;    // the new keys, encrypted to that key
  };
  RotationPhase phase = RotationPhase::kNone;
  std::string old_pin;
  std::string new_pin;
  std::vector<std::string> former_pins;  // of the CAs that earlier rotations have replaced
  std::string secrets_keys_digest;       // at the end of the overlap
  std::map<raft::NodeId, Server> servers;

  bool is_active() const {
    return phase != RotationPhase::kNone && phase != RotationPhase::kComplete;
  }
  bool has_replaced(std::string_view pin) const;
  // The names of the members that have not reached `wanted`.
  std::vector<std::string> behind(const std::vector<store::Member>& members,
                                  RotationPhase wanted) const;
  // What agents are to trust; empty while not all servers would issue it.
  std::string wanted_pins() const;
  std::string text() const;
};

std::string newest_key_digest(std::string_view secrets_keys);
RotationRecord read_rotation_record(json::Node record);
RotationRecord find_rotation_record(const api::State& state);
std::string node_annotation(const api::Object& node, std::string_view key);
api::Call annotate_node(std::string_view name, std::string_view key, std::string_view value);

}  // namespace coracle::cluster
