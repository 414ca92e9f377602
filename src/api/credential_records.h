// SPDX-License-Identifier: GPL-2.0-or-later
// What the servers record about credentials: which device is a node, which client certificates a
// user has, and what is revoked. A record is a JSON document in a ConfigMap of kube-system whose
// name begins with "coracle-auth-". Servers propose records to the store directly; the API refuses
// every write to such a name, whoever asks. Records hold no secret in plain text.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "api/client.h"
#include "json/tree.h"

namespace coracle::api {

inline constexpr std::string_view kRecordNamespace = "kube-system";
inline constexpr std::string_view kRecordPrefix = "coracle-auth-";
inline constexpr std::string_view kRecordKey = "record";  // in the data of the ConfigMap

bool is_record(const Kind& kind, std::string_view ns, std::string_view name);
bool may_revoke_credentials(const Change& change);  // of any object
// `type` is "node", "user", "server", "token" or "settings". The subject is hashed, since it can be
// any text.
std::string record_name(std::string_view type, std::string_view subject);
// A UserRecord with the name of a server. It lists the certificates of its admin.kubeconfig.
inline constexpr std::string_view kAdminCertificatesRecord = "kubeconfig";
// With the name of a server. Its member `ids` has the join tokens of that server's options.
inline constexpr std::string_view kServerTokensRecord = "tokens";
// With the name of a server. It has the server's shortage as `problem`, and `paused`.
inline constexpr std::string_view kServerMemoryRecord = "memory";
inline std::string settings_record_name() {
  return record_name("settings", "cluster");
}
// The document of a ConfigMap; a null Node if there is none.
json::Node parse_record(const ObjectRef& config_map, json::Tree& tree);

struct NodeRecord {
  std::string name;
  std::string identity;     // of the device that joined last; empty while the name is revoked
  std::string token;        // ID of the token that it joined with
  int64_t revocations = 0;  // how often the name was revoked
  // UIDs of the join tokens that existed at the last revocation, separated by spaces.
  std::string refused_tokens;
  // Of the device that claimed the name last: digests of its hardware and of its joining key.
  std::string hardware = {};
  std::string device = {};

  bool is_revoked() const { return revocations > 0 && identity.empty(); }
  std::string text() const;
};
inline constexpr std::string_view kServerIdentity = "server";  // no agent certificate has it

inline constexpr std::string_view kIdentityAnnotation = "coracle.io/identity";
inline constexpr std::string_view kHardwareAnnotation = "coracle.io/hardware";
inline constexpr std::string_view kIdentityGroup = "coracle:identity:";
inline constexpr std::string_view kNodeRevoked = "NodeRevoked";  // the reason in such a node's 401
inline constexpr std::string_view kNodeUser = "system:node:";

// Whether an agent certificate with this common name and these organizations belongs to the device
// that is the node now. kUnauthorized names the reason. Certificates of others pass.
Result<> check_node_certificate(const State& state,
                                std::string_view common_name,
                                const std::vector<std::string>& organizations);
std::string_view certified_node(std::string_view common_name);  // empty: not the name of a node
std::string_view identity_of(const std::vector<std::string>& organizations);

struct UserRecord {
  struct Certificate {
    std::string serial;  // hexadecimal
    std::vector<std::string> groups;
    std::string issuer;  // pin of the CA
    Wall expires;
    bool revoked = false;
    // See cluster/rotation/kubeconfig_expiry.h.
    Wall issued = {};
    bool undated = false;   // issued while the cluster time was an estimate
    bool extended = false;  // `expires` is later than the certificate's own end
    bool expired = false;   // for good, whatever the clocks say
  };
  std::string name;
  std::vector<Certificate> certificates;
  bool unlisted_revoked = false;  // certificates that are not listed here are refused

  bool accepts(std::string_view serial, Wall now) const;
  std::string text() const;
};

// An absent record is an empty one. A record that cannot be read is kCorrupt: callers refuse.
Result<NodeRecord> find_node_record(const State& state, std::string_view node);
Result<UserRecord> find_user_record(const State& state, std::string_view user);
NodeRecord read_node_record(json::Node record);
UserRecord read_user_record(json::Node record);

// The objects of a namespace whose names begin with `prefix`.
std::vector<ObjectRef> list_by_prefix(const State& state,
                                      const Kind& kind,
                                      std::string_view ns,
                                      std::string_view prefix);

}  // namespace coracle::api
