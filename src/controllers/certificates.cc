// SPDX-License-Identifier: GPL-2.0-or-later
// Signs what was approved for upstream's signers (kubernetes pkg/controller/certificates/signer)
// and takes old requests away (cleaner). Who approves: apiserver/admission/certificate_requests.cc.
#include <algorithm>

#include "api/certificate_signers.h"
#include "base/bytes.h"
#include "controllers/controller.h"
#include "controllers/owners.h"
#include "controllers/rows.h"

namespace coracle::controllers {

namespace {

constexpr Duration kPendingLife = minutes(24 * 60);
constexpr Duration kDecidedLife = minutes(60);
constexpr Duration kAgainMax = minutes(60);  // clocks are set
constexpr Duration kBackdate = minutes(5);   // clocks differ
constexpr int64_t kYearSeconds = 365 * 24 * 3600;

using api::request_condition;

// How long the request is still kept; what others are to sign waits for them.
std::optional<Duration> time_left(const Now& now, json::Node request) {
  const json::Node metadata = request["metadata"];
  const json::Node approved = request_condition(request, "Approved");
  json::Node decided = request_condition(request, "Denied");
  if (!decided) decided = request_condition(request, "Failed");
  if (!decided && approved) {
    if (request["status"]["certificate"].string().empty()) return std::nullopt;
    decided = approved;
  }
  const auto since =
      parse_rfc3339((decided ? decided["lastUpdateTime"] : metadata["creationTimestamp"]).string());
  if (!since) return std::nullopt;
  return *since + (decided ? kDecidedLife : kPendingLife) - now.wall;
}

pki::CertificateOptions terms(const Now& now, json::Node spec, const pki::SigningRequest& wanted) {
  pki::CertificateOptions options;
  options.common_name = wanted.common_name;
  options.subject = wanted.subject;
  options.alternative_names = wanted.alternative_names;
  options.key_usage = 0;
  for (const json::Node usage : spec["usages"]) {
    if (usage.string() == "server auth") options.usage = pki::Usage::kServer;
    if (usage.string() == "digital signature") options.key_usage |= pki::kDigitalSignature;
    if (usage.string() == "key encipherment") options.key_usage |= pki::kKeyEncipherment;
  }
  const int64_t life = spec["expirationSeconds"].integer(kYearSeconds);
  options.not_before = now.cluster_time + kBackdate * -1;
  options.not_after = now.cluster_time + seconds(std::min(life, kYearSeconds));
  return options;
}

// The certificate, or what is wrong with the request.
Result<std::string> sign(const Now& now, json::Node spec) {
  const auto pem = from_base64(spec["request"].string());
  const pki::SigningRequest wanted =
      TRY(pki::read_signing_request(pem ? std::string_view(*pem) : std::string_view()));
  const std::string objection =
      api::signer_objection(spec["signerName"].string(), wanted, spec["usages"]);
  if (!objection.empty()) return fail(Code::kBadRequest, objection);
  return now.signer->sign(terms(now, spec, wanted), wanted.public_key);
}

void add_outcome(const Now& now, json::Node request, const Result<std::string>& certificate) {
  const json::Node status = request.object("status");
  if (certificate) {
    status.set("certificate", base64(*certificate));
    return;
  }
  const json::Node failed = status.array("conditions").append_object();
  failed.set("type", "Failed");
  failed.set("status", "True");
  failed.set("reason", "SignerValidationFailure");
  failed.set("message", std::string_view(certificate.error().message));
  failed.set("lastUpdateTime", rfc3339(now.wall));
}

Result<api::Plan> plan_certificate(const Now& now, const api::Key& key) {
  api::Plan plan;
  const api::ObjectRef object = now.state.get(api::kCertificateSigningRequest, {}, key.name);
  if (!object || object->deleting()) return plan;
  const Parsed request = parse(object);
  const std::optional<Duration> left = time_left(now, request.node);
  if (left && left->ns <= 0) {
    plan.calls.push_back(delete_call(*object));
    plan.calls.back().expected_version = object->version();
    return plan;
  }
  if (left) plan.again_after = std::min(*left, kAgainMax);
  const json::Node spec = request.node["spec"];
  const bool waits = request_condition(request.node, "Approved") &&
                     !request_condition(request.node, "Failed") &&
                     request.node["status"]["certificate"].string().empty();
  if (!waits || now.signer == nullptr || !api::is_own_signer(spec["signerName"].string()))
    return plan;
  add_outcome(now, request.node, sign(now, spec));
  plan.calls.push_back(update_call(request, api::Subresource::kStatus));
  return plan;
}

constexpr Watch kWatches[] = {{&api::kCertificateSigningRequest, wake_itself}};

}  // namespace

const Controller kCertificateController{"certificate-controller", kWatches, plan_certificate,
                                        nullptr};

}  // namespace coracle::controllers
