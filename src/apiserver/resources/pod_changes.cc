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

}  // namespace

void narrow_to_ephemeral_containers(Request& request) {
  const json::Node spec = start_over(request);
  request.object["spec"].set("ephemeralContainers", spec["ephemeralContainers"]);
}

void narrow_to_resize(Request& request) {
  const json::Node spec = start_over(request);
  for (const char* list : {"containers", "initContainers"}) {
    for (const json::Node container : request.object["spec"][list]) {
      for (const json::Node wanted : spec[list]) {
        if (wanted["name"].string() == container["name"].string())
          container.set("resources", wanted["resources"]);
      }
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
