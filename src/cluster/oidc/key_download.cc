// SPDX-License-Identifier: GPL-2.0-or-later
#include "cluster/oidc/key_download.h"

#include "api/oidc/web_token.h"
#include "base/bytes.h"
#include "http/blocking_client.h"

namespace coracle::cluster {

namespace {

constexpr size_t kProviderDocumentBytesMax = 128 * 1024;
constexpr size_t kProviderTreeBytesPerByte = 24;
constexpr size_t kProviderRedirectsMax = 5;
constexpr Duration kKeyDownloadTimeout = seconds(30);

class ProviderClient final : http::TlsPolicy {
 public:
  ProviderClient(const KeySource& source, port::Disk& disk, port::JobContext& worker, Wall now)
      : source_(source),
        disk_(disk),
        worker_(worker),
        deadline_(worker.now() + kKeyDownloadTimeout),
        client_(worker, source.proxies, *this, now) {}

  Result<json::Node> get(std::string_view url, json::Tree& tree);

 private:
  Result<http::TlsClientOptions> tls_options(const http::Url& url) override;

  const KeySource& source_;
  port::Disk& disk_;
  port::JobContext& worker_;
  const Mono deadline_;
  http::BlockingClient client_;
};

Result<http::TlsClientOptions> ProviderClient::tls_options(const http::Url&) {
  http::TlsClientOptions options;
  options.ca_pem = source_.ca_pem;
  for (const std::string& path : source_.system_bundles) {
    if (!options.ca_pem.empty()) break;
    if (Result<std::string> bundle = disk_.read_file(path, size_t{4} << 20))
      options.ca_pem = std::move(*bundle);
  }
  if (!options.ca_pem.empty()) return options;
  return fail(Code::kUnavailable,
              "this server has no CA certificates: install ca-certificates, or set oidc-ca-file");
}

Result<json::Node> ProviderClient::get(std::string_view url, json::Tree& tree) {
  http::ClientRequest request;
  request.url = TRY(http::parse_url(url));
  request.headers = {{"User-Agent", "coracle"}};
  request.deadline = deadline_;
  for (size_t redirects = 0;; ++redirects) {
    if (!request.url.tls) return fail(Code::kForbidden, "refused a URL without HTTPS");
    const http::ResponseHead head = TRY(client_.send(request));
    const std::string body = TRY(client_.read_whole(kProviderDocumentBytesMax));
    if (head.status == 200) {
      TRY(worker_.reserve_memory(body.size() * kProviderTreeBytesPerByte));
      return tree.parse(body);
    }
    if (head.status / 100 != 3 || redirects == kProviderRedirectsMax)
      return fail(Code::kUnavailable, "the response has status " + std::to_string(head.status));
    request.url = TRY(http::resolve_url(request.url, head.header("location")));
  }
}

}  // namespace

Result<std::string> download_keys(const KeySource& source,
                                  port::Disk& disk,
                                  port::JobContext& worker,
                                  Wall now) {
  ProviderClient client(source, disk, worker, now);
  std::string url = source.discovery_url;
  if (url.empty())
    url = join({source.issuer, source.issuer.ends_with('/') ? "" : "/",
                ".well-known/openid-configuration"});
  json::Tree tree;
  const json::Node provider = TRY(client.get(url, tree).with("discovery"));
  if (provider["issuer"].string() != source.issuer)
    return fail(Code::kInvalid, join({"discovery names another issuer: ",
                                      json::write(provider["issuer"]).substr(0, 200)}));
  url = provider["jwks_uri"].string();
  const json::Node keys = TRY(client.get(url, tree).with("jwks_uri"))["keys"];
  if (!keys.is_array()) return fail(Code::kInvalid, "jwks_uri: the response is not a JWK Set");
  api::take_web_keys(keys);
  return json::write(keys);
}

}  // namespace coracle::cluster
