// SPDX-License-Identifier: GPL-2.0-or-later
#include "image/node/registry/registry_session.h"

#include <set>

#include "base/bytes.h"
#include "http/syntax.h"
#include "image/api/string_list.h"
#include "image/node/registry/registry_response.h"
#include "image/node/registry/response_body.h"

namespace coracle::node {
namespace {

constexpr size_t kRedirectsMax = 10;
constexpr size_t kBusyRetriesMax = 3;
constexpr Duration kBusyWaitMax = seconds(30);  // in all; a longer wait is the caller's back-off
constexpr size_t kSmallBodyBytesMax = 256 * 1024;
constexpr size_t kPemBytesMax = 4 * 1024 * 1024;

bool is_busy(int status) {
  return status == 429 || status == 500 || status == 502 || status == 503 || status == 504;
}

std::string basic_authorization(const Credential& credential) {
  return "Basic " + base64(join({credential.username, ":", credential.password}));
}

void add_parameter(std::string& form, std::string_view name, std::string_view value) {
  if (!value.empty())
    form += join({form.empty() ? "" : "&", name, "=", http::percent_encode(value)});
}

// The scope of the challenge is not always the repository's (ECR Public asks for "aws"), so both
// are requested, as containerd does.
Result<http::ClientRequest> token_request(const AuthChallenge& challenge,
                                          const Credential& credential,
                                          const std::string& repository) {
  http::ClientRequest request{
      .url = TRY(
          http::parse_url(challenge.parameter("realm")).with("invalid realm in WWW-Authenticate"))};
  std::vector<std::string> scopes;
  const std::string asked = challenge.parameter("scope");
  for (const std::string_view scope : split(asked, ' '))
    add_once(scopes, scope);
  if (!repository.empty()) add_once(scopes, join({"repository:", repository, ":pull"}));
  std::string form;
  add_parameter(form, "service", challenge.parameter("service"));
  for (const std::string& scope : scopes)
    add_parameter(form, "scope", scope);
  if (!credential.identity_token.empty()) {
    add_parameter(form, "grant_type", "refresh_token");
    add_parameter(form, "client_id", "coracle");
    add_parameter(form, "refresh_token", credential.identity_token);
    request.method = "POST";
    request.headers.push_back({"Content-Type", "application/x-www-form-urlencoded"});
    request.body = std::move(form);
    return request;
  }
  std::string& target = request.url.target;
  if (!form.empty()) target += join({target.find('?') == std::string::npos ? "?" : "&", form});
  if (!credential.empty())
    request.headers.push_back({"Authorization", basic_authorization(credential)});
  return request;
}

Error insecure_url(const http::Url& url) {
  return fail(Code::kForbidden, join({"refused a redirect from HTTPS to ", url.redacted()}));
}

}  // namespace

// ghcr.io answers 404 to a client that does not accept the OCI types.
std::vector<http::Header> accept_manifests() {
  return {{"Accept",
           "application/vnd.oci.image.index.v1+json, application/vnd.oci.image.manifest.v1+json, "
           "application/vnd.docker.distribution.manifest.list.v2+json, "
           "application/vnd.docker.distribution.manifest.v2+json, */*"}};
}

bool is_registry_unreachable(const Error& error) {
  return error.code == Code::kUnavailable || error.code == Code::kTimeout ||
         error.code == Code::kTooManyRequests;
}

RegistrySession::RegistrySession(const RegistryContext& context,
                                 RegistryEndpoint endpoint,
                                 Credential credential)
    : context_(context),
      endpoint_(std::move(endpoint)),
      credential_(std::move(credential)) {}

http::BlockingClient& RegistrySession::client() {
  http::TlsPolicy& tls = *this;
  if (client_ == nullptr)
    client_ = std::make_unique<http::BlockingClient>(
        context_.worker, context_.access.proxies, tls,
        context_.now + (context_.worker.now() - context_.at));
  return *client_;
}

bool RegistrySession::is_unverified_loopback(const http::Url& url) const {
  return endpoint_.is_local_default && url.authority() == endpoint_.base.authority();
}

// A token service or a storage host without an entry of its own is trusted like the endpoint. The
// client certificate is a credential, and stays with the endpoint's host.
Result<http::TlsClientOptions> RegistrySession::tls_options(const http::Url& url) {
  const RegistryHost* own = context_.config.host(url);
  const RegistryHost* host = own != nullptr ? own : context_.config.host(endpoint_.base);
  if (host == nullptr) host = context_.config.wildcard_host();
  port::Disk& disk = context_.disk;
  http::TlsClientOptions options;
  if (host != nullptr && !host->cert_file.empty() &&
      (own != nullptr || url.host == endpoint_.base.host)) {
    options.certificate_pem = TRY(disk.read_file(host->cert_file, kPemBytesMax).with("cert_file"));
    options.key_pem = TRY(disk.read_file(host->key_file, kPemBytesMax).with("key_file"));
  }
  options.unverified =
      (host != nullptr && host->insecure_skip_verify) || is_unverified_loopback(url);
  if (options.unverified) return options;
  if (host != nullptr && !host->ca_file.empty()) {
    options.ca_pem = TRY(disk.read_file(host->ca_file, kPemBytesMax).with("ca_file")) + "\n";
    if (options.ca_pem.find("-----BEGIN CERTIFICATE-----") == std::string::npos ||
        options.ca_pem.find('\0') != std::string::npos)
      return fail(Code::kBadRequest,
                  join({"ca_file: ", host->ca_file, " is not a PEM certificate"}));
  }
  for (const std::string& path : context_.access.ca_bundles) {
    const Result<std::string> bundle = disk.read_file(path, kPemBytesMax);
    if (!bundle || bundle->empty()) continue;
    options.ca_pem += *bundle;
    break;
  }
  if (!options.ca_pem.empty()) return options;
  return fail(Code::kUnavailable,
              join({"this node has no CA certificates: install ca-certificates, "
                    "or set ca_file in ",
                    context_.access.config_path}));
}

Result<http::ResponseHead> RegistrySession::request(std::string_view method,
                                                    std::string_view path,
                                                    const std::vector<http::Header>& headers) {
  http::ClientRequest request{method, endpoint_.base, headers};
  request.url.target += join({"/", endpoint_.repository, "/", path});
  if (!endpoint_.mirrored.empty())
    request.url.target += "?ns=" + http::percent_encode(endpoint_.mirrored);
  Result<Response> response = send_patiently(request);
  if (!response && !has_response_ && endpoint_.is_local_default && endpoint_.base.tls &&
      endpoint_.base.port != 443) {
    endpoint_.base.tls = request.url.tls = false;
    response = send_patiently(request);
  }
  if (!response) return std::move(response).error();
  if (response->head.status / 100 != 2) return status_error(*response);
  return std::move(response->head);
}

Result<http::ResponseHead> RegistrySession::request_link(std::string_view target,
                                                         const std::vector<http::Header>& headers) {
  const http::Url url = TRY(http::resolve_url(TRY(http::parse_url(last_location_)), target));
  if (url.origin() != endpoint_.base.origin())
    return request_foreign(url.origin() + url.target, headers);
  Response response = TRY(send_patiently({"GET", url, headers}));
  if (response.head.status / 100 != 2) return status_error(response);
  return std::move(response.head);
}

// The image chooses the URL, so an error must not quote what that host has answered.
Result<http::ResponseHead> RegistrySession::request_foreign(
    std::string_view url, const std::vector<http::Header>& headers) {
  const http::Url parsed = TRY(http::resolve_url({}, url).with("URL of a foreign layer"));
  Response response = TRY(send_patiently({"GET", parsed, headers}));
  if (response.head.status / 100 == 2) return std::move(response.head);
  return response_error(response.head, {}, client().wall()).with(parsed.redacted());
}

Result<std::string> RegistrySession::read_document(const http::ResponseHead& head,
                                                   size_t bytes_max) {
  ResponseBody body(client(), context_.worker, has_content_encoding(head));
  return node::read_document(body, context_.worker, bytes_max);
}

Result<RegistrySession::Response> RegistrySession::send_patiently(
    const http::ClientRequest& request) {
  Duration waited;
  for (size_t retries = 0;; ++retries) {
    Response response = TRY(send_authorized(request));
    if (!is_busy(response.head.status) || retries == kBusyRetriesMax) return response;
    const Duration wait =
        retry_after(response.head, client().wall()).value_or(milliseconds(int64_t{250} << retries));
    waited = waited + wait;
    if (waited > kBusyWaitMax) return response;
    TRY(context_.worker.wait(wait));
  }
}

Result<RegistrySession::Response> RegistrySession::send_authorized(http::ClientRequest request) {
  const bool may_authorize = request.url.origin() == endpoint_.base.origin();  // not a foreign URL
  const size_t own_headers = request.headers.size();
  std::set<std::string> renewed;  // origins; each gets one new authorization for a request
  for (size_t redirects = 0; redirects <= kRedirectsMax;) {
    const std::string origin = request.url.origin();
    const auto known = authorizations_.find(origin);
    const bool is_known = known != authorizations_.end();
    if (is_known && known->second.expires && *known->second.expires <= context_.worker.now() &&
        renewed.insert(origin).second)
      TRY(authorize(request.url, known->second.challenge));
    request.headers.resize(own_headers);
    if (is_known) request.headers.push_back({"Authorization", known->second.header});
    http::ResponseHead head = TRY(send(request));
    if (http::is_redirect(head.status)) {
      request.url = TRY(redirect_target(request.url, head));
      ++redirects;
      continue;
    }
    std::optional<AuthChallenge> challenge;
    if (head.status == 401) challenge = preferred_challenge(head);
    // ECR Public answers an expired token with 400 and no challenge; others answer with 403.
    const bool is_denied = head.status == 400 || head.status == 401 || head.status == 403;
    if (!challenge && is_denied && is_known && known->second.expires)
      challenge = known->second.challenge;
    if (!may_authorize) challenge.reset();
    if (!challenge || !renewed.insert(origin).second) return Response{std::move(head), request.url};
    const std::string body = read_small_body();
    if (!TRY(authorize(request.url, std::move(*challenge))))
      return response_error(head, body, client().wall());
  }
  return fail(Code::kBadRequest, "too many redirects");
}

Result<http::ResponseHead> RegistrySession::send(const http::ClientRequest& request) {
  http::ClientRequest sent = request;
  sent.headers.push_back({"User-Agent", context_.access.user_agent});
  Result<http::ResponseHead> head = client().send(sent);
  last_location_ = request.url.origin() + request.url.target;
  last_status_ = head ? head->status : 0;
  has_response_ = has_response_ || head;
  // Whatever prevents a connection, such as a missing ca_file, says nothing about the image.
  if (!head && head.error().code != Code::kTimeout) head.error().code = Code::kUnavailable;
  if (head || request.url.origin() == endpoint_.base.origin()) return head;
  return std::move(head).with(request.url.origin());
}

// Reading the body also keeps the connection usable.
std::string RegistrySession::read_small_body() {
  Result<std::string> body = read_document({}, kSmallBodyBytesMax);
  return body ? std::move(*body) : std::string();
}

Result<http::Url> RegistrySession::redirect_target(const http::Url& from,
                                                   const http::ResponseHead& head) {
  read_small_body();
  const std::string_view location = head.header("location");
  if (location.empty()) return fail(Code::kBadRequest, "redirect without a Location header");
  http::Url to = TRY(http::resolve_url(from, location).with("redirect"));
  if (!to.tls && from.tls && endpoint_.base.tls) return insecure_url(to);
  return to;
}

// False: there is no credential that could answer the challenge.
Result<bool> RegistrySession::authorize(const http::Url& url, AuthChallenge challenge) {
  const bool is_endpoint = url.origin() == endpoint_.base.origin();
  const Credential credential = is_endpoint ? credential_ : Credential();
  sent_credential_ = sent_credential_ || !credential.empty();
  Authorization authorization{std::move(challenge), {}, {}};
  if (!credential.registry_token.empty()) {
    authorization.header = "Bearer " + credential.registry_token;
  } else if (authorization.challenge.scheme == "basic") {
    if (credential.empty()) return false;
    authorization.header = basic_authorization(credential);
  } else {
    const bool is_scoped = !is_endpoint && !authorization.challenge.parameter("scope").empty();
    const Mono asked = context_.worker.now();
    http::ClientRequest request = TRY(
        token_request(authorization.challenge, credential, is_scoped ? "" : endpoint_.repository));
    const BearerToken token = TRY(fetch_token(std::move(request)).with("fetch a token"));
    authorization.header = "Bearer " + token.text;
    authorization.expires = asked + token.lifetime;
  }
  authorizations_[url.origin()] = std::move(authorization);
  return true;
}

Result<BearerToken> RegistrySession::fetch_token(http::ClientRequest request) {
  if (!request.url.tls && endpoint_.base.tls) return insecure_url(request.url);
  for (size_t redirects = 0; redirects <= kRedirectsMax; ++redirects) {
    http::ResponseHead head = TRY(send(request));
    if (head.status / 100 == 2)
      return parse_token_response(TRY(read_document(head, kSmallBodyBytesMax)));
    if (!http::is_redirect(head.status)) return status_error({std::move(head), request.url});
    http::Url next = TRY(redirect_target(request.url, head));
    if (next.origin() != request.url.origin()) request = {};
    request.url = std::move(next);
  }
  return fail(Code::kBadRequest, "too many redirects");
}

Error RegistrySession::status_error(const Response& response) {
  Error error = response_error(response.head, read_small_body(), client().wall());
  if (response.url.origin() == endpoint_.base.origin()) return error;
  return std::move(error).with(response.url.origin());
}

}  // namespace coracle::node
