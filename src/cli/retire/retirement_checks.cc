// SPDX-License-Identifier: GPL-2.0-or-later
#include "api/credential_records.h"
#include "base/bytes.h"
#include "cli/io/printable.h"
#include "cli/remote/command_call.h"
#include "cli/retire/retirement.h"
#include "pki/integrity.h"
#include "storage/cli/claim.h"

namespace coracle::cli {
namespace {

bool is_ready_node(VolumeApi& api, std::string_view name) {
  Document node;
  return api.get("/api/v1/nodes/" + http::percent_encode(name), node) && is_node_ready(node.root);
}

bool has_only_copy(const Retirement& retirement, json::Node volume) {
  if (const std::optional<api::ReplicationRecord> record = api::replication_of(volume)) {
    if (record->on(retirement.name) == nullptr || record->is_deleted) return false;
    const api::Replica& peer = record->peer_of(retirement.name);
    return !peer.is_current || peer.needs_comparison || peer.report.is_lost ||
           peer.report.sync_percent >= 0 || !is_ready_node(retirement.api, peer.node);
  }
  if (volume["spec"]["nfs"]) return false;
  const std::string_view host =
      retirement.node.root["metadata"]["labels"]["kubernetes.io/hostname"].string(retirement.name);
  return api::pinned_host(volume) == host;
}

// That of an ephemeral volume goes with its Pod.
bool is_wanted(VolumeApi& api, json::Node volume) {
  const json::Node claim = volume["spec"]["claimRef"];
  if (volume["spec"]["persistentVolumeReclaimPolicy"].string() != "Delete") return true;
  if (!claim) return false;
  Document found;
  const Result<> read = api.get(join({"/api/v1/namespaces/", claim["namespace"].string(),
                                      "/persistentvolumeclaims/", claim["name"].string()}),
                                found);
  if (!read) return api.session().status() != 404;
  return found.root["metadata"]["ownerReferences"].first()["kind"].string() != "Pod";
}

}  // namespace

Result<> check_quorum(Retirement& retirement) {
  VolumeApi& api = retirement.api;
  std::string asked;
  const std::string text = TRY(
      command_output(api.machine(), api.session(), {"", "member-list", {"--output=json"}}, &asked));
  json::Tree tree;
  size_t voters = 0;  // of the others
  size_t reachable = 0;
  bool is_voter = false;
  std::string silent;
  std::string other_address;
  for (const json::Node member : TRY(tree.parse(text))["items"]) {
    const bool votes = member["role"].string() == "voter";
    if (member["name"].string() == retirement.name) {
      retirement.is_member = true;
      retirement.is_up = member["reachable"].boolean();
      is_voter = votes;
    } else if (votes) {
      ++voters;
      reachable += member["reachable"].boolean() ? 1U : 0U;
      const std::string_view address = member["peerAddresses"].first().string();
      if (member["reachable"].boolean())
        other_address = address.substr(0, address.rfind(':'));
      else
        silent += join({silent.empty() ? "" : ", ", member["name"].string()});
    }
  }
  if (!retirement.is_member) retirement.is_up = is_node_ready(retirement.node.root);
  if (is_voter && voters == 0) {
    return refused({retirement.name, " is the only voting server; join another one first, or end ",
                    "the cluster with `coracle reset` on each device"});
  }
  if (retirement.is_member && reachable < voters / 2 + 1) {
    return refused({"the cluster would have no quorum without ", retirement.name,
                    "; first repair or retire ", silent});
  }
  if (asked != retirement.name) return {};
  return refused({"this command reaches the cluster through ", retirement.name,
                  " itself; run it on another server, or add --server with the address of one, ",
                  "such as https://", other_address, ":6443"});
}

Result<std::string> check_claims(const Retirement& retirement) {
  VolumeApi& api = retirement.api;
  std::string claims;
  for (PagedList page(api.session(), {"/api/v1/persistentvolumes"}); TRY(page.next());) {
    for (const json::Node volume : page.items()) {
      if (!has_only_copy(retirement, volume) || !is_wanted(api, volume)) continue;
      const json::Node claim = volume["spec"]["claimRef"];
      claims += join({"\n  ", claim["namespace"].string("the volume "), claim ? "/" : "",
                      claim["name"].string(object_name(volume)),
                      api::replication_of(volume) ? " (its other replica is not up to date)" : ""});
    }
  }
  // Data that never expire are those which the store has lost. A node that does not answer keeps
  // them by itself.
  for (PagedList page(api.session(), {volume_route(retirement.name, "-", "kept")});
       retirement.is_up;) {
    const Result<bool> has_page = page.next();
    if (!has_page && api.session().status() == 403) return has_page.error();
    if (!has_page || !*has_page) break;
    for (const json::Node kept : page.items()) {
      if (!kept["secondsLeft"])
        claims += join({"\n  ", printable(std::string(kept["id"].string())),
                        " (kept data: use `coracle volume recover` or `discard`)"});
    }
  }
  if (claims.empty() || retirement.config.force) return claims;
  return refused(
      {retirement.name, " has the only copy of these claims:", claims,
       "\nMove them with `coracle volume move`, or delete them. --force gives them up."});
}

Result<> check_own_certificate(ApiSession& session, const std::string& name) {
  const Result<std::string> serial = pki::serial_number(session.certificate_pem());
  const Result<std::string> record =
      session.get(join({"/api/v1/namespaces/", api::kRecordNamespace, "/configmaps/",
                        api::record_name(api::kAdminCertificatesRecord, name)}));
  if (!record && session.status() != 404 && session.status() != 403) return record.error();
  if (!serial || !record || record->find(*serial) == std::string::npos) return {};
  return refused({"the kubeconfig in use is a copy of that of ", name, ", and would be revoked; ",
                  "first switch to one from `coracle kubeconfig --user NAME --group "
                  "system:masters`"});
}

}  // namespace coracle::cli
