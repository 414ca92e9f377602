// SPDX-License-Identifier: GPL-2.0-or-later
#include "apiserver/rest/object_limits.h"

#include "base/bytes.h"
#include "base/limits.h"
#include "json/extent.h"
#include "store/stored_size.h"

namespace coracle::apiserver {
namespace {

struct ObjectLimits {
  size_t bytes;
  size_t values;
};

constexpr ObjectLimits kClientLimits{limits::kObjectBytesMax, limits::kJsonNodesMax - 4096};
// A deletion adds a little more, and is not checked.
constexpr ObjectLimits kServerLimits{store::kStoredBytesMax - 4096, limits::kJsonNodesMax - 1024};

const ObjectLimits& limits_of(const Request& request) {
  if (request.creating()) return kClientLimits;
  const bool grows = request.effect.text.size() > request.stored->text().size();
  return grows && !request.http.path.empty() ? kClientLimits : kServerLimits;
}

Result<> too_many_values(const ObjectLimits& most) {
  return fail(Code::kTooLarge,
              join({"Request entity too large: the limit is 131072 keys in a map, and ",
                    std::to_string(most.values), " values, defaults included"}));
}

}  // namespace

bool changes_only_metadata(const Request& request) {
  for (const json::Node member : request.object) {
    if (member.key() != "metadata" && !json::equal(member, request.old[member.key()])) return false;
  }
  return true;
}

Result<> check_defaulted_size(const Request& request, json::Node object) {
  size_t values =
      json::extent_of(object).nodes - json::extent_of(object["metadata"]["managedFields"]).nodes;
  if (!request.writes_status()) values -= json::extent_of(object["status"]).nodes;
  if (values <= kServerLimits.values) return {};
  return too_many_values(kClientLimits);
}

bool fits_with_managed_fields(std::string_view text, json::Node object) {
  constexpr size_t kDepthMax =
      limits::kJsonDepthMax - 8;                 // Lists and watch events nest it further.
  if (text.size() < 6 * kDepthMax) return true;  // Each level takes `"f:":{}`.
  if (text.size() > kClientLimits.bytes) return false;
  const json::Extent extent = json::extent_of(object);
  return extent.depth <= kDepthMax && extent.nodes <= kClientLimits.values &&
         extent.keys <= limits::kJsonKeysMax;
}

Result<> check_object_limits(const Request& request) {
  const size_t bytes = request.effect.text.size();
  if (bytes < 2 * kClientLimits.values) return {};  // A value takes at least two bytes.
  const ObjectLimits& most = limits_of(request);
  if (bytes > most.bytes) {
    return fail(Code::kTooLarge, join({"Request entity too large: limit is ",
                                       std::to_string(most.bytes), " bytes for a stored object"}));
  }
  // Patches and protobuf can make what the JSON parser would refuse, and stored text must parse.
  const json::Extent extent = json::extent_of(request.object);
  if (extent.keys <= limits::kJsonKeysMax && extent.nodes <= most.values) return {};
  return too_many_values(most);
}

}  // namespace coracle::apiserver
