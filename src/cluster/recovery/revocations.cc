// SPDX-License-Identifier: GPL-2.0-or-later
#include "cluster/recovery/revocations.h"

#include <algorithm>

#include "api/kind.h"
#include "base/bytes.h"
#include "cluster/tokens/bootstrap_token.h"
#include "json/checksum.h"

namespace coracle::cluster {

namespace {

constexpr int64_t kRevocationsFormat = 1;

bool is_record_of(std::string_view type, const api::Object& object) {
  return api::is_record(object.kind(), object.ns(), object.name()) &&
         object.name().substr(api::kRecordPrefix.size()).starts_with(type);
}

bool is_join_token(const api::Object& object) {
  return &object.kind() == &api::kSecret && object.ns() == kTokenNamespace &&
         object.name().starts_with(token_secret_name(""));
}

api::UserRecord user_in(const api::ObjectRef& config_map) {
  json::Tree tree;
  return api::read_user_record(api::parse_record(config_map, tree));
}

api::NodeRecord node_in(const api::ObjectRef& config_map) {
  json::Tree tree;
  return api::read_node_record(api::parse_record(config_map, tree));
}

bool is_rotation_record(const api::Object& object) {
  return api::is_record(object.kind(), object.ns(), object.name()) &&
         object.name() == kRotationRecord;
}

RotationPhase rotation_phase_in(const api::ObjectRef& config_map) {
  json::Tree tree;
  return read_rotation_record(api::parse_record(config_map, tree)).phase;
}

bool has_revoked(const api::UserRecord& user, std::string_view serial) {
  return std::ranges::any_of(user.certificates, [serial](const auto& each) {
    return each.serial == serial && each.revoked;
  });
}

bool revokes_more(const api::UserRecord& after, const api::UserRecord& before) {
  return (after.unlisted_revoked && !before.unlisted_revoked) ||
         std::ranges::any_of(after.certificates, [&before](const auto& each) {
           return each.revoked && !has_revoked(before, each.serial);
         });
}

// Collects the objects of kube-system whose names begin with one prefix, one list after the other.
class RevocationCollector final : api::Visitor {
 public:
  RevocationCollector(const api::State& state, Revocations& found) : state_(state), found_(found) {}

  Result<> collect(const api::Kind& kind, std::string_view prefix) {
    first_ = api::storage_key(kind, api::kRecordNamespace, prefix);
    state_.list_after(kind, first_, *this);
    if (is_complete_) return {};
    return fail(Code::kCorrupt, "cannot list the revocations: a stored object is damaged");
  }

 private:
  bool visit(const api::ObjectRef& object) override {
    if (!object->key().starts_with(first_)) return false;
    if (is_join_token(*object)) {
      found_.join_tokens.emplace_back(object->uid());
    } else if (is_rotation_record(*object)) {
      found_.rotation = find_rotation_record(state_);
      found_.rotation.servers.clear();
    } else if (is_record_of("user-", *object)) {
      if (api::UserRecord user = user_in(object); revokes_more(user, {}))
        found_.users.push_back(std::move(user));
    } else if (api::NodeRecord node = node_in(object); node.revocations > 0) {
      found_.nodes.push_back(std::move(node));
    }
    return true;
  }
  void on_unreadable(std::string_view) override { is_complete_ = false; }

  const api::State& state_;
  Revocations& found_;
  std::string first_;
  bool is_complete_ = true;
};

}  // namespace

// Each record is a string, as in its ConfigMap.
std::string Revocations::text() const {
  json::Tree tree;
  const json::Node root = tree.make_object();
  root.set("format", kRevocationsFormat);
  root.set("cluster", cluster);
  root.set("version", std::to_string(version));
  for (const api::UserRecord& user : users)
    root.array("users").append(std::string_view(user.text()));
  for (const api::NodeRecord& node : nodes)
    root.array("nodes").append(std::string_view(node.text()));
  for (const std::string& uid : join_tokens)
    root.array("joinTokens").append(std::string_view(uid));
  if (rotation.phase != RotationPhase::kNone) root.set("caRotation", rotation.text());
  return json::write_checked(root);
}

Result<Revocations> read_revocations(const api::State& state) {
  const api::ObjectRef system = state.get(api::kNamespace, {}, api::kRecordNamespace);
  if (!system) return fail(Code::kUnavailable, "cannot read the namespace kube-system");
  Revocations found{std::string(system->uid()), state.version(), {}, {}, {}};
  RevocationCollector collector(state, found);
  TRY(collector.collect(api::kConfigMap, join({api::kRecordPrefix, "user-"})));
  TRY(collector.collect(api::kConfigMap, join({api::kRecordPrefix, "node-"})));
  TRY(collector.collect(api::kConfigMap, join({api::kRecordPrefix, "ca-"})));
  TRY(collector.collect(api::kSecret, token_secret_name("")));
  return found;
}

Result<std::string> current_revocations(const api::State& state) {
  return TRY(read_revocations(state)).text();
}

Result<Revocations> parse_revocations(std::string_view text) {
  json::Tree tree;
  const json::Node root = TRY(json::parse_checked(tree, text, {.required_with = "format"}));
  const std::optional<uint64_t> version = parse_unsigned(root["version"].string());
  if (root["format"].integer() != kRevocationsFormat || !version)
    return fail(Code::kCorrupt, "it is not a list of revocations in format 1");
  Revocations parsed{std::string(root["cluster"].string()), *version, {}, {}, {}};
  for (const json::Node user : root["users"]) {
    json::Tree record;
    parsed.users.push_back(api::read_user_record(TRY(record.parse(user.string()))));
  }
  for (const json::Node node : root["nodes"]) {
    json::Tree record;
    parsed.nodes.push_back(api::read_node_record(TRY(record.parse(node.string()))));
  }
  for (const json::Node uid : root["joinTokens"])
    parsed.join_tokens.emplace_back(uid.string());
  if (root["caRotation"]) {
    json::Tree record;
    parsed.rotation = read_rotation_record(TRY(record.parse(root["caRotation"].string())));
  }
  return parsed;
}

bool is_new_revocation(const api::Change& change, Wall now) {
  const bool is_deleted = change.type == api::ChangeType::kDeleted;
  if (is_join_token(*change.after)) {
    if (!is_deleted) return false;
    json::Tree tree;
    const BootstrapToken token = read_token_secret(change.after->parse(tree));
    return (!token.expires || *token.expires > now) && token.uses != 0;
  }
  if (is_deleted) return false;
  if (is_rotation_record(*change.after))
    return rotation_phase_in(change.after) == RotationPhase::kComplete &&
           rotation_phase_in(change.before) != RotationPhase::kComplete;
  if (is_record_of("user-", *change.after))
    return revokes_more(user_in(change.after), user_in(change.before));
  return is_record_of("node-", *change.after) &&
         node_in(change.after).revocations > node_in(change.before).revocations;
}

bool concerns_revocations(const api::Change& change) {
  if (is_join_token(*change.after)) return change.type != api::ChangeType::kModified;
  if (is_rotation_record(*change.after)) return true;
  if (is_record_of("user-", *change.after)) return revokes_more(user_in(change.after), {});
  return is_record_of("node-", *change.after) && node_in(change.after).revocations > 0;
}

}  // namespace coracle::cluster
