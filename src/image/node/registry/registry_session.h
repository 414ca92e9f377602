// SPDX-License-Identifier: GPL-2.0-or-later
// Requests to one endpoint of a registry with one credential, following the OCI distribution
// specification: it answers Basic and Bearer challenges, renews tokens, follows redirects and waits
// as Retry-After asks. Runs on a worker.
//
// The credential goes only to the endpoint and to the token service that the endpoint names. A host
// that is reached by a redirect gets nothing but an anonymous token of its own.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "http/blocking_client.h"
#include "image/api/registry_config.h"
#include "image/node/registry/auth_challenge.h"
#include "image/node/registry/registry_response.h"

namespace coracle::node {

// How this node reaches registries.
struct RegistryAccess {
  std::string config_path;  // of registries.yaml
  http::ProxySettings proxies = {};
  std::vector<std::string> ca_bundles = {};  // the first one that exists is the system's
  std::string user_agent = "coracle";
};

struct RegistryContext {
  port::Disk& disk;
  port::JobContext& worker;
  const RegistryAccess& access;
  const RegistryConfig& config;
  Wall now;
  Mono at;  // the worker's time at `now`
};

std::vector<http::Header> accept_manifests();

// Whether the error says nothing about the image: the network or the registry is at fault.
bool is_registry_unreachable(const Error& error);

class RegistrySession final : http::TlsPolicy {
 public:
  RegistrySession(const RegistryContext& context, RegistryEndpoint endpoint, Credential credential);

  // `path` follows the repository: "manifests/1.0". Any status but 2xx is an error.
  Result<http::ResponseHead> request(std::string_view method,
                                     std::string_view path,
                                     const std::vector<http::Header>& headers);
  // A GET of the target of a Link header in the last response.
  Result<http::ResponseHead> request_link(std::string_view target,
                                          const std::vector<http::Header>& headers);
  // A GET of one of a foreign layer's URLs, or of last_location().
  Result<http::ResponseHead> request_foreign(std::string_view url,
                                             const std::vector<http::Header>& headers);
  Result<std::string> read_document(const http::ResponseHead& head, size_t bytes_max);
  http::BlockingClient& client();  // reads the body
  void disconnect() { client_.reset(); }
  const RegistryEndpoint& endpoint() const { return endpoint_; }
  bool has_sent_credential() const { return sent_credential_; }
  // Of the last request that was sent, after redirects. The status is 0 if it got no response.
  const std::string& last_location() const { return last_location_; }
  int last_status() const { return last_status_; }

 private:
  struct Authorization {
    AuthChallenge challenge;
    std::string header;
    std::optional<Mono> expires;
  };
  struct Response {
    http::ResponseHead head;
    http::Url url;  // after redirects
  };
  Result<http::TlsClientOptions> tls_options(const http::Url& url) override;
  bool is_unverified_loopback(const http::Url& url) const;
  Result<Response> send_patiently(const http::ClientRequest& request);
  Result<Response> send_authorized(http::ClientRequest request);
  Result<http::ResponseHead> send(const http::ClientRequest& request);
  Result<http::Url> redirect_target(const http::Url& from, const http::ResponseHead& head);
  Result<bool> authorize(const http::Url& url, AuthChallenge challenge);
  Result<BearerToken> fetch_token(http::ClientRequest request);
  std::string read_small_body();
  Error status_error(const Response& response);

  RegistryContext context_;
  RegistryEndpoint endpoint_;
  Credential credential_;
  std::unique_ptr<http::BlockingClient> client_;
  std::map<std::string, Authorization> authorizations_;  // by origin
  std::string last_location_;
  int last_status_ = 0;
  bool sent_credential_ = false;
  bool has_response_ = false;
};

}  // namespace coracle::node
