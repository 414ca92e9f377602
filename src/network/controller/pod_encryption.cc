// SPDX-License-Identifier: GPL-2.0-or-later
// Keeps each Node's encryption role equal to the cluster's setting and the Node's labels, and
// withdraws the key of a revoked node.
#include "api/network/pod_encryption.h"

#include "api/credential_records.h"
#include "controllers/controller.h"
#include "controllers/owners.h"
#include "network/controller/rows.h"

namespace coracle::controllers {
namespace {

Result<api::Plan> plan_encryption_role(const Now& now, const api::Key& key) {
  api::Plan plan;
  const api::ObjectRef object = now.state.get(api::kNode, {}, key.name);
  if (!object) return plan;
  const Parsed node = parse(object);
  const api::EncryptionRole role = TRY(api::wanted_encryption_role(now.state, node.node));
  const json::Node annotations = node.node["metadata"].object("annotations");
  const bool keeps_key = role == api::EncryptionRole::kPeer || role == api::EncryptionRole::kRelay;
  if (role == api::encryption_role(node.node) &&
      (keeps_key || !annotations[api::kWireGuardAnnotation]))
    return plan;
  if (!keeps_key) annotations.remove(api::kWireGuardAnnotation);
  if (role == api::EncryptionRole::kNone)
    annotations.remove(api::kEncryptionAnnotation);
  else
    annotations.set(api::kEncryptionAnnotation, api::annotation_value(role));
  plan.calls.push_back(update_call(node));
  return plan;
}

void all_node_keys(const api::State& state, Keys& keys) {
  api::for_each(state, api::kNode, {}, [&](const api::ObjectRef& node) {
    keys.insert({&api::kNode, {}, std::string(node->name())});
  });
}

void wake_nodes_for_record(const News& change, const api::State& state, Keys& keys) {
  const api::Object& object = *change.after;
  if (!api::is_record(object.kind(), object.ns(), object.name())) return;
  if (object.name() == api::settings_record_name()) return all_node_keys(state, keys);
  json::Tree tree;
  const std::string name = api::read_node_record(api::parse_record(change.after, tree)).name;
  if (object.name() == api::record_name("node", name)) keys.insert({&api::kNode, {}, name});
}

constexpr Watch kEncryptionWatches[] = {{&api::kNode, wake_itself},
                                        {&api::kConfigMap, wake_nodes_for_record}};

}  // namespace

const Controller kPodEncryptionController{"pod-encryption-controller", kEncryptionWatches,
                                          plan_encryption_role, all_node_keys};

}  // namespace coracle::controllers
