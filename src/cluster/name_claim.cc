// SPDX-License-Identifier: GPL-2.0-or-later
#include "cluster/name_claim.h"

#include <algorithm>

#include "api/credential_records.h"
#include "base/bytes.h"
#include "base/error_reason.h"
#include "base/ip.h"
#include "cluster/node_identity.h"

namespace coracle::cluster {

namespace {

constexpr std::string_view kOutOfServiceTaint = "node.kubernetes.io/out-of-service";

// What the cluster knows of the device that has a name. Each text may be empty.
struct NameHolder {
  std::string hardware;
  std::string claimed_by;  // the hardware that joined last
  std::string device;
  std::string address;
  bool is_member = false;
  bool is_released = true;
};

Result<NameHolder> find_holder(const api::State& state,
                               const std::vector<store::Member>& members,
                               std::string_view name) {
  const api::NodeRecord record = TRY(api::find_node_record(state, name));
  const api::ObjectRef node = state.get(api::kNode, {}, name);
  const auto member = std::ranges::find(members, name, &store::Member::name);
  json::Tree tree;
  const json::Node root = node ? node->parse(tree) : json::Node();
  NameHolder holder;
  // The node updates the annotation, so that follows a card into another board.
  holder.hardware =
      root["metadata"]["annotations"][api::kHardwareAnnotation].string(record.hardware);
  holder.claimed_by = record.hardware;
  holder.device = record.device;
  holder.address = internal_ip(root);
  holder.is_member = member != members.end();
  if (holder.is_member && holder.address.empty()) holder.address = host_of(member->api_address);
  const bool is_removed_server =
      node && is_known_server(state, members, name) && !is_node_of_member(*node, members);
  holder.is_released = !holder.is_member && (!node || record.is_revoked() || is_removed_server);
  for (const json::Node taint : root["spec"]["taints"])
    holder.is_released = holder.is_released || taint["key"].string() == kOutOfServiceTaint;
  return holder;
}

enum class HeldBy : uint8_t { kNobody, kClaimant, kProbablyOther, kOther };

HeldBy compare(const NameHolder& holder, const NameClaim& claim) {
  if (!holder.hardware.empty() && !claim.hardware.empty())
    return holder.hardware == claim.hardware ? HeldBy::kClaimant : HeldBy::kOther;
  if (holder.address.empty() && holder.device.empty()) return HeldBy::kNobody;
  const bool is_retry = !claim.device.empty() && holder.device == claim.device;
  return is_retry || holder.address == claim.address ? HeldBy::kClaimant : HeldBy::kProbablyOther;
}

}  // namespace

Result<> check_name_claim(const api::State& state,
                          const std::vector<store::Member>& members,
                          const NameClaim& claim) {
  const NameHolder holder = TRY(find_holder(state, members, claim.name));
  const HeldBy held_by = compare(holder, claim);
  if (held_by == HeldBy::kClaimant) return {};
  if (!claim.fallback_name.empty()) {
    // A reflashed device returns to its own Node, even if the host name has become free.
    if (held_by == HeldBy::kNobody && !state.get(api::kNode, {}, claim.fallback_name)) return {};
    return with_reason(
        fail(Code::kConflict, join({"other devices have the host name \"", claim.name, "\""})),
        kUseFallbackName);
  }
  // A replacement that was interrupted has written the record, but not yet the Node.
  const bool is_resumed = holder.device == claim.device && holder.claimed_by == claim.hardware;
  if (held_by != HeldBy::kOther || holder.is_released || is_resumed) return {};
  return fail(Code::kConflict,
              join({"node \"", claim.name,
                    "\" belongs to other hardware; choose another name with --node-name, or, to "
                    "replace that device, first run `",
                    holder.is_member ? "coracle member remove " : "kubectl delete node ",
                    claim.name, "`"}));
}

}  // namespace coracle::cluster
