// SPDX-License-Identifier: GPL-2.0-or-later
#include "apiserver/resources/subresources.h"

#include "api/conditions.h"
#include "api/schema/processing.h"
#include "apiserver/admission/node_restriction.h"
#include "apiserver/admission/pod_admission.h"
#include "apiserver/auth/authorizer.h"
#include "apiserver/auth/token_request.h"
#include "apiserver/options.h"
#include "apiserver/resources/evictions.h"
#include "apiserver/resources/pod_changes.h"
#include "apiserver/resources/pod_log.h"
#include "apiserver/resources/pod_stream.h"
#include "apiserver/resources/scale.h"
#include "apiserver/rest/decode.h"
#include "apiserver/rest/metadata.h"
#include "apiserver/status.h"
#include "base/bytes.h"

namespace coracle::apiserver {
namespace {

std::string resource_of(const Request& request, std::string_view subresource) {
  return join({qualified_resource(request.group, request.resource), "/", subresource});
}

Result<> decode_binding(Parts& parts, Request& request) {
  TRY(decode_body(request, {"v1", "Binding"}));
  // POST bindings, the old form, names the Pod in the body alone.
  if (request.name.empty()) request.name = std::string(request.body["metadata"]["name"].string());
  copy_topology(parts, request.body["target"]["name"].string(), request.body);
  return {};
}

Result<> check_binding(Parts& parts, Request& request) {
  const std::string_view named = request.body["metadata"]["name"].string();
  if (!named.empty() && named != request.name) {
    return fail(Code::kBadRequest, "name in URL does not match name in Binding object");
  }
  const std::string_view node = request.body["target"]["name"].string();
  const std::string_view target_kind = request.body["target"]["kind"].string();
  if (node.empty() || (!target_kind.empty() && target_kind != "Node")) {
    api::Errors errors;
    errors.required("target.name");
    return errors.to_error("Binding", request.name);
  }
  if (request.patched) copy_topology(parts, node, request.body);
  return {};
}

// registry/core/pod/storage BindingREST.setPodNodeAndMetadata
Result<> bind_pod(Parts& parts, Request& request) {
  TRY(load_stored(parts, request));
  const std::string resource = resource_of(request, "binding");
  if (request.stored->deleting()) {
    return conflict(
        resource, request.name,
        join({"pod ", request.name, " is being deleted, cannot be assigned to a host"}));
  }
  const std::string_view assigned = request.old["spec"]["nodeName"].string();
  if (!assigned.empty()) {
    return conflict(
        resource, request.name,
        join({"pod ", request.name, " is already assigned to node \"", assigned, "\""}));
  }
  if (request.old["spec"]["schedulingGates"].size() > 0) {
    return conflict(resource, request.name,
                    join({"pod ", request.name, " has non-empty .spec.schedulingGates"}));
  }
  const std::string_view uid = request.body["metadata"]["uid"].string();
  if (!uid.empty() && uid != request.stored->uid()) {
    return conflict(resource, request.name,
                    join({"Precondition failed: UID in precondition: ", uid,
                          ", UID in object meta: ", request.stored->uid()}));
  }
  request.object = request.object_tree.make_root(request.old);
  request.object["spec"].set("nodeName", request.body["target"]["name"]);
  for (const std::string_view map : {"annotations", "labels"}) {
    for (const json::Node each : request.body["metadata"][map])
      request.object["metadata"].object(map).set(each.key(), each);
  }
  request.object.object("status").remove("nominatedNodeName");
  api::set_pod_condition(request.object, {"PodScheduled", "True", {}, {}}, parts.clock.wall());
  request.success_code = 201;
  return admit_node_write(parts, request);
}

// registry/core/pod/storage EvictionREST
Result<> decode_eviction(Parts& parts, Request& request) {
  TRY(decode_body(request, {"policy/v1", "Eviction"}));
  return admit_node_delete(parts, request);
}

Result<> check_eviction(Parts&, Request& request) {
  const std::string_view name = request.body["metadata"]["name"].string();
  if (!name.empty() && name != request.name) {
    return fail(Code::kBadRequest, "name in URL does not match name in Eviction object");
  }
  return {};
}

// After admission: a webhook also hears of an eviction that a disruption budget refuses.
Result<> evict_pod(Parts& parts, Request& request) {
  TRY(read_delete_options(request.body["deleteOptions"], request));
  TRY(admit_node_delete(parts, request));  // the Pod may have been replaced meanwhile
  TRY(load_stored(parts, request));
  TRY(admit_eviction(parts.store, *request.stored, request.claims));
  request.evicting = true;
  request.success_code = 201;
  return {};
}

Reply show_success(Parts&, const Request& request, api::ObjectRef object) {
  Reply reply;
  reply.code = 201;
  reply.text = success_status(request, {}, 201);
  reply.in_process = std::move(object);
  return reply;
}

// registry/core/namespace/storage FinalizeREST: only spec.finalizers is taken
void narrow_to_finalizers(Request& request) {
  json::Tree tree;
  const json::Node finalizers = tree.make_root(request.object["spec"]["finalizers"]);
  for (const json::Node child : request.object) {
    if (child.key() == "spec" || child.key() == "status") request.object.remove_child(child);
  }
  request.object.set("spec", request.old["spec"]);
  request.object.set("status", request.old["status"]);
  request.object.object("spec").set("finalizers", finalizers);
  if (finalizers.size() == 0) request.object["spec"].remove("finalizers");
}

Result<> decode_nothing(Parts&, Request&) {
  return fail(Code::kMethodNotAllowed,
              "the server does not allow this method on the requested resource");
}

// The query says it all.
Result<> keep_no_body(Parts&, Request&) {
  return {};
}

using Name = api::Subresource;
constexpr Subresource kRows[] = {
    {Name::kNone, "", nullptr, decode_object, nullptr, nullptr},
    {Name::kStatus, "get,update,patch", nullptr, decode_object, nullptr, nullptr},
    {Name::kScale, "get,update,patch", read_scale, decode_scale, nullptr, show_scale},
    {Name::kBinding, "create", nullptr, decode_binding, nullptr, show_success, nullptr, nullptr,
     check_binding, bind_pod},
    {Name::kEviction, "create", nullptr, decode_eviction, nullptr, show_success, nullptr, nullptr,
     check_eviction, evict_pod},
    {Name::kToken, "create", nullptr, decode_token_request, answer_token_request, nullptr, nullptr,
     nullptr, check_token_request},
    {Name::kLog, "get", read_pod_log, decode_nothing, nullptr, nullptr},
    {Name::kFinalize, "update", nullptr, decode_object, nullptr, nullptr, nullptr,
     narrow_to_finalizers},
    {Name::kApproval, "get,update,patch", nullptr, decode_object, nullptr, nullptr},
    {Name::kExec, "create,get", nullptr, keep_no_body, stream_pod, nullptr},
    {Name::kAttach, "create,get", nullptr, keep_no_body, stream_pod, nullptr},
    {Name::kPortForward, "create,get", nullptr, keep_no_body, stream_pod, nullptr},
    {Name::kEphemeralContainers, "get,update,patch", nullptr, decode_object, nullptr, nullptr,
     validate_ephemeral_containers, narrow_to_ephemeral_containers},
    {Name::kResize, "get,update,patch", nullptr, decode_object, nullptr, nullptr, validate_resize,
     narrow_to_resize},
};

consteval bool every_subresource_has_its_row() {
  for (size_t at = 0; at < std::size(kRows); ++at) {
    if (static_cast<size_t>(kRows[at].which) != at) return false;
  }
  return std::size(kRows) == static_cast<size_t>(Name::kResize) + 1;
}
static_assert(every_subresource_has_its_row());

}  // namespace

const Subresource& subresource_row(api::Subresource which) {
  return kRows[static_cast<size_t>(which)];
}

Result<> check_subresource_verb(const Request& request) {
  const Subresource& row = subresource_row(request.subresource);
  if (set_contains(row.verbs, verb_name(request.verb))) return {};
  return fail(Code::kMethodNotAllowed,
              "the server does not allow this method on the requested resource");
}

}  // namespace coracle::apiserver
