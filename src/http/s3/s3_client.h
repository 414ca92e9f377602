// SPDX-License-Identifier: GPL-2.0-or-later
// A blocking client for one folder of an S3 bucket. Objects are small enough to be held in memory,
// so each request can be repeated. Requests are signed with the server's time, not the device's.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "http/blocking_client.h"
#include "http/s3/responses.h"
#include "http/s3/signature.h"
#include "port/disk.h"

namespace coracle::http {

struct S3Location {
  Url bucket_url;  // its target ends with a slash
  std::string bucket;
  std::string folder;  // empty, or with a final slash
  std::string region;
  S3Credentials credentials;
  ProxySettings proxies;
  std::string ca_pem;
  std::vector<std::string> ca_bundles;  // without ca_pem, the first of these files that exists
  bool unverified = false;
  Duration timeout;  // of a request, including its retries

  std::string url_of(std::string_view path) const;  // s3://bucket/folder/path
};

// Paths are relative to the folder. Until the server has answered once, nothing is retried.
class S3Client final : TlsPolicy {
 public:
  S3Client(S3Location location, port::JobContext& context, port::Disk& disk, Wall now);

  Result<> put(std::string_view path, std::string_view bytes);
  Result<std::string> get(std::string_view path, size_t bytes_max);
  Result<> check_exists(std::string_view path);  // kNotFound otherwise
  Result<> remove(std::string_view path);        // An absent object is no error.
  // `directory` ends with a slash. Folders in it are listed, but not their contents.
  Result<S3Page> list_page(std::string_view directory, std::string_view token = {});
  Result<std::vector<std::string>> list(std::string_view directory);  // sorted

  Wall server_time() const { return client_.wall() + clock_offset_; }  // after a request
  const S3Location& location() const { return location_; }

 private:
  struct Operation {
    std::string_view method;
    std::string_view path;
    std::string_view query = {};  // If it is set, the request goes to the bucket.
    std::string_view body = {};
    size_t response_bytes_max = 16 * 1024;
  };
  Result<TlsClientOptions> tls_options(const Url& url) override;
  Result<std::string> perform(const Operation& operation);
  Result<std::string> attempt(ClientRequest& request, size_t response_bytes_max);

  const S3Location location_;
  port::JobContext& context_;
  port::Disk& disk_;
  BlockingClient client_;
  Duration clock_offset_;
  bool has_succeeded_ = false;
};

}  // namespace coracle::http
