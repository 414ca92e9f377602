// SPDX-License-Identifier: GPL-2.0-or-later
// Image references as distribution/reference reads them: "busybox" is
// docker.io/library/busybox:latest.
#pragma once

#include <string>
#include <string_view>

#include "base/result.h"

namespace coracle::api {

struct ImageReference {
  std::string domain;  // "docker.io", "registry.example:5000"
  std::string path;    // "library/busybox"
  std::string tag;     // empty if none was written
  std::string digest;  // likewise

  std::string repository() const { return domain + "/" + path; }
  std::string name() const;  // as normal_image_name() returns it
};

Result<ImageReference> parse_image_reference(std::string_view name);
bool is_sha256_digest(std::string_view digest);  // "sha256:" and 64 hex digits
bool is_image_tag(std::string_view tag);

// Full form with domain and with tag or digest (a digest wins over a tag). 400: not a reference;
// the message is upstream's for InvalidImageName.
Result<std::string> normal_image_name(std::string_view name);

}  // namespace coracle::api
