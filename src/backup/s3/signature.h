// SPDX-License-Identifier: GPL-2.0-or-later
// AWS Signature Version 4 for S3.
#pragma once

#include <string>
#include <string_view>

#include "http/blocking_client.h"

namespace coracle::backup {

struct S3Credentials {
  std::string access_key;
  std::string secret_key;
  std::string session_token = {};
};

std::string basic_iso8601(Wall at);  // 20060102T150405Z

struct SignedContent {
  std::string body_sha256;
  std::string body_md5 = {};  // empty: the request has no body
};

// Replaces the request's headers. Its target must be canonical: percent-encoded, with the query's
// parameters sorted.
void sign_s3_request(http::ClientRequest& request,
                     const SignedContent& content,
                     const S3Credentials& credentials,
                     std::string_view region,
                     Wall now);

}  // namespace coracle::backup
