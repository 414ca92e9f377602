// SPDX-License-Identifier: GPL-2.0-or-later
#include "backup/s3/signature.h"

#include <algorithm>

#include "base/bytes.h"
#include "pki/digest.h"

namespace coracle::backup {

std::string basic_iso8601(Wall at) {
  std::string time = rfc3339(at);
  std::erase_if(time, [](char c) { return c == '-' || c == ':'; });
  return time;
}

void sign_s3_request(http::ClientRequest& request,
                     const SignedContent& content,
                     const S3Credentials& credentials,
                     std::string_view region,
                     Wall now) {
  const std::string time = basic_iso8601(now);
  const std::string body_digest = hex(content.body_sha256);
  request.headers = {{"x-amz-content-sha256", body_digest}, {"x-amz-date", time}};
  if (!credentials.session_token.empty())
    request.headers.push_back({"x-amz-security-token", credentials.session_token});

  const std::string_view target = request.url.target;
  const std::string_view path = target.substr(0, target.find('?'));
  const std::string_view query = target.substr(std::min(path.size() + 1, target.size()));
  std::string canonical = join({request.method, "\n", path, "\n", query, "\n"});
  std::vector<http::Header> covered = request.headers;
  covered.insert(covered.begin(), {"host", request.url.authority()});
  if (!content.body_md5.empty()) {
    request.headers.push_back({"content-md5", base64(content.body_md5)});
    covered.insert(covered.begin(), request.headers.back());
  }
  std::string names;
  for (const http::Header& header : covered) {
    canonical += join({header.name, ":", header.value, "\n"});
    names.append(names.empty() ? "" : ";").append(header.name);
  }
  canonical += join({"\n", names, "\n", body_digest});

  const std::string scope = join({time.substr(0, 8), "/", region, "/s3/aws4_request"});
  std::string key = "AWS4" + credentials.secret_key;
  for (const std::string_view step : split(scope, '/'))
    key = pki::hmac_sha256(key, step);
  const std::string signature = hex(pki::hmac_sha256(
      key, join({"AWS4-HMAC-SHA256\n", time, "\n", scope, "\n", hex(pki::sha256(canonical))})));
  request.headers.push_back(
      {"Authorization", join({"AWS4-HMAC-SHA256 Credential=", credentials.access_key, "/", scope,
                              ", SignedHeaders=", names, ", Signature=", signature})});
}

}  // namespace coracle::backup
