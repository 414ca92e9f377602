// SPDX-License-Identifier: GPL-2.0-or-later
#include "apiserver/auth/token_request.h"

#include "api/schema/errors.h"
#include "api/secret_types.h"
#include "apiserver/admission/node_restriction.h"
#include "apiserver/auth/tokens.h"
#include "apiserver/format.h"
#include "apiserver/rest/decode.h"
#include "apiserver/server.h"
#include "base/bytes.h"

namespace coracle::apiserver {
namespace {

const api::Kind* bindable(std::string_view kind) {
  if (kind == "Pod") return &api::kPod;
  if (kind == "Secret") return &api::kSecret;
  if (kind == "Node") return &api::kNode;
  return nullptr;
}

// registry/core/serviceaccount/storage/token.go
Result<> read_bound(Parts& parts, const Request& request, json::Node reference, TokenTerms& terms) {
  if (!reference || reference.is_null()) return {};
  const std::string_view kind_name = reference["kind"].string();
  const api::Kind* kind = bindable(kind_name);
  const std::string_view name = reference["name"].string();
  if (kind == nullptr) {
    return fail(Code::kBadRequest, join({"cannot bind token for serviceaccount \"", request.name,
                                         "\" to object of type /v1, Kind=", kind_name}));
  }
  const api::ObjectRef object =
      parts.store.get(*kind, kind->namespaced ? std::string_view(request.ns) : "", name);
  if (!object) return not_found(kind->plural, name);
  const std::string_view uid = reference["uid"].string();
  if (!uid.empty() && uid != object->uid()) {
    return conflict(join({kind->plural}), name,
                    join({"the UID in the bound object reference (", uid,
                          ") does not match the UID in record. The object might have been deleted "
                          "and then recreated"}));
  }
  terms.bound = {std::string(kind_name), std::string(name), std::string(object->uid())};
  if (kind != &api::kPod) return {};
  json::Tree tree;
  const json::Node spec = object->parse(tree)["spec"];
  if (spec["serviceAccountName"].string() != request.name) {
    return fail(Code::kBadRequest, join({"cannot bind token for serviceaccount \"", request.name,
                                         "\" to pod running with different serviceaccount name."}));
  }
  const std::string_view node = spec["nodeName"].string();
  if (node.empty()) return {};
  const api::ObjectRef stored = parts.store.get(api::kNode, {}, node);
  terms.node = {"Node", std::string(node), std::string(stored ? stored->uid() : "")};
  return {};
}

void default_lifetime(json::Node body) {
  const json::Node spec = body.object("spec");
  if (!spec["expirationSeconds"]) spec.set("expirationSeconds", int64_t{kTokenSecondsDefault});
}

Result<> check_lifetime(int64_t wanted) {
  api::Errors errors;
  if (wanted < kTokenSecondsMin) {
    errors.invalid("spec.expirationSeconds", wanted,
                   "may not specify a duration less than 10 minutes");
  }
  if (wanted > kTokenSecondsMax) {
    errors.invalid("spec.expirationSeconds", wanted,
                   "may not specify a duration larger than 2^32 seconds");
  }
  if (errors.empty()) return {};
  return errors.to_error("TokenRequest.authentication.k8s.io", "");
}

Result<TokenTerms> read_terms(Parts& parts, const Request& request) {
  const json::Node spec = request.body["spec"];
  TokenTerms terms;
  terms.ns = request.ns;
  terms.account = request.name;
  terms.account_uid = std::string(request.stored->uid());
  for (const json::Node audience : spec["audiences"]) {
    terms.audiences.emplace_back(audience.string());
  }
  if (terms.audiences.size() > 16)
    return fail(Code::kBadRequest, "too many audiences (the limit is 16)");
  terms.seconds = spec["expirationSeconds"].integer();
  TRY(read_bound(parts, request, spec["boundObjectRef"], terms));
  return terms;
}

}  // namespace

Result<> decode_token_request(Parts&, Request& request) {
  TRY(accept_json(request));
  TRY(decode_body(request, {"authentication.k8s.io/v1", "TokenRequest", false}));
  if (!request.body) {
    request.body = request.body_tree.make_object();
    request.body.set("kind", "TokenRequest");
    request.body.set("apiVersion", "authentication.k8s.io/v1");
  }
  default_lifetime(request.body);
  return {};
}

// registry/core/serviceaccount/storage/token.go
Result<> check_token_request(Parts& parts, Request& request) {
  TRY(load_stored(parts, request));
  TRY(admit_node_token(parts, request, request.body));
  default_lifetime(request.body);  // a patch may have removed it
  const json::Node spec = request.body["spec"];
  if (spec["audiences"].size() == 0) spec.array("audiences").append(kIssuer);
  const json::Node metadata = request.body.object("metadata");
  metadata.set("name", request.name);
  metadata.set("uid", request.stored->uid());
  metadata.set("creationTimestamp", rfc3339(parts.clock.wall()));
  request.body.remove("status");
  return check_lifetime(spec["expirationSeconds"].integer());
}

Result<Next> answer_token_request(Parts& parts, Exchange& exchange) {
  Request& request = exchange.request;
  const TokenTerms terms = TRY(read_terms(parts, request));
  json::Tree tree;
  const json::Node answer = tree.make_object();
  answer.set("kind", "TokenRequest");
  answer.set("apiVersion", "authentication.k8s.io/v1");
  const json::Node metadata = answer.object("metadata");
  metadata.set("name", request.name);
  metadata.set("namespace", request.ns);
  metadata.set("creationTimestamp", rfc3339(parts.clock.wall()));
  const json::Node spec = answer.object("spec");
  for (const std::string& audience : terms.audiences)
    spec.array("audiences").append(audience);
  spec.set("expirationSeconds", terms.seconds);
  if (const json::Node bound = request.body["spec"]["boundObjectRef"]; bound) {
    spec.set("boundObjectRef", bound);
  }
  if (!request.options.dry_run) {
    const Token token = TRY(parts.tokens.mint(terms));
    const json::Node status = answer.object("status");
    status.set("token", token.text);
    status.set("expirationTimestamp", rfc3339(token.expires));
  }
  Reply reply;
  reply.code = 201;
  reply.text = json::write(answer);
  if (exchange.response() == nullptr) {
    // An in-process caller gets the account with the spec and status of the TokenRequest.
    answer.set("apiVersion", api::group_version(api::kServiceAccount));
    answer.set("kind", api::kServiceAccount.name);
    reply.in_process = TRY(api::seal(api::kServiceAccount, answer, request.stored->version()));
  }
  exchange.reply(std::move(reply));
  return Next::kDone;
}

// Upstream a controller fills these Secrets (pkg/controller/serviceaccount/tokens_controller.go);
// here only the server has the key. One without an account is taken away by token_cleaner.cc.
Result<> admit_account_secret(Parts& parts, Request& request) {
  const json::Node notes = request.object["metadata"]["annotations"];
  const bool lacks =
      request.object["type"].string() == api::kAccountTokenType && !request.object["data"]["token"];
  if (!lacks || request.options.dry_run) return {};
  const std::string_view name = notes["kubernetes.io/service-account.name"].string();
  const api::ObjectRef account = parts.store.get(api::kServiceAccount, request.ns, name);
  if (!account) return {};
  TokenTerms terms;
  terms.ns = request.ns;
  terms.account = std::string(name);
  terms.account_uid = std::string(account->uid());
  terms.seconds = kTokenSecondsMax;
  const std::string_view uid = request.object["metadata"]["uid"].string();
  terms.bound = {"Secret", request.name, std::string(uid)};
  const Token token = TRY(parts.tokens.mint(terms));
  notes.set("kubernetes.io/service-account.uid", account->uid());
  const json::Node data = request.object.object("data");
  data.set("ca.crt", std::string_view(base64(parts.options.ca_pem)));
  data.set("namespace", std::string_view(base64(request.ns)));
  data.set("token", std::string_view(base64(token.text)));
  return {};
}

}  // namespace coracle::apiserver
