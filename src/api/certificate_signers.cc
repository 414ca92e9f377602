// SPDX-License-Identifier: GPL-2.0-or-later
#include "api/certificate_signers.h"

#include "base/bytes.h"

namespace coracle::api {
namespace {

std::string client_objection(json::Node usages) {
  bool client = false;
  for (const json::Node usage : usages) {
    const std::string_view name = usage.string();
    client = client || name == "client auth";
    if (name != "client auth" && name != "digital signature" && name != "key encipherment")
      return join({"invalid usage for client certificate: ", name});
  }
  return client ? "" : "missing required usage for client certificate: client auth";
}

// Digital signature and `purpose`; key encipherment may be left out (of EC keys).
std::string node_usages_objection(json::Node usages, std::string_view purpose) {
  bool signs = false;
  bool serves = false;
  bool other = false;
  for (const json::Node usage : usages) {
    const std::string_view name = usage.string();
    signs = signs || name == "digital signature";
    serves = serves || name == purpose;
    other = other || (name != "digital signature" && name != purpose && name != "key encipherment");
  }
  if (signs && serves && !other) return {};
  return join({"usages did not match [", purpose, " digital signature key encipherment]"});
}

std::string_view node_names_objection(const pki::SigningRequest& request, bool serving) {
  using pki::NameKind;
  const bool located = request.names(NameKind::kDns) || request.names(NameKind::kAddress);
  if (request.organizations.size() != 1 || request.organizations.front() != "system:nodes")
    return "subject organization is not system:nodes";
  if (serving && !located) return "DNS or IP subjectAltName is required";
  if (!serving && request.names(NameKind::kDns)) return "DNS subjectAltNames are not allowed";
  if (!serving && request.names(NameKind::kAddress)) return "IP subjectAltNames are not allowed";
  if (request.names(NameKind::kEmail)) return "Email subjectAltNames are not allowed";
  if (request.names(NameKind::kUri)) return "URI subjectAltNames are not allowed";
  if (!request.common_name.starts_with("system:node:"))
    return "subject common name does not begin with system:node:";
  return {};
}

}  // namespace

json::Node request_condition(json::Node request, std::string_view type) {
  for (const json::Node each : request["status"]["conditions"]) {
    if (each["type"].string() == type) return each;
  }
  return {};
}

bool is_own_signer(std::string_view name) {
  return name == kClientSigner || name == kNodeClientSigner || name == kNodeServingSigner;
}

std::string signer_objection(std::string_view signer,
                             const pki::SigningRequest& request,
                             json::Node usages) {
  if (request.common_name == kServersAsClient)
    return "subject common name is reserved for the API servers";
  if (signer == kClientSigner) return client_objection(usages);
  const bool serving = signer == kNodeServingSigner;
  const std::string_view names = node_names_objection(request, serving);
  if (!names.empty()) return std::string(names);
  return node_usages_objection(usages, serving ? "server auth" : "client auth");
}

}  // namespace coracle::api
