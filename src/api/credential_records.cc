// SPDX-License-Identifier: GPL-2.0-or-later
#include "api/credential_records.h"

#include "api/kind.h"
#include "base/bytes.h"
#include "base/error_reason.h"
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

// Devices that joined before there were records have only the annotation on their Node.
std::string expected_identity(const State& state, const NodeRecord& record) {
  if (record.revocations > 0 || record.identity == kServerIdentity) return record.identity;
  const ObjectRef node = state.get(kNode, {}, record.name);
  if (!node || node->text().find(kIdentityAnnotation) == std::string_view::npos)
    return record.identity;
  json::Tree tree;
  return std::string(
      node->parse(tree)["metadata"]["annotations"][kIdentityAnnotation].string(record.identity));
}

}  // namespace

std::string_view certified_node(std::string_view common_name) {
  return common_name.starts_with(kNodeUser) ? common_name.substr(kNodeUser.size())
                                            : std::string_view();
}

std::string_view identity_of(const std::vector<std::string>& organizations) {
  for (const std::string& each : organizations) {
    if (each.starts_with(kIdentityGroup))
      return std::string_view(each).substr(kIdentityGroup.size());
  }
  return {};
}

Result<> check_node_certificate(const State& state,
                                std::string_view common_name,
                                const std::vector<std::string>& organizations) {
  const std::string_view name = certified_node(common_name);
  if (name.empty()) return {};
  const NodeRecord record = TRY(find_node_record(state, name));
  const std::string_view identity = identity_of(organizations);
  if (!record.is_revoked()) {
    const std::string expected = expected_identity(state, record);
    if (expected.empty() || expected == identity) return {};
    if (expected == kServerIdentity && identity.empty() && record.revocations == 0) return {};
  }
  if (record.revocations > 0)
    return with_reason(
        fail(Code::kUnauthorized,
             join({"the certificate of node \"", name,
                   "\" was revoked; to rejoin, start with --join and a new --token"})),
        kNodeRevoked);
  return fail(Code::kUnauthorized, join({"another device has joined as \"", name,
                                         "\"; this one may join again under another name"}));
}

bool may_revoke_credentials(const Change& change) {
  const Object& object = *change.after;
  if (!is_record(object.kind(), object.ns(), object.name())) return false;
  for (const std::string_view type : {kAdminCertificatesRecord, kServerTokensRecord}) {
    if (object.name().starts_with(join({kRecordPrefix, type}))) return false;
  }
  json::Tree tree;
  const json::Node record = parse_record(change.after, tree);
  const bool is_first_join = change.type == ChangeType::kAdded &&
                             !record["identity"].string().empty() &&
                             record["revocations"].integer() == 0;
  return !is_first_join;
}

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
  to.set("refusedTokens", refused_tokens);
  if (!hardware.empty()) to.set("hardware", hardware);
  if (!device.empty()) to.set("device", device);
  return json::write(to);
}

NodeRecord read_node_record(json::Node record) {
  return {std::string(record["name"].string()),          std::string(record["identity"].string()),
          std::string(record["token"].string()),         record["revocations"].integer(),
          std::string(record["refusedTokens"].string()), std::string(record["hardware"].string()),
          std::string(record["device"].string())};
}

Result<NodeRecord> find_node_record(const State& state, std::string_view node) {
  json::Tree tree;
  NodeRecord record = read_node_record(TRY(find(state, record_name("node", node), tree)));
  record.name = node;
  return record;
}

bool UserRecord::accepts(std::string_view serial, Wall now) const {
  for (const Certificate& each : certificates) {
    if (each.serial == serial) return !each.revoked && !each.expired && now <= each.expires;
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
    row.set("issuer", each.issuer);
    row.set("expires", rfc3339(each.expires));
    row.set("revoked", each.revoked);
    if (each.issued != Wall{}) row.set("issued", rfc3339(each.issued));
    if (each.undated) row.set("undated", true);
    if (each.extended) row.set("extended", true);
    if (each.expired) row.set("expired", true);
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
    certificate.issuer = row["issuer"].string();
    certificate.expires = parse_rfc3339(row["expires"].string()).value_or(Wall{});
    certificate.revoked = row["revoked"].boolean();
    certificate.issued = parse_rfc3339(row["issued"].string()).value_or(Wall{});
    certificate.undated = row["undated"].boolean();
    certificate.extended = row["extended"].boolean();
    certificate.expired = row["expired"].boolean();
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
