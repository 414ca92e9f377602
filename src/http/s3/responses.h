// SPDX-License-Identifier: GPL-2.0-or-later
// The XML documents of S3 that the client reads: listings and errors.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "http/blocking_client.h"

namespace coracle::http {

struct S3Page {
  std::vector<std::string> names;  // of objects and folders, without the path and a final slash
  std::string next;                // the continuation token; empty on the last page
};

Result<S3Page> parse_s3_listing(std::string_view xml);

// kUnavailable if a retry may help. It quotes only the error's code, because servers repeat
// credentials in the rest.
Error s3_error(const ResponseHead& head, std::string_view xml);

}  // namespace coracle::http
