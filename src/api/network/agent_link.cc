// SPDX-License-Identifier: GPL-2.0-or-later
#include "api/network/agent_link.h"

#include <algorithm>

#include "api/network/pod_encryption.h"
#include "api/object.h"
#include "api/pod/failover.h"
#include "api/pod/shared_images.h"
#include "base/bytes.h"
#include "pki/digest.h"

namespace coracle::api {
namespace {

constexpr Duration kNodeGrace = seconds(40);  // --node-monitor-grace-period
constexpr uint64_t kHeartbeatSecondsMax = 600;
constexpr std::string_view kSeenAddress = "coracle.io/instance-address";

}  // namespace

std::string heartbeat_patch(std::string_view node) {
  json::Tree tree;
  const json::Node patch = tree.make_object();
  patch.object("spec").set("holderIdentity", node);
  return json::write(patch);
}

Duration heartbeat_grace(json::Node node) {
  if (node["metadata"]["annotations"][kFastHeartbeatAnnotation].string() ==
      node["status"]["nodeInfo"]["bootID"].string("-"))
    return kFastHeartbeatGrace;
  const uint64_t interval =
      parse_unsigned(node["metadata"]["annotations"][kHeartbeatAnnotation].string()).value_or(0);
  return std::max(kNodeGrace,
                  seconds(static_cast<int64_t>(std::min(interval, kHeartbeatSecondsMax) * 5 / 2)));
}

uint64_t object_digest(std::string_view normal_text, uint64_t version) {
  std::string prefix;
  put_u64(prefix, version);
  pki::Sha256 hash;
  hash.add(prefix);
  hash.add(normal_text);
  return get_u64(hash.finish().data());
}

std::string node_view(std::string_view text) {
  json::Tree whole;
  const Result<json::Node> parsed = whole.parse(text);
  const json::Node from = parsed ? *parsed : json::Node();
  json::Tree tree;
  const json::Node view = tree.make_object();
  const json::Node metadata = view.object("metadata");
  metadata.set("name", from["metadata"]["name"]);
  metadata.set("uid", from["metadata"]["uid"]);
  if (is_behind_nat(from))
    metadata.object("annotations").set(kSeenAddress, from["metadata"]["annotations"][kSeenAddress]);
  for (const std::string_view key :
       {kEncryptionAnnotation, kWireGuardAnnotation, kSharedImagesAnnotation}) {
    if (const json::Node value = from["metadata"]["annotations"][key])
      metadata.object("annotations").set(key, value);
  }
  if (const json::Node label = from["metadata"]["labels"][kServerNodeLabel])
    metadata.object("labels").set(kServerNodeLabel, label);
  view.object("spec").set("podCIDR", from["spec"]["podCIDR"]);
  const json::Node parts = from["spec"]["podCIDRs"];
  if (parts.size() > 1) view.object("spec").set("podCIDRs", parts);
  view.object("status").set("addresses", from["status"]["addresses"]);
  return normal_text(kNode, view);
}

std::string slice_view(std::string_view text) {
  constexpr size_t kUidBytes = 8;  // It only has to tell the Pods of one node apart.
  json::Tree tree;
  const Result<json::Node> slice = tree.parse(text);
  if (!slice) return std::string(text);
  for (const std::string_view member : {"managedFields", "ownerReferences", "generateName"})
    (*slice)["metadata"].remove(member);
  for (const json::Node endpoint : (*slice)["endpoints"]) {
    const json::Node conditions = endpoint["conditions"];
    if (!conditions["terminating"].boolean()) {  // Otherwise `serving` matters.
      const bool is_ready = conditions["ready"].boolean(true);
      endpoint.remove("conditions");
      if (!is_ready) endpoint.object("conditions").set("ready", false);
    }
    if (const std::string uid(endpoint["targetRef"]["uid"].string()); !uid.empty()) {
      endpoint.remove("targetRef");
      endpoint.object("targetRef")
          .set("uid", std::string_view(uid).substr(uid.size() - std::min(uid.size(), kUidBytes)));
    }
  }
  return normal_text(kEndpointSlice, *slice);
}

std::string_view seen_address(json::Node node) {
  return node["metadata"]["annotations"][kSeenAddress].string();
}

bool is_behind_nat(json::Node node) {
  const std::string_view seen = seen_address(node);
  for (const json::Node each : node["status"]["addresses"]) {
    if (each["address"].string() == seen && each["type"].string() != "ExternalIP") return false;
  }
  return !seen.empty();
}

}  // namespace coracle::api
