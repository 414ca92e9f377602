// SPDX-License-Identifier: GPL-2.0-or-later
#include "api/kinds/resource/pod_claims.h"

#include <set>

#include "api/kinds/checks.h"
#include "base/bytes.h"

namespace coracle::api {
namespace {

void check_claim_source(json::Node entry, std::string_view path, Errors& errors) {
  const json::Node claim = entry["resourceClaimName"];
  const json::Node model = entry["resourceClaimTemplateName"];
  if (claim && model) {
    errors.invalid(path, entry,
                   "at most one of `resourceClaimName` or `resourceClaimTemplateName` may be "
                   "specified");
  } else if (!claim && !model) {
    errors.invalid(path, entry,
                   "must specify one of: `resourceClaimName`, `resourceClaimTemplateName`");
  }
  for (const json::Node name : {claim, model}) {
    if (name) check_subdomain_name(name, field(path, name.key()), errors);
  }
}

void check_container_claims(json::Node claims,
                            const std::set<std::string_view>& entries,
                            std::string_view path,
                            Errors& errors) {
  std::set<std::string_view> whole;
  std::set<std::string_view> named;
  std::set<std::string> requests;
  size_t index = 0;
  for (const json::Node claim : claims) {
    const std::string at = item(path, index++);
    const std::string_view name = claim["name"].string();
    const json::Node request = claim["request"];
    if (name.empty()) {
      errors.required(at);
      continue;
    }
    const bool is_whole = request.string().empty();
    if (!is_whole) check_label_name(request, field(at, "request"), errors);
    const bool is_repeated = !requests.insert(join({name, "/", request.string()})).second;
    if (is_repeated || (is_whole ? named : whole).contains(name))
      errors.duplicate(at, claim["name"]);
    named.insert(name);
    if (is_whole) whole.insert(name);
    if (!entries.contains(name)) errors.not_found(at, name);
  }
}

}  // namespace

void check_pod_claims(json::Node spec, std::string_view path, Errors& errors) {
  std::set<std::string_view> entries;
  size_t index = 0;
  for (const json::Node entry : spec["resourceClaims"]) {
    const std::string at = item(field(path, "resourceClaims"), index++);
    const json::Node name = entry["name"];
    if (name.string().empty()) {
      errors.required(field(at, "name"));
    } else if (!entries.insert(name.string()).second) {
      errors.duplicate(field(at, "name"), name);
    } else {
      check_label_name(name, field(at, "name"), errors);
    }
    check_claim_source(entry, at, errors);
  }
  for (const std::string_view list : {"initContainers", "containers"}) {
    index = 0;
    for (const json::Node container : spec[list]) {
      if (const json::Node claims = container["resources"]["claims"]) {
        check_container_claims(claims, entries,
                               field(item(field(path, list), index), "resources.claims"), errors);
      }
      ++index;
    }
  }
}

}  // namespace coracle::api
