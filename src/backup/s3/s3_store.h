// SPDX-License-Identifier: GPL-2.0-or-later
// One folder of an S3 bucket. Requests are signed with the server's time, not the device's, and are
// repeated after a failure of the network. Until the server has answered once, nothing is repeated,
// so that a wrong endpoint fails at once.
#pragma once

#include "backup/repository/object_store.h"
#include "backup/repository/rate_limit.h"
#include "backup/s3/signature.h"

namespace coracle::backup {

struct S3Location {
  http::Url bucket_url;  // Its target ends with a slash.
  std::string bucket;
  std::string folder;  // empty, or with a final slash
  std::string region;
  S3Credentials credentials;
  http::ProxySettings proxies;
  std::string ca_pem;
  std::vector<std::string> ca_bundles;  // without ca_pem, the first of these files that exists
  bool unverified = false;
  Duration timeout;  // for each MiB of a request, including its retries
};

class S3Store final : public ObjectStore, http::TlsPolicy {
 public:
  S3Store(
      S3Location location, port::JobContext& context, port::Disk& disk, Wall now, RateLimit rate);

  Result<> put(std::string_view path,
               const node::ScratchFile& body,
               std::string_view sha256) override;
  Result<> get(std::string_view path, port::Extent range, node::ScratchFile& out) override;
  Result<bool> exists(std::string_view path) override;
  Result<> remove(std::string_view path) override;
  Result<ObjectPage> list_page(std::string_view prefix,
                               Listing listing,
                               std::string_view token) override;
  Wall now() const override { return client_.wall() + clock_offset_; }
  std::string url_of(std::string_view path) const override;

 private:
  struct Operation {
    std::string_view method;
    std::string_view path;
    std::string_view query = {};  // If it is set, the request goes to the bucket.
    http::RequestBody* body = nullptr;
    SignedContent content = {};
    node::ScratchFile* out = nullptr;
    port::Extent range = {};  // of the response, for `out`
  };

  Result<http::TlsClientOptions> tls_options(const http::Url& url) override;
  Result<> perform(Operation operation);
  Result<> attempt(http::ClientRequest& request, const Operation& operation);
  Result<> receive(port::Extent range, node::ScratchFile& out);

  const S3Location location_;
  port::JobContext& context_;
  port::Disk& disk_;
  RateLimit rate_;
  http::BlockingClient client_;
  Duration clock_offset_;
  bool has_succeeded_ = false;
};

}  // namespace coracle::backup
