// SPDX-License-Identifier: GPL-2.0-or-later
#include "apiserver/resources/pod_changes.h"

#include "api/pod/pod_changes.h"
#include "apiserver/rest/decode.h"

namespace coracle::apiserver {
namespace {

// The Pod as stored; what the client sent is kept in `given`.
Result<json::Node> start_over(Parts& parts, Request& request, json::Tree& given) {
  TRY(decode_object(parts, request));
  const json::Node spec = given.make_root(request.object["spec"]);
  request.object = request.object_tree.make_root(request.old);
  return spec;
}

}  // namespace

Result<> decode_ephemeral_containers(Parts& parts, Request& request) {
  json::Tree given;
  const json::Node spec = TRY(start_over(parts, request, given));
  request.object["spec"].set("ephemeralContainers", spec["ephemeralContainers"]);
  return {};
}

Result<> decode_resize(Parts& parts, Request& request) {
  json::Tree given;
  const json::Node spec = TRY(start_over(parts, request, given));
  for (const char* list : {"containers", "initContainers"}) {
    for (const json::Node container : request.object["spec"][list]) {
      for (const json::Node wanted : spec[list]) {
        if (wanted["name"].string() == container["name"].string())
          container.set("resources", wanted["resources"]);
      }
    }
  }
  request.object["spec"].set("resources", spec["resources"]);
  return {};
}

Result<> validate_ephemeral_containers(const Request& request) {
  return api::validate_ephemeral_containers(request.object, request.old);
}

Result<> validate_resize(const Request& request) {
  return api::validate_resize(request.object, request.old);
}

}  // namespace coracle::apiserver
