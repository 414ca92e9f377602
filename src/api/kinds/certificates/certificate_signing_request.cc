// SPDX-License-Identifier: GPL-2.0-or-later
// Who asks, and who may approve and sign: apiserver/admission/certificate_requests.cc.
#include "api/certificate_signers.h"
#include "api/kind.h"
#include "api/kinds/cells.h"
#include "api/kinds/checks.h"
#include "api/meta.h"
#include "api/schema/processing.h"
#include "base/bytes.h"
#include "pki/signing_request.h"

namespace coracle::api {
namespace {

void is_life(json::Node value, std::string_view path, Errors& errors) {
  if (value.integer() < 600)
    errors.invalid(path, value, "may not specify a duration less than 600 seconds (10 minutes)");
}

constexpr Field kSpecFields[] = {
    bytes("request", 1).listed().about("PEM certificate signing request, base64-encoded."),
    text("username", 2).about("Name of the requesting user; set by the server."),
    text("uid", 3).about("UID of the requesting user; set by the server."),
    list_of("groups", 4, Type::kString).about("Groups of the requesting user; set by the server."),
    list_of("usages", 5, Type::kString)
        .required()
        .distinct()
        .about("What the certificate is for, such as client auth."),
    map_of("extra", 6, Type::kStrings)
        .about("Extra attributes of the requesting user; set by the server."),
    text("signerName", 7)
        .listed()
        .about("Requested signer, such as kubernetes.io/kube-apiserver-client."),
    int32("expirationSeconds", 8).must(is_life).about("How long the certificate should be valid."),
};
constexpr Message kSpec{"io.k8s.api.certificates.v1.CertificateSigningRequestSpec", kSpecFields,
                        "CertificateSigningRequestSpec says what is to be signed, and by whom."};

constexpr Field kConditionFields[] = {
    text("type", 1).listed(),  text("reason", 2),          text("message", 3),
    time("lastUpdateTime", 4), text("status", 6).listed(), time("lastTransitionTime", 5),
};
constexpr Message kRequestCondition{"io.k8s.api.certificates.v1.CertificateSigningRequestCondition",
                                    kConditionFields};

constexpr Field kStatusFields[] = {
    list("conditions", 1, kRequestCondition)
        .map_keys("type")
        .about("Approved, Denied or Failed; none yet: pending."),
    bytes("certificate", 2).about("PEM certificate, base64-encoded."),
};
constexpr Message kStatus{"io.k8s.api.certificates.v1.CertificateSigningRequestStatus",
                          kStatusFields};

constexpr Field kFields[] = {
    kKindField,
    kApiVersionField,
    kMetadataField,
    object("spec", 2, kSpec).listed().about("What is asked for."),
    object("status", 3, kStatus).about("What was decided, and the certificate."),
};
constexpr Message kMessage{
    "io.k8s.api.certificates.v1.CertificateSigningRequest", kFields,
    "CertificateSigningRequest asks for a certificate, such as one to use this API with."};

void signer_cell(json::Node request, Wall, json::Writer& out) {
  out.value(request["spec"]["signerName"].string("<none>"));
}

void duration_cell(json::Node request, Wall, json::Writer& out) {
  const json::Node life = request["spec"]["expirationSeconds"];
  out.value(life ? human_duration(seconds(life.integer())) : std::string("<none>"));
}

void condition_cell(json::Node request, Wall, json::Writer& out) {
  const bool issued = !request["status"]["certificate"].string().empty();
  const json::Node denied = request_condition(request, "Denied");
  const json::Node decided = denied ? denied : request_condition(request, "Approved");
  out.value(join({decided["type"].string("Pending"),
                  request_condition(request, "Failed") ? ",Failed" : "", issued ? ",Issued" : ""}));
}

constexpr Column kColumns[] = {
    kAgeColumn,
    text_column("SignerName", signer_cell),
    text_column("Requestor", text_at<"spec.username">),
    text_column("RequestedDuration", duration_cell),
    text_column("Condition", condition_cell),
};

constexpr SelectableField kSelectable[] = {{"spec.signerName", label_at<"spec.signerName">}};

constexpr std::string_view kUsages =
    "any|cert sign|client auth|code signing|content commitment|crl sign|data encipherment|"
    "decipher only|digital signature|email protection|encipher only|ipsec end system|ipsec tunnel|"
    "ipsec user|key agreement|key encipherment|microsoft sgc|netscape sgc|ocsp signing|s/mime|"
    "server auth|signing|timestamping";

// certificates validation ValidateCertificateSigningRequestSignerName
void check_signer(json::Node signer, std::string_view path, Errors& errors) {
  constexpr size_t kSignerBytesMax = 571;
  const std::string_view name = signer.string();
  if (name.empty()) return errors.required(path, "signerName must be provided");
  if (name.size() > kSignerBytesMax) return errors.too_long(path, kSignerBytesMax);
  if (name == "kubernetes.io/legacy-unknown")
    return errors.invalid(path, signer,
                          "the legacy signerName is not allowed via this API version");
  const size_t slash = name.find('/');
  if (slash == name.npos || name.find('/', slash + 1) != name.npos)
    return errors.invalid(path, signer,
                          "must be a fully qualified domain and path of the form "
                          "'example.com/signer-name'");
  const std::string_view domain = name.substr(0, slash);
  for (const std::string_view part : {domain, name.substr(slash + 1)}) {
    const std::string problem = dns1123_subdomain_problem(part);
    if (!problem.empty())
      errors.invalid(path, part, join({"validating label \"", part, "\": ", problem}));
  }
  if (domain.find('.') == domain.npos)
    errors.invalid(path, domain, "should be a domain with at least two segments separated by dots");
}

void check_conditions(json::Node status, Errors& errors) {
  size_t index = 0;
  bool decided = false;
  for (const json::Node each : status["conditions"]) {
    const std::string at = item("status.conditions", index++);
    const json::Node type = each["type"];
    const bool only_true = is_one_of(type.string(), "Approved|Denied|Failed");
    const std::string_view states = only_true ? "True" : "False|True|Unknown";
    if (type.string().empty()) errors.required(field(at, "type"));
    if (each["status"].string().empty()) {
      errors.required(field(at, "status"));
    } else if (!is_one_of(each["status"].string(), states)) {
      errors.not_supported(field(at, "status"), each["status"], states);
    }
    const bool decides = only_true && type.string() != "Failed";
    if (decides && decided)
      errors.invalid(field(at, "type"), type,
                     "Approved and Denied conditions are mutually exclusive");
    decided = decided || decides;
  }
}

void validate(json::Node request, Errors& errors) {
  const json::Node spec = request["spec"];
  const auto pem = from_base64(spec["request"].string());
  const auto read = pki::read_signing_request(pem ? std::string_view(*pem) : std::string_view());
  if (!read) errors.invalid("spec.request", spec["request"], read.error().message);
  if (!spec) errors.required("spec.usages", "usages must be provided");
  size_t index = 0;
  for (const json::Node usage : spec["usages"]) {
    const std::string at = item("spec.usages", index++);
    if (!is_one_of(usage.string(), kUsages)) errors.not_supported(at, usage, kUsages);
  }
  check_signer(spec["signerName"], "spec.signerName", errors);
}

// Nothing but metadata changes outside of the subresources.
void prepare(json::Node request, json::Node old) {
  if (old) request.set("spec", old["spec"]);
}

void validate_status(json::Node request, json::Node old, Errors& errors) {
  const json::Node status = request["status"];
  check_conditions(status, errors);
  for (const json::Node before : old["status"]["conditions"]) {
    if (!request_condition(request, before["type"].string()))
      errors.forbidden("status.conditions", join({"updates may not remove a condition of type \"",
                                                  before["type"].string(), "\""}));
  }
  const std::string_view issued = old["status"]["certificate"].string();
  if (!issued.empty() && issued != status["certificate"].string())
    errors.forbidden("status.certificate", "updates may not modify existing certificate content");
}

}  // namespace

constinit const Kind kCertificateSigningRequest{
    .group = "certificates.k8s.io",
    .version = "v1",
    .name = "CertificateSigningRequest",
    .plural = "certificatesigningrequests",
    .singular = "certificatesigningrequest",
    .short_names = "csr",
    .namespaced = false,
    .message = &kMessage,
    .columns = kColumns,
    .selectable = kSelectable,
    .subresources = bit(Subresource::kStatus) | bit(Subresource::kApproval),
    .name_rule = NameRule::kPathSegment,
    .has_status = true,
    .prepare = prepare,
    .validate = validate,
    .validate_status = validate_status};

}  // namespace coracle::api
