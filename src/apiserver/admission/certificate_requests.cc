// SPDX-License-Identifier: GPL-2.0-or-later
#include "apiserver/admission/certificate_requests.h"

#include <algorithm>
#include <map>

#include "api/certificate_signers.h"
#include "apiserver/admission/admission.h"
#include "apiserver/auth/authorizer.h"
#include "base/bytes.h"
#include "base/limits.h"

namespace coracle::apiserver {
namespace {

constexpr std::string_view kGroup = "certificates.k8s.io";

// For one signer by its name, or for all of its domain.
bool may(const Parts& parts, const User& user, std::string_view verb, std::string_view signer) {
  const std::string any = join({signer.substr(0, signer.find('/')), "/*"});
  for (const std::string_view name : {signer, std::string_view(any)}) {
    Attributes asked;
    asked.verb = verb;
    asked.group = kGroup;
    asked.resource = "signers";
    asked.name = name;
    if (parts.authorizer.decide(user, asked).allowed) return true;
  }
  return false;
}

void name_requestor(const User& user, json::Node spec) {
  spec.set("username", std::string_view(user.name));
  for (const char* given : {"uid", "groups", "extra"})
    spec.remove(given);
  if (!user.uid.empty()) spec.set("uid", std::string_view(user.uid));
  for (const std::string& group : user.groups)
    spec.array("groups").append(std::string_view(group));
  for (const auto& [key, value] : user.all_extra())
    spec.object("extra").array(key).append(std::string_view(value));
}

// approver/sarapprove.go: a node renews its own certificate, or somebody may ask for any node's.
bool is_approved(const Parts& parts,
                 const User& user,
                 const pki::SigningRequest& wanted,
                 json::Node spec) {
  if (spec["signerName"].string() != api::kNodeClientSigner ||
      !api::signer_objection(api::kNodeClientSigner, wanted, spec["usages"]).empty())
    return false;
  Attributes asked;
  asked.verb = "create";
  asked.group = kGroup;
  asked.resource = "certificatesigningrequests";
  asked.subresource = "nodeclient";
  if (parts.authorizer.decide(user, asked).allowed) return true;
  asked.subresource = "selfnodeclient";
  return user.name == wanted.common_name && parts.authorizer.decide(user, asked).allowed;
}

Result<> settle_new(const Parts& parts, Request& request) {
  const json::Node spec = request.object.object("spec");
  name_requestor(request.user, spec);
  request.object.remove("status");  // this runs again after a webhook's patch
  const auto pem = from_base64(spec["request"].string());
  const auto wanted = pki::read_signing_request(pem ? std::string_view(*pem) : std::string_view());
  if (!wanted) return {};  // validation says why
  const std::vector<std::string>& groups = wanted->organizations;
  if (spec["signerName"].string() == api::kClientSigner &&
      std::ranges::find(groups, "system:masters") != groups.end())
    return forbidden(request, join({"use of ", api::kClientSigner,
                                    " signer with system:masters group is not allowed"}));
  if (!is_approved(parts, request.user, *wanted, spec)) return {};
  const json::Node approved = request.object.object("status").array("conditions").append_object();
  approved.set("type", "Approved");
  approved.set("status", "True");
  approved.set("reason", "AutoApproved");
  approved.set("message", "Auto approving kubelet client certificate after SubjectAccessReview.");
  return {};
}

// Decided by way of /approval alone.
Result<> keep_decisions(const Request& request) {
  api::Errors errors;
  for (const std::string_view type : {"Approved", "Denied"}) {
    const json::Node now = api::request_condition(request.object, type);
    const json::Node old = api::request_condition(request.old, type);
    if (!now || json::equal(now, old)) continue;  // removal: the kind refuses it
    errors.forbidden("status.conditions", join({"updates may not ", old ? "modify" : "add",
                                                " a condition of type \"", type, "\""}));
  }
  if (errors.empty()) return {};
  return errors.to_error(api::group_kind(*request.kind), request.name);
}

// Two timestamps can triple a condition, so what would not fit with them is refused before.
Result<> check_room_for_dates(json::Node object) {
  constexpr size_t kDatesBytes = 80;
  if (object["status"]["conditions"].size() <= limits::kObjectBytesMax / kDatesBytes) return {};
  return fail(Code::kTooLarge,
              join({"Request entity too large: limit is ", std::to_string(limits::kObjectBytesMax),
                    " bytes for a stored object"}));
}

void date_conditions(json::Node object, json::Node old, const std::string& now) {
  std::map<std::string_view, json::Node> earlier;
  for (const json::Node each : old["status"]["conditions"])
    earlier.emplace(each["type"].string(), each);
  for (const json::Node each : object["status"]["conditions"]) {
    const auto found = earlier.find(each["type"].string());
    const json::Node before = found == earlier.end() ? json::Node() : found->second;
    if (!each["lastUpdateTime"]) each.set("lastUpdateTime", std::string_view(now));
    if (each["lastTransitionTime"]) continue;
    const bool same = before["status"].string() == each["status"].string();
    each.set("lastTransitionTime",
             same ? before["lastTransitionTime"].string(now) : std::string_view(now));
  }
}

}  // namespace

Result<> admit_certificate_request(Parts& parts, Request& request) {
  if (request.creating()) {
    TRY(settle_new(parts, request));
  } else if (request.writes_status()) {
    const bool approves = request.subresource == api::Subresource::kApproval;
    const std::string_view signer = request.old["spec"]["signerName"].string();
    const json::Node status = request.object.object("status");
    if (approves) status.set("certificate", request.old["status"]["certificate"]);
    if (json::equal(status, request.old["status"])) return {};
    if (!may(parts, request.user, approves ? "approve" : "sign", signer))
      return forbidden(request, join({"user not permitted to ", approves ? "approve" : "sign",
                                      " requests with signerName \"", signer, "\""}));
    if (!approves) TRY(keep_decisions(request));
  }
  TRY(check_room_for_dates(request.object));
  date_conditions(request.object, request.old, rfc3339(parts.clock.wall()));
  return {};
}

}  // namespace coracle::apiserver
