// SPDX-License-Identifier: GPL-2.0-or-later
#include "api/network/pod_encryption.h"

#include "api/credential_records.h"
#include "api/pod/shared_images.h"
#include "api/skim.h"
#include "base/bytes.h"

namespace coracle::api {
namespace {

constexpr std::string_view kRoleValues[] = {"", "wireguard", "wireguard-relay", "revoked"};
constexpr size_t kWireGuardRecordBytesMax = 256;

Result<bool> cluster_encrypts(const State& state) {
  const std::string name = settings_record_name();
  const ObjectRef settings = state.get(kConfigMap, kRecordNamespace, name);
  if (!settings && !state.lacks(kConfigMap, kRecordNamespace, name))
    return fail(Code::kUnavailable, "cannot read the cluster's settings");
  json::Tree tree;
  return parse_record(settings, tree)["values"][kPodEncryptionSetting].first().string() ==
         "wireguard";
}

std::string encryption_summary(const ObjectRef& node) {
  if (!node) return {};
  WireGuardRecord record = wireguard_record(*node).value_or(WireGuardRecord());
  record.instance = 0;
  return join({skim(node->text(), {"metadata", "annotations", kEncryptionAnnotation}),
               record.port != 0 ? record.text() : ""});
}

}  // namespace

// A value of a later release must not mean clear text.
EncryptionRole encryption_role(json::Node node) {
  const std::string_view value = node["metadata"]["annotations"][kEncryptionAnnotation].string();
  for (size_t i = 0; i < std::size(kRoleValues); ++i) {
    if (value == kRoleValues[i]) return static_cast<EncryptionRole>(i);
  }
  return EncryptionRole::kPeer;
}

std::string_view annotation_value(EncryptionRole role) {
  return kRoleValues[static_cast<size_t>(role)];
}

void request_encryption(json::Node node) {
  node.object("metadata")
      .object("annotations")
      .set(kEncryptionAnnotation, annotation_value(EncryptionRole::kPeer));
}

Result<EncryptionRole> wanted_encryption_role(const State& state, json::Node node) {
  const json::Node labels = node["metadata"]["labels"];
  const bool by_setting = TRY(cluster_encrypts(state));
  const bool encrypts =
      labels[kEncryptionLabel] ? labels[kEncryptionLabel].string() != "none" : by_setting;
  if (!encrypts && !by_setting) return EncryptionRole::kNone;
  if (TRY(find_node_record(state, node["metadata"]["name"].string())).is_revoked())
    return EncryptionRole::kRevoked;
  if (!encrypts) return EncryptionRole::kNone;
  const bool is_server = static_cast<bool>(labels[kServerNodeLabel]);
  const bool relays = labels[kRelayLabel] ? labels[kRelayLabel].string() == "true" : is_server;
  return relays ? EncryptionRole::kRelay : EncryptionRole::kPeer;
}

bool is_encrypting(const Object& node) {
  const std::string_view role =
      skim(node.text(), {"metadata", "annotations", kEncryptionAnnotation});
  return role == annotation_value(EncryptionRole::kPeer) ||
         role == annotation_value(EncryptionRole::kRelay);
}

std::string WireGuardRecord::text() const {
  return join({base64({public_key.data(), public_key.size()}), " ", std::to_string(port), " ",
               std::to_string(instance), is_metered ? " metered" : "",
               carries_replicas ? " replicas" : ""});
}

std::optional<WireGuardRecord> parse_wireguard_record(std::string_view text) {
  if (text.size() > kWireGuardRecordBytesMax) return {};
  const std::vector<std::string_view> words = split(text, ' ');
  if (words.size() < 3) return {};
  const std::string key = from_base64(words[0]).value_or("");
  const uint64_t port = parse_unsigned(words[1]).value_or(0);
  const uint64_t instance = parse_unsigned(words[2]).value_or(UINT64_MAX);
  WireGuardRecord record{{},
                         static_cast<uint16_t>(port),
                         static_cast<uint32_t>(instance),
                         has_word(text, ' ', "metered"),
                         has_word(text, ' ', "replicas")};
  if (key.size() != record.public_key.size() || port == 0 || port > UINT16_MAX ||
      instance > UINT32_MAX)
    return {};
  key.copy(record.public_key.data(), key.size());
  return record;
}

std::optional<WireGuardRecord> wireguard_record(const Object& node) {
  return parse_wireguard_record(
      skim(node.text(), {"metadata", "annotations", kWireGuardAnnotation}));
}

bool changes_encryption(const Change& change) {
  const ObjectRef after = change.type == ChangeType::kDeleted ? ObjectRef() : change.after;
  return encryption_summary(change.before) != encryption_summary(after);
}

bool changes_wireguard_port(const Change& change) {
  const auto port_of = [](const ObjectRef& node) {
    return node && is_encrypting(*node) ? wireguard_record(*node).value_or(WireGuardRecord()).port
                                        : 0;
  };
  return port_of(change.before) !=
         (change.type == ChangeType::kDeleted ? 0 : port_of(change.after));
}

}  // namespace coracle::api
