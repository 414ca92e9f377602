// SPDX-License-Identifier: GPL-2.0-or-later
// The XML documents of S3 that the client reads: listings and errors.
#pragma once

#include "backup/repository/object_store.h"
#include "backup/s3/signature.h"

namespace coracle::backup {

// The first `folder_depth` segments of each key are left out.
Result<ObjectPage> parse_s3_listing(std::string_view xml, size_t folder_depth);

// The code is kUnavailable if a retry may help. The message never holds the credentials.
Error s3_error(const http::ResponseHead& head,
               std::string_view xml,
               const S3Credentials& credentials);

}  // namespace coracle::backup
