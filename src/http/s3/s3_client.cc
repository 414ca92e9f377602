// SPDX-License-Identifier: GPL-2.0-or-later
#include "http/s3/s3_client.h"

#include <algorithm>
#include <cstdlib>
#include <utility>

#include "base/backoff.h"
#include "base/bytes.h"
#include "http/syntax.h"

namespace coracle::http {
namespace {

constexpr size_t kS3ErrorBytesMax = 16 * 1024;
constexpr size_t kS3PageBytesMax = 512 * 1024;
constexpr size_t kS3PagesMax = 1000;
constexpr size_t kS3ListingBytesMax = 1024 * 1024;     // of the names in memory
constexpr Wall kS3DateMax = unix_time(7'000'000'000);  // Sums of later times could overflow.

std::string encode_s3_key(std::string_view key) {
  std::string encoded;
  for (const std::string_view segment : split(key, '/'))
    encoded.append(percent_encode(segment)).append("/");
  encoded.pop_back();
  return encoded;
}

}  // namespace

std::string S3Location::url_of(std::string_view path) const {
  return join({"s3://", bucket, "/", folder, path});
}

S3Client::S3Client(S3Location location, port::JobContext& context, port::Disk& disk, Wall now)
    : location_(std::move(location)),
      context_(context),
      disk_(disk),
      client_(context, location_.proxies, *this, now) {}

Result<TlsClientOptions> S3Client::tls_options(const Url&) {
  TlsClientOptions options;
  options.unverified = location_.unverified;
  if (options.unverified) return options;
  options.ca_pem = location_.ca_pem;
  for (const std::string& path : location_.ca_bundles) {
    if (!options.ca_pem.empty()) break;
    if (Result<std::string> bundle = disk_.read_file(path)) options.ca_pem = std::move(*bundle);
  }
  if (!options.ca_pem.empty()) return options;
  return fail(
      Code::kConflict,
      "this device has no CA certificates: install ca-certificates, or set etcd-s3-endpoint-ca");
}

Result<std::string> S3Client::attempt(ClientRequest& request, size_t response_bytes_max) {
  sign_s3_request(request, location_.credentials, location_.region, server_time());
  const ResponseHead head = TRY(client_.send(request));
  const Wall date = parse_http_date(head.header("date")).value_or(Wall{});
  if (date > Wall{} && date < kS3DateMax) clock_offset_ = date - client_.wall();
  if (head.status / 100 != 2) {
    const Result<std::string> text = client_.read_whole(kS3ErrorBytesMax);
    return s3_error(head, text ? std::string_view(*text) : std::string_view());
  }
  has_succeeded_ = true;
  return client_.read_whole(response_bytes_max);
}

Result<std::string> S3Client::perform(const Operation& operation) {
  const Mono deadline = context_.now() + location_.timeout;
  ClientRequest request{.method = operation.method,
                        .url = location_.bucket_url,
                        .borrowed_body = operation.body,
                        .deadline = deadline};
  request.url.target += operation.query.empty()
                            ? encode_s3_key(join({location_.folder, operation.path}))
                            : join({"?", operation.query});
  Backoff backoff(milliseconds(250), seconds(10));
  bool has_corrected_clock = false;
  while (true) {
    TRY(context_.check_cancelled());
    const Duration offset = clock_offset_;
    Result<std::string> response = attempt(request, operation.response_bytes_max);
    if (response) return response;
    const bool was_skewed = std::abs(clock_offset_.seconds() - offset.seconds()) > 60;
    if (was_skewed && !std::exchange(has_corrected_clock, true)) continue;
    const Code code = response.error().code;
    const bool may_pass = has_succeeded_ && (code == Code::kUnavailable || code == Code::kTimeout);
    if (!may_pass || context_.now() + backoff.next() >= deadline)
      return std::move(response).error().with(
          join({operation.method, " ", location_.url_of(operation.path)}));
    TRY(context_.wait(backoff.delay()));
  }
}

Result<> S3Client::put(std::string_view path, std::string_view bytes) {
  TRY(perform({.method = "PUT", .path = path, .body = bytes}));
  return {};
}

Result<std::string> S3Client::get(std::string_view path, size_t bytes_max) {
  return perform({.method = "GET", .path = path, .response_bytes_max = bytes_max});
}

Result<> S3Client::check_exists(std::string_view path) {
  TRY(perform({"HEAD", path}));
  return {};
}

Result<> S3Client::remove(std::string_view path) {
  Result<std::string> response = perform({"DELETE", path});
  if (response || response.error().code == Code::kNotFound) return {};
  return std::move(response).error();
}

Result<S3Page> S3Client::list_page(std::string_view directory, std::string_view token) {
  std::string query = "delimiter=%2F&list-type=2&max-keys=200&prefix=" +
                      percent_encode(join({location_.folder, directory}));
  if (!token.empty()) query = join({"continuation-token=", percent_encode(token), "&", query});
  const std::string xml = TRY(perform({"GET", directory, query, {}, kS3PageBytesMax}));
  return parse_s3_listing(xml);
}

Result<std::vector<std::string>> S3Client::list(std::string_view directory) {
  std::vector<std::string> names;
  std::string token;
  size_t bytes = 0;
  for (size_t pages = 0; pages < kS3PagesMax && bytes < kS3ListingBytesMax; ++pages) {
    S3Page page = TRY(list_page(directory, token));
    for (std::string& name : page.names) {
      bytes += sizeof(std::string) + name.size();
      names.push_back(std::move(name));
    }
    if (page.next.empty()) {
      std::ranges::sort(names);
      names.erase(std::unique(names.begin(), names.end()), names.end());
      return names;
    }
    if (std::exchange(token, page.next) == page.next) break;
  }
  return fail(Code::kTooLarge, join({"the listing of ", location_.url_of(directory),
                                     " is too long; use a folder for each cluster"}));
}

}  // namespace coracle::http
