// SPDX-License-Identifier: GPL-2.0-or-later
#include "api/device/claims.h"

#include "base/bytes.h"

namespace coracle::api {

std::string_view resource_claim_name(json::Node pod, json::Node entry) {
  if (entry["resourceClaimName"]) return entry["resourceClaimName"].string();
  for (const json::Node status : pod["status"]["resourceClaimStatuses"]) {
    if (status["name"].string() == entry["name"].string())
      return status["resourceClaimName"].string();
  }
  return {};
}

bool uses_resource_claim(json::Node pod, std::string_view name) {
  for (const json::Node entry : pod["spec"]["resourceClaims"]) {
    if (resource_claim_name(pod, entry) == name) return true;
  }
  return false;
}

bool is_claim_reserved_for(json::Node claim, std::string_view pod_uid) {
  for (const json::Node consumer : claim["status"]["reservedFor"]) {
    if (consumer["uid"].string() == pod_uid) return true;
  }
  return false;
}

std::string slice_name_prefix(std::string_view node) {
  constexpr size_t kNodeBytesMax = 220;
  if (node.size() <= kNodeBytesMax) return join({node, kSliceNameMark});
  return join({node.substr(0, kNodeBytesMax), std::to_string(crc32c(node)), kSliceNameMark});
}

}  // namespace coracle::api
