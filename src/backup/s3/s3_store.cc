// SPDX-License-Identifier: GPL-2.0-or-later
#include "backup/s3/s3_store.h"

#include "backup/s3/responses.h"
#include "base/backoff.h"
#include "base/bytes.h"
#include "http/syntax.h"
#include "pki/digest.h"

namespace coracle::backup {
namespace {

constexpr size_t kS3ErrorBytesMax = 16 * 1024;
constexpr size_t kS3PageBytesMax = 512 * 1024;
constexpr uint64_t kBytesPerTimeout = 1024 * 1024;
constexpr Wall kS3DateMax = unix_time(7'000'000'000);  // Sums of later times could overflow.

std::string encode_s3_key(std::string_view key) {
  std::string encoded;
  for (const std::string_view segment : split(key, '/'))
    encoded.append(http::percent_encode(segment)).append("/");
  encoded.pop_back();
  return encoded;
}

class PacedBody final : public http::RequestBody {
 public:
  PacedBody(const node::ScratchFile& file, RateLimit& rate) : file_(file), rate_(rate) {}

  uint64_t size() const override { return file_.size(); }
  Result<> read_at(uint64_t offset, char* out, size_t bytes) override {
    TRY(rate_.admit(bytes));
    return file_.read_at(offset, out, bytes);
  }

 private:
  const node::ScratchFile& file_;
  RateLimit& rate_;
};

}  // namespace

S3Store::S3Store(
    S3Location location, port::JobContext& context, port::Disk& disk, Wall now, RateLimit rate)
    : location_(std::move(location)),
      context_(context),
      disk_(disk),
      rate_(rate),
      client_(context, location_.proxies, *this, now) {}

std::string S3Store::url_of(std::string_view path) const {
  return join({"s3://", location_.bucket, "/", location_.folder, path});
}

Result<http::TlsClientOptions> S3Store::tls_options(const http::Url&) {
  http::TlsClientOptions options;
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

Result<> S3Store::receive(port::Extent range, node::ScratchFile& out) {
  TRY(out.truncate(0));
  char buffer[16 * 1024];
  while (const size_t got = TRY(client_.read(buffer, sizeof buffer))) {
    TRY(rate_.admit(got));
    const auto skipped = static_cast<size_t>(std::min<uint64_t>(range.offset, got));
    range.offset -= skipped;
    const auto wanted =
        static_cast<size_t>(std::min<uint64_t>(range.size - out.size(), got - skipped));
    TRY(out.append({buffer + skipped, wanted}));
    if (skipped + wanted < got) break;
  }
  return {};
}

Result<> S3Store::attempt(http::ClientRequest& request, const Operation& operation) {
  sign_s3_request(request, operation.content, location_.credentials, location_.region, now());
  port::Extent range = operation.range;
  if (operation.out != nullptr && operation.query.empty())
    request.headers.push_back({"range", join({"bytes=", std::to_string(range.offset), "-",
                                              std::to_string(range.offset + range.size - 1)})});
  const http::ResponseHead head = TRY(client_.send(request));
  const Wall date = http::parse_http_date(head.header("date")).value_or(Wall{});
  if (date > Wall{} && date < kS3DateMax) clock_offset_ = date - client_.wall();
  if (head.status / 100 != 2) {
    const Result<std::string> text = client_.read_whole(kS3ErrorBytesMax);
    if (head.status == 416 && operation.out != nullptr) return operation.out->truncate(0);
    return s3_error(head, text ? std::string_view(*text) : std::string_view(),
                    location_.credentials);
  }
  has_succeeded_ = true;
  if (head.status == 206) range.offset = 0;  // Otherwise the server has ignored the range.
  if (operation.out != nullptr) return receive(range, *operation.out);
  TRY(client_.read_whole(kS3ErrorBytesMax));
  return {};
}

Result<> S3Store::perform(Operation operation) {
  if (operation.body == nullptr) operation.content.body_sha256 = pki::sha256({});
  // The range of an object of unknown size is much larger than that object.
  const uint64_t bytes = operation.body != nullptr
                             ? operation.body->size()
                             : std::min(operation.range.size, 16 * kBytesPerTimeout);
  const auto timeouts = static_cast<int64_t>(std::max<uint64_t>(bytes / kBytesPerTimeout, 1));
  const Mono deadline = context_.now() + location_.timeout * timeouts + rate_.time_for(bytes);
  http::ClientRequest request{.method = operation.method,
                              .url = location_.bucket_url,
                              .streamed_body = operation.body,
                              .deadline = deadline};
  request.url.target += operation.query.empty()
                            ? encode_s3_key(join({location_.folder, operation.path}))
                            : join({"?", operation.query});
  Backoff backoff(milliseconds(250), seconds(10));
  bool has_corrected_clock = false;
  while (true) {
    TRY(context_.check_cancelled());
    const Duration offset = clock_offset_;
    Result<> outcome = attempt(request, operation);
    if (outcome) return outcome;
    const bool was_skewed = std::abs(clock_offset_.seconds() - offset.seconds()) > 60;
    if (was_skewed && !std::exchange(has_corrected_clock, true)) continue;
    const Code code = outcome.error().code;
    const bool may_pass = has_succeeded_ && (code == Code::kUnavailable || code == Code::kTimeout);
    if (!may_pass || context_.now() + backoff.next() >= deadline)
      return std::move(outcome).with(join({operation.method, " ", url_of(operation.path)}));
    TRY(context_.wait(backoff.delay()));
  }
}

// Every server compares Content-MD5 with the body, and AWS demands it in buckets with Object Lock.
Result<> S3Store::put(std::string_view path,
                      const node::ScratchFile& body,
                      std::string_view sha256) {
  pki::Md5 md5;
  TRY(body.for_each_piece([&](std::string_view piece) -> Result<> {
    md5.add(piece);
    return {};
  }));
  PacedBody paced(body, rate_);
  return perform({.method = "PUT",
                  .path = path,
                  .body = &paced,
                  .content = {std::string(sha256), md5.finish()}});
}

Result<> S3Store::get(std::string_view path, port::Extent range, node::ScratchFile& out) {
  return perform({.method = "GET", .path = path, .out = &out, .range = range});
}

Result<bool> S3Store::exists(std::string_view path) {
  Result<> outcome = perform({"HEAD", path});
  if (outcome || outcome.error().code == Code::kNotFound) return outcome.has_value();
  return std::move(outcome).error();
}

Result<> S3Store::remove(std::string_view path) {
  Result<> outcome = perform({"DELETE", path});
  if (outcome || outcome.error().code == Code::kNotFound) return {};
  return outcome;
}

Result<ObjectPage> S3Store::list_page(std::string_view prefix,
                                      Listing listing,
                                      std::string_view token) {
  std::string query = join(
      {listing == Listing::kChildren ? "delimiter=%2F&" : "",
       "list-type=2&max-keys=200&prefix=", http::percent_encode(join({location_.folder, prefix}))});
  if (!token.empty())
    query = join({"continuation-token=", http::percent_encode(token), "&", query});
  node::ScratchFile xml;
  TRY(perform({.method = "GET",
               .path = prefix,
               .query = query,
               .out = &xml,
               .range = {0, kS3PageBytesMax}}));
  return parse_s3_listing(TRY(xml.read_text(0, static_cast<size_t>(xml.size()))),
                          static_cast<size_t>(std::ranges::count(location_.folder, '/')));
}

}  // namespace coracle::backup
