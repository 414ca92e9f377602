// SPDX-License-Identifier: GPL-2.0-or-later
#include "api/credential_records.h"

#include "api/kind.h"
#include "base/bytes.h"
#include "pki/digest.h"

namespace coracle::api {
namespace {

constexpr size_t kHashBytes = 16;

Result<json::Node> find(const State& state, const std::string& name, json::Tree& tree) {
  if (state.lacks(kConfigMap, kRecordNamespace, name)) return json::Node();
  const json::Node record = parse_record(state.get(kConfigMap, kRecordNamespace, name), tree);
  if (record) return record;
  return fail(Code::kCorrupt, join({"cannot read ConfigMap ", kRecordNamespace, "/", name}));
}

}  // namespace

bool is_record(const Kind& kind, std::string_view ns, std::string_view name) {
  return &kind == &kConfigMap && ns == kRecordNamespace && name.starts_with(kRecordPrefix);
}

std::string record_name(std::string_view type, std::string_view subject) {
  return join({kRecordPrefix, type, "-", hex(pki::sha256(subject).substr(0, kHashBytes))});
}

json::Node parse_record(const ObjectRef& config_map, json::Tree& tree) {
  if (!config_map) return {};
  json::Tree outer;
  const Result<json::Node> record =
      tree.parse(config_map->parse(outer)["data"][kRecordKey].string());
  return record ? *record : json::Node();
}

std::string NodeRecord::text() const {
  json::Tree tree;
  const json::Node to = tree.make_object();
  to.set("name", name);
  to.set("identity", identity);
  to.set("token", token);
  to.set("revocations", revocations);
  to.set("revokedAt", static_cast<int64_t>(revoked_at));
  return json::write(to);
}

NodeRecord read_node_record(json::Node record) {
  return {std::string(record["name"].string()), std::string(record["identity"].string()),
          std::string(record["token"].string()), record["revocations"].integer(),
          static_cast<uint64_t>(record["revokedAt"].integer())};
}

Result<NodeRecord> find_node_record(const State& state, std::string_view node) {
  json::Tree tree;
  NodeRecord record = read_node_record(TRY(find(state, record_name("node", node), tree)));
  record.name = node;
  return record;
}

bool UserRecord::accepts(std::string_view serial, Wall now) const {
  for (const Certificate& each : certificates) {
    if (each.serial == serial) return !each.revoked && now <= each.expires;
  }
  return !unlisted_revoked;
}

std::string UserRecord::text() const {
  json::Tree tree;
  const json::Node to = tree.make_object();
  to.set("name", name);
  to.set("unlistedRevoked", unlisted_revoked);
  for (const Certificate& each : certificates) {
    const json::Node row = to.array("certificates").append_object();
    row.set("serial", each.serial);
    for (const std::string& group : each.groups)
      row.array("groups").append(std::string_view(group));
    row.set("expires", rfc3339(each.expires));
    row.set("revoked", each.revoked);
  }
  return json::write(to);
}

UserRecord read_user_record(json::Node record) {
  UserRecord user;
  user.name = record["name"].string();
  user.unlisted_revoked = record["unlistedRevoked"].boolean();
  for (const json::Node row : record["certificates"]) {
    UserRecord::Certificate& certificate = user.certificates.emplace_back();
    certificate.serial = row["serial"].string();
    for (const json::Node group : row["groups"])
      certificate.groups.emplace_back(group.string());
    certificate.expires = parse_rfc3339(row["expires"].string()).value_or(Wall{});
    certificate.revoked = row["revoked"].boolean();
  }
  return user;
}

Result<UserRecord> find_user_record(const State& state, std::string_view user) {
  json::Tree tree;
  UserRecord record = read_user_record(TRY(find(state, record_name("user", user), tree)));
  record.name = user;
  return record;
}

std::vector<ObjectRef> list_by_prefix(const State& state,
                                      const Kind& kind,
                                      std::string_view ns,
                                      std::string_view prefix) {
  struct Collector final : Visitor {
    bool visit(const ObjectRef& object) override {
      if (!object->key().starts_with(first)) return false;
      found.push_back(object);
      return true;
    }
    std::string first;
    std::vector<ObjectRef> found;
  };
  Collector collector;
  collector.first = storage_key(kind, ns, prefix);
  state.list_after(kind, collector.first, collector);
  return std::move(collector.found);
}

}  // namespace coracle::api
