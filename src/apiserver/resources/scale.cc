// SPDX-License-Identifier: GPL-2.0-or-later
#include "apiserver/resources/scale.h"

#include <utility>

#include "api/kinds/cells.h"
#include "api/schema/errors.h"
#include "api/schema/processing.h"
#include "api/selector.h"
#include "apiserver/admission/reviewed_object.h"
#include "apiserver/format.h"
#include "apiserver/rest/decode.h"
#include "apiserver/rest/managed_fields.h"
#include "apiserver/rest/metadata.h"
#include "base/bytes.h"
#include "json/query.h"

namespace coracle::apiserver {
namespace {

constexpr int64_t kReplicasMax = 0x7fffffff;

constexpr api::Column kScaleColumns[] = {
    {.name = "Desired", .cell = api::number_at<"spec.replicas">, .type = "integer"},
    {.name = "Available", .cell = api::number_at<"status.replicas">, .type = "integer"},
    api::kAgeColumn,
};
constexpr api::Kind kScaleTable{.group = "autoscaling",
                                .version = "v1",
                                .name = "Scale",
                                .plural = {},
                                .singular = {},
                                .columns = kScaleColumns};

std::string selector_text(json::Node selector) {
  if (selector.is_string()) return std::string(selector.string());  // custom resources
  return api::LabelSelector::from_object(selector).text();
}

void build_scale(json::Node scale, const api::Kind& kind, json::Node object, uint64_t version) {
  scale.set("kind", "Scale");
  scale.set("apiVersion", "autoscaling/v1");
  const json::Node from = object["metadata"];
  const json::Node metadata = scale.object("metadata");
  for (const char* name : {"name", "namespace", "uid"})
    metadata.set(name, from[name]);
  metadata.set("resourceVersion", std::to_string(version));
  metadata.set("creationTimestamp", from["creationTimestamp"]);
  const json::Node spec = scale.object("spec");
  spec.set("replicas", at_path(object, kind.scale.spec_replicas).integer());
  const json::Node status = scale.object("status");
  status.set("replicas", at_path(object, kind.scale.status_replicas).integer());
  const std::string selector = selector_text(at_path(object, kind.scale.selector));
  if (!selector.empty()) status.set("selector", selector);
}

void set_at_path(json::Node object, std::string_view path, int64_t value) {
  const std::vector<std::string_view> steps = split(path, '.');
  for (size_t at = 0; at + 1 < steps.size(); ++at)
    object = object.object(steps[at]);
  object.set(steps.back(), value);
}

Result<int64_t> wanted_replicas(const Request& request, json::Node scale) {
  const json::Node replicas = scale["spec"]["replicas"];
  if (replicas && !replicas.is_integer()) {
    return fail(Code::kBadRequest,
                "Scale in version \"autoscaling/v1\" cannot be handled as a "
                "Scale: spec.replicas must be a whole number");
  }
  const int64_t wanted = replicas.integer();
  if (wanted >= 0 && wanted <= kReplicasMax) return wanted;
  api::Errors errors;
  errors.invalid("spec.replicas", wanted, "must be greater than or equal to 0");
  return errors.to_error("Scale.autoscaling", request.name);
}

// A version in the Scale is a precondition on the object.
Result<> check_version(Request& request, json::Node scale) {
  const std::string_view given = scale["metadata"]["resourceVersion"].string();
  const std::string_view uid = scale["metadata"]["uid"].string();
  request.unconditional = given.empty();
  const bool stale = !given.empty() && parse_unsigned(given) != request.stored->version();
  if (stale || (!uid.empty() && uid != request.stored->uid())) {
    return conflict(qualified_resource(request.group, request.resource), request.name,
                    kObjectModified);
  }
  return {};
}

}  // namespace

Result<Next> read_scale(Parts& parts, Exchange& exchange) {
  Request& request = exchange.request;
  const Result<Format> format = negotiate(request);
  const bool as_table = format && format->shape == Shape::kTable;
  if (!as_table) TRY(accept_json(request));
  TRY(load_stored(parts, request));
  Reply reply = show_scale(parts, request, request.stored);
  if (as_table) {
    const std::string scale = std::exchange(reply.text, {});
    append_formatted(reply.text, {&kScaleTable, scale}, *format, parts.clock.wall());
  }
  exchange.reply(std::move(reply));
  return Next::kDone;
}

Result<> take_scale(const Request& request, json::Node applied) {
  const int64_t replicas = TRY(wanted_replicas(request, applied));
  for (const json::Node child : applied)
    applied.remove_child(child);
  applied.set("kind", std::string_view(request.kind->name));
  applied.set("apiVersion", std::string_view(api::group_version(*request.kind)));
  set_at_path(applied, request.kind->scale.spec_replicas, replicas);
  return {};
}

Result<> decode_scale(Parts& parts, Request& request) {
  request.success_code = 200;
  if (request.verb == Verb::kPatch) TRY(read_patch_type(request));
  if (request.verb == Verb::kPatch && request.patch_type == PatchType::kApply)
    return decode_applied(parts, request);
  TRY(load_stored(parts, request));
  json::Tree tree;
  json::Node scale = tree.make_object();
  if (request.verb == Verb::kPatch) {
    build_scale(scale, *request.kind, request.old, request.stored->version());
    TRY(apply_patch(parts, request, scale, {}));
  } else {
    TRY(decode_body(request, {"autoscaling/v1", "Scale"}));
    scale = request.body;
  }
  request.object = request.object_tree.make_root(request.old);
  if (has_mutators(parts)) request.sent = request.object_tree.detached(scale);
  return set_scale(request, scale);
}

Result<> set_scale(Request& request, json::Node scale) {
  TRY(check_version(request, scale));
  const int64_t replicas = TRY(wanted_replicas(request, scale));
  set_at_path(request.object, request.kind->scale.spec_replicas, replicas);
  return {};
}

json::Node scale_of(const Request& request, json::Node object, json::Tree& tree) {
  build_scale(tree.make_object(), *request.kind, object, request.stored->version());
  return tree.root();
}

// apimachinery pkg/util/managedfields/scalehandler.go ToSubresource
void show_scale_managers(const Request& request,
                         std::vector<api::ManagedEntry> entries,
                         json::Node scale) {
  const api::FieldStep replicas{"f:replicas", {.member = true}};
  const api::FieldStep spec{"f:spec", {&replicas, 1}};
  for (api::ManagedEntry& entry : entries) {
    const api::FieldSet* owned = &entry.fields;
    for (const std::string_view step : split(request.kind->scale.spec_replicas, '.'))
      owned = owned == nullptr ? nullptr : owned->find(join({"f:", step}));
    entry.api_version = "autoscaling/v1";
    entry.own(owned == nullptr ? api::FieldSet() : api::FieldSet{&spec, 1});
  }
  api::write_managed(scale.object("metadata"), std::move(entries));
}

Reply show_scale(Parts&, const Request& request, api::ObjectRef object) {
  json::Tree stored;
  json::Tree tree;
  const json::Node scale = tree.make_object();
  build_scale(scale, *request.kind, object->parse(stored), object->version());
  Reply reply;
  reply.text = json::write(scale);
  reply.in_process = std::move(object);
  return reply;
}

}  // namespace coracle::apiserver
