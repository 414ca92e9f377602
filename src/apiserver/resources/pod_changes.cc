// SPDX-License-Identifier: GPL-2.0-or-later
#include "apiserver/resources/pod_changes.h"

#include "api/pod/pod_changes.h"

namespace coracle::apiserver {
namespace {

// Goes back to the Pod as it is stored. Returns the spec that was sent, which stays in the tree.
json::Node start_over(Request& request) {
  const json::Node spec = request.object["spec"];
  request.object = request.object_tree.make_root(request.old);
  return spec;
}

bool has_same_names(json::Node list, json::Node other) {
  json::Node at = other.first();
  for (const json::Node container : list) {
    if (!at || at["name"].string() != container["name"].string()) return false;
    at = at.next();
  }
  return !at;
}

}  // namespace

void narrow_to_ephemeral_containers(Request& request) {
  const json::Node spec = start_over(request);
  request.object["spec"].set("ephemeralContainers", spec["ephemeralContainers"]);
}

void narrow_to_resize(Request& request) {
  const json::Node spec = start_over(request);
  for (const char* list : {"containers", "initContainers"}) {
    const json::Node stored = request.object["spec"][list];
    if (!has_same_names(spec[list], stored)) {
      request.object["spec"].set(list, spec[list]);  // for validation to refuse
      continue;
    }
    json::Node wanted = spec[list].first();
    for (const json::Node container : stored) {
      container.set("resources", wanted["resources"]);
      container.set("resizePolicy", wanted["resizePolicy"]);
      wanted = wanted.next();
    }
  }
  request.object["spec"].set("resources", spec["resources"]);
}

Result<> validate_ephemeral_containers(const Request& request) {
  return api::validate_ephemeral_containers(request.object, request.old);
}

Result<> validate_resize(const Request& request) {
  return api::validate_resize(request.object, request.old);
}

}  // namespace coracle::apiserver
