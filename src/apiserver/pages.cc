// SPDX-License-Identifier: GPL-2.0-or-later
#include "apiserver/pages.h"

#include <vector>

#include "api/monitoring/process_metrics.h"
#include "apiserver/auth/tokens.h"
#include "apiserver/format.h"
#include "apiserver/health_checks.h"
#include "apiserver/openapi_v2.h"
#include "apiserver/server.h"
#include "base/bytes.h"
#include "base/pieces.h"
#include "http/syntax.h"
#include "json/writer.h"
#include "pki/token.h"

namespace coracle::apiserver {
namespace {

constexpr std::string_view kText = "text/plain; charset=utf-8";
constexpr std::string_view kAggregated =
    "application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList";

Reply nothing_here() {
  return {404, {}, "404 page not found\n", kText};
}

std::string parameter(const Request& request, std::string_view wanted) {
  for (const auto& [name, value] : http::parse_query(request.http.query)) {
    if (name == wanted) return value;
  }
  return {};
}

// If-None-Match: a list of quoted tags, or *.
bool tag_matches(std::string_view header, std::string_view tag) {
  for (std::string_view candidate : Pieces(header, ',')) {
    candidate = trim(candidate);
    if (candidate.starts_with("W/")) candidate.remove_prefix(2);
    if (candidate == tag || candidate == "*") return true;
  }
  return false;
}

Reply root_paths() {
  return {200,
          {},
          "{\"paths\":[\"/api\",\"/api/v1\",\"/apis\",\"/healthz\",\"/livez\",\"/metrics\","
          "\"/openapi/v2\",\"/openapi/v3\",\"/openid/v1/jwks\",\"/readyz\",\"/version\"]}\n"};
}

}  // namespace

Result<Next> Pages::answer(Exchange& exchange) {
  const Request& request = exchange.request;
  const std::string_view path = request.http.path;
  Reply reply;
  if (path == "/version" || path == "/version/") {
    reply = version();
  } else if (http::is_at_or_below(path, "/livez")) {
    reply = health(request, "/livez");
  } else if (http::is_at_or_below(path, "/readyz")) {
    reply = health(request, "/readyz");
  } else if (http::is_at_or_below(path, "/healthz")) {
    reply = health(request, "/healthz");
  } else if (path == "/metrics/slis") {
    reply = health(request, "/metrics/slis");
  } else if (http::is_at_or_below(path, "/api") || http::is_at_or_below(path, "/apis")) {
    reply = discovery(request);
  } else if (path == "/openapi/v2") {
    return openapi_v2(exchange);
  } else if (http::is_at_or_below(path, "/openapi/v3")) {
    reply = openapi(request);
  } else if (path == "/.well-known/openid-configuration") {
    reply = issuer();
  } else if (path == "/openid/v1/jwks") {
    const std::string key = TRY(pki::token_key(options_.token_key_pem));
    reply = {200, {}, join({"{\"keys\":[", key, "]}"}), "application/jwk-set+json"};
  } else if (path == "/") {
    reply = root_paths();
  } else {
    reply = nothing_here();
  }
  exchange.reply(std::move(reply));
  return Next::kDone;
}

Reply Pages::document(const Request& request,
                      const api::ServedDocument* document,
                      std::string_view content_type) {
  if (document == nullptr) return nothing_here();
  const std::string tag = join({"\"", document->hash, "\""});
  Reply reply;
  reply.content_type = content_type;
  reply.headers.push_back({"etag", tag});
  reply.headers.push_back({"vary", "Accept"});
  if (tag_matches(request.http.header("if-none-match"), tag)) {
    reply.code = 304;
  } else {
    reply.text = document->body;
  }
  return reply;
}

Reply Pages::version() const {
  Reply reply;
  json::Writer out(reply.text);
  out.begin_object();
  out.member("major", std::string_view(options_.version.major));
  out.member("minor", std::string_view(options_.version.minor));
  out.member("emulationMajor", std::string_view(options_.version.major));
  out.member("emulationMinor", std::string_view(options_.version.minor));
  out.member("gitVersion", std::string_view(options_.version.git));
  out.member("gitCommit", std::string_view(options_.version.commit));
  out.member("gitTreeState", "clean");
  out.member("buildDate", std::string_view(options_.version.build_date));
  out.member("goVersion", "none");
  out.member("compiler", std::string_view(options_.version.compiler));
  out.member("platform", std::string_view(options_.version.platform));
  out.end_object();
  return reply;
}

// Who signs the tokens of service accounts, as OpenID Connect Discovery tells it
// (pkg/serviceaccount/openidmetadata.go).
Reply Pages::issuer() const {
  return {200,
          {},
          join({"{\"issuer\":\"", kIssuer, "\",\"jwks_uri\":\"https://", options_.server_address,
                "/openid/v1/jwks\",\"response_types_supported\":[\"id_token\"],"
                "\"subject_types_supported\":[\"public\"],"
                "\"id_token_signing_alg_values_supported\":[\"ES256\"]}"})};
}

Reply Pages::health(const Request& request, std::string_view root) const {
  const bool ready = root != "/livez";
  const store::Standing standing = store_.membership().standing();
  const bool writable = !store_.figures().read_only && !standing.stalled;
  const bool follows = standing.leader != raft::kNobody && store_.may_serve_cached();
  const Health health{ready ? writable : !standing.failed, !ready || follows, ready_ || !ready};
  if (root == "/metrics/slis")
    return {200, {}, api::sli_metrics(readiness_checks(health)), metrics::kContentType};
  std::string_view check = request.http.path;
  check.remove_prefix(std::min(check.size(), root.size() + 1));
  std::optional<HealthReport> report =
      report_health(health, root.substr(1), check, request.http.query);
  if (!report) return nothing_here();
  return {report->is_ok ? 200 : 500, {}, std::move(report->text), kText};
}

Reply Pages::discovery(const Request& request) {
  std::string_view path = request.http.path;
  while (path.ends_with('/'))
    path.remove_suffix(1);
  const std::vector<std::string_view> parts = split(path.substr(1), '/');
  const bool core = parts[0] == "api";
  if (parts.size() == 1) {
    if (accepts_aggregated_discovery(request)) {
      return document(request, &documents_.aggregated(core), kAggregated);
    }
    return document(request, core ? &documents_.legacy_api_versions(options_.server_address)
                                  : &documents_.legacy_groups());
  }
  if (core) return document(request, documents_.legacy_resources("", parts[1]));
  if (parts.size() == 2) return document(request, documents_.legacy_group(parts[1]));
  return document(request, documents_.legacy_resources(parts[1], parts[2]));
}

Next Pages::openapi_v2(Exchange& exchange) {
  const bool protobuf = accepts_openapi_v2(exchange.request);
  const api::ServedDocument known{
      {}, join({documents_.openapi_v2_hash(), protobuf ? "-protobuf" : ""})};
  Reply reply = document(exchange.request, &known);
  if (reply.code != 200) {
    exchange.reply(std::move(reply));
    return Next::kDone;
  }
  auto stream = std::make_unique<OpenapiV2Stream>(exchange, protobuf);
  OpenapiV2Stream& answer = *stream;
  exchange.stream = std::move(stream);
  answer.run(std::move(reply.headers));
  return Next::kDone;
}

// /openapi/v3, /openapi/v3/api/v1, /openapi/v3/apis/G/V. With the right hash an answer never
// changes.
Reply Pages::openapi(const Request& request) {
  const std::vector<std::string_view> parts =
      split(std::string_view(request.http.path).substr(1), '/');
  if (parts.size() == 2) return document(request, &documents_.openapi_v3_index());
  const api::ServedDocument* found = nullptr;
  if (parts.size() == 4 && parts[2] == "api") found = documents_.openapi_v3("", parts[3]);
  if (parts.size() == 5 && parts[2] == "apis") found = documents_.openapi_v3(parts[3], parts[4]);
  Reply reply = document(request, found);
  const bool current = found != nullptr && parameter(request, "hash") == found->hash;
  documents_.forget_openapi();  // large, and asked for once by each client
  if (current) {
    reply.headers.push_back({"cache-control", "public, immutable, max-age=31536000"});
  }
  return reply;
}

}  // namespace coracle::apiserver
