// SPDX-License-Identifier: GPL-2.0-or-later
#include "cluster/rotation_record.h"

#include <algorithm>

#include "api/credential_records.h"
#include "api/kind.h"
#include "base/bytes.h"
#include "pki/digest.h"

namespace coracle::cluster {

namespace {

constexpr std::string_view kPhases[] = {"none",    "distributing", "switching",
                                        "overlap", "finishing",    "complete"};

RotationPhase read_phase(json::Node name) {
  for (size_t at = 0; at < std::size(kPhases); ++at) {
    if (kPhases[at] == name.string()) return static_cast<RotationPhase>(at);
  }
  return RotationPhase::kNone;
}

}  // namespace

std::string_view phase_name(RotationPhase phase) {
  return kPhases[static_cast<size_t>(phase)];
}

bool RotationRecord::has_replaced(std::string_view pin) const {
  return (phase >= RotationPhase::kSwitching && pin == old_pin) ||
         std::ranges::count(former_pins, pin) > 0;
}

std::vector<std::string> RotationRecord::behind(const std::vector<store::Member>& members,
                                                RotationPhase wanted) const {
  std::vector<std::string> names;
  for (const store::Member& member : members) {
    const auto found = servers.find(member.id);
    if (found == servers.end() || found->second.reached < wanted) names.push_back(member.name);
  }
  return names;
}

std::string RotationRecord::wanted_pins() const {
  if (phase == RotationPhase::kOverlap) return join({new_pin, ",", old_pin});
  return phase == RotationPhase::kComplete ? new_pin : "";
}

std::string RotationRecord::text() const {
  json::Tree tree;
  const json::Node to = tree.make_object();
  to.set("phase", phase_name(phase));
  to.set("oldCa", old_pin);
  to.set("newCa", new_pin);
  for (const std::string& pin : former_pins)
    to.array("formerCas").append(std::string_view(pin));
  to.set("secretsKeysDigest", secrets_keys_digest);
  for (const auto& [id, server] : servers) {
    const json::Node row = to.object("servers").object(std::to_string(id));
    row.set("reached", phase_name(server.reached));
    if (!server.public_key.empty()) row.set("publicKey", server.public_key);
    if (!server.envelope.empty()) row.set("envelope", server.envelope);
  }
  return json::write(to);
}

std::string newest_key_digest(std::string_view secrets_keys) {
  return hex(pki::sha256(join({"rotation ", secrets_keys.substr(0, secrets_keys.find('\n'))})));
}

RotationRecord read_rotation_record(json::Node record) {
  RotationRecord rotation;
  rotation.phase = read_phase(record["phase"]);
  rotation.old_pin = record["oldCa"].string();
  rotation.new_pin = record["newCa"].string();
  for (const json::Node pin : record["formerCas"])
    rotation.former_pins.emplace_back(pin.string());
  rotation.secrets_keys_digest = record["secretsKeysDigest"].string();
  for (const json::Node row : record["servers"]) {
    const auto id = static_cast<raft::NodeId>(parse_unsigned(row.key()).value_or(0));
    rotation.servers[id] = {read_phase(row["reached"]), std::string(row["publicKey"].string()),
                            std::string(row["envelope"].string())};
  }
  return rotation;
}

RotationRecord find_rotation_record(const api::State& state) {
  json::Tree tree;
  return read_rotation_record(
      api::parse_record(state.get(api::kConfigMap, api::kRecordNamespace, kRotationRecord), tree));
}

api::Call annotate_node(std::string_view name, std::string_view key, std::string_view value) {
  json::Tree tree;
  tree.make_object().object("metadata").object("annotations").set(key, value);
  api::Call call;
  call.verb = api::CallVerb::kMergePatch;
  call.key = {&api::kNode, {}, std::string(name)};
  call.body = json::write(tree.root());
  return call;
}

std::string node_annotation(const api::Object& node, std::string_view key) {
  if (node.text().find(key) == std::string_view::npos) return {};
  json::Tree tree;
  return std::string(node.parse(tree)["metadata"]["annotations"][key].string());
}

}  // namespace coracle::cluster
