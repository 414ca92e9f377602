// SPDX-License-Identifier: GPL-2.0-or-later
#include "tests/sim/errand_book.h"

namespace coracle::sim {
namespace {

constexpr std::string_view kRoles = "/apis/rbac.authorization.k8s.io/v1/clusterroles";
constexpr std::string_view kRequests = "/apis/certificates.k8s.io/v1/certificatesigningrequests";
constexpr std::string_view kRequestOfJane = R"(-----BEGIN CERTIFICATE REQUEST-----
MIHKMHECAQAwDzENMAsGA1UEAwwEamFuZTBZMBMGByqGSM49AgEGCCqGSM49AwEH
A0IABEOl402skCt0oqvVKP9yaOqaIS+wboyVDTjUwTu1FhYTUiFEM3rUHJxcizuH
1WIgEgfwRvuET21DWvyjE4pN02mgADAKBggqhkjOPQQDAgNJADBGAiEAxzUYlJj4
3vHsDHFClvrZKNMfGya1rt3s5Om+PW+lQYUCIQD8xWTM6t91fYK7F+qEw/EVcXQa
HnmgQB5gBezeEGxaQA==
-----END CERTIFICATE REQUEST-----
)";

// Tight only where no controller needs room.
http::Request make_quota(Errand& errand) {
  return make_request("POST", errand.path(kCore, "resourcequotas"),
                      join({R"({"kind":"ResourceQuota","apiVersion":"v1",)", metadata("quota"),
                            R"(,"spec":{"hard":{"pods":"900","configmaps":"90","services":")",
                            errand.number(4), R"("}}})"}));
}

http::Request delete_quota(Errand& errand) {
  return make_request("DELETE", errand.path(kCore, "resourcequotas", "quota"));
}

// Role partN allows to get thingsN; view gathers it, and from there edit and admin.
http::Request make_role(Errand& errand) {
  const std::string number = errand.number(3);
  return make_request(
      "POST", std::string(kRoles),
      join({R"({"kind":"ClusterRole","apiVersion":"rbac.authorization.k8s.io/v1",)",
            R"("metadata":{"name":"part)", number,
            R"(","labels":{"rbac.authorization.k8s.io/aggregate-to-view":"true"}},)",
            R"("rules":[{"apiGroups":["example.com"],"verbs":["get"],"resources":["things)", number,
            R"("]}]})"}));
}

http::Request delete_role(Errand& errand) {
  return make_request("DELETE", join({kRoles, "/part", errand.number(3)}));
}

http::Request make_token(Errand& errand) {
  return make_request(
      "POST", errand.path(kCore, "secrets"),
      join({R"({"kind":"Secret","apiVersion":"v1","type":"kubernetes.io/service-account-token",)",
            R"("metadata":{"name":"token)", errand.number(2),
            R"(","annotations":{"kubernetes.io/service-account.name":")",
            errand.one_of({"default", "default", "nobody"}), R"("}}})"}));
}

http::Request delete_account(Errand& errand) {
  return make_request("DELETE", errand.path(kCore, "serviceaccounts", "default"));
}

http::Request ask_for_certificate(Errand& errand) {
  return make_request(
      "POST", std::string(kRequests),
      join({R"({"kind":"CertificateSigningRequest","apiVersion":"certificates.k8s.io/v1",)",
            metadata("jane" + errand.number(2)), R"(,"spec":{"request":")", base64(kRequestOfJane),
            R"(","signerName":"kubernetes.io/kube-apiserver-client","usages":["client auth"]}})"}));
}

http::Request approve_certificate(Errand& errand) {
  return merge(join({kRequests, "/jane", errand.number(2), "/approval"}),
               R"({"status":{"conditions":[{"type":"Approved","status":"True"}]}})");
}

constexpr ErrandRow kErrands[] = {
    {2, make_quota}, {1, delete_quota},   {1, make_role},           {1, delete_role},
    {2, make_token}, {1, delete_account}, {1, ask_for_certificate}, {1, approve_certificate},
};

}  // namespace

std::span<const ErrandRow> policy_errands() {
  return kErrands;
}

}  // namespace coracle::sim
