// SPDX-License-Identifier: GPL-2.0-or-later
#include "apiserver/admission/reviewed_object.h"

#include "api/bodies.h"
#include "api/schema/errors.h"
#include "api/schema/processing.h"
#include "api/schema/zero_values.h"
#include "apiserver/admission/admission.h"
#include "apiserver/admission/admission_policies.h"
#include "apiserver/admission/connect_options.h"
#include "apiserver/admission/webhooks.h"
#include "apiserver/format.h"
#include "apiserver/resources/scale.h"
#include "apiserver/resources/subresources.h"
#include "apiserver/rest/decode.h"
#include "apiserver/rest/managed_fields.h"
#include "apiserver/rest/metadata.h"
#include "apiserver/rest/object_limits.h"
#include "base/bytes.h"
#include "json/merge.h"

namespace coracle::apiserver {
namespace {

constexpr api::Kind unstored(std::string_view group,
                             std::string_view name,
                             std::string_view plural,
                             bool namespaced = false) {
  return {group, "v1", name, plural, {}, {}, {}, namespaced};
}

constexpr api::Kind kUnstoredResources[] = {
    unstored("", "Binding", "bindings", true),
    unstored("authentication.k8s.io", "SelfSubjectReview", "selfsubjectreviews"),
    unstored("authentication.k8s.io", "TokenReview", "tokenreviews"),
    unstored("authorization.k8s.io", "LocalSubjectAccessReview", "localsubjectaccessreviews", true),
    unstored("authorization.k8s.io", "SelfSubjectAccessReview", "selfsubjectaccessreviews"),
    unstored("authorization.k8s.io", "SelfSubjectRulesReview", "selfsubjectrulesreviews"),
    unstored("authorization.k8s.io", "SubjectAccessReview", "subjectaccessreviews"),
};

// What Go writes for the zero value of a body, by the end of its kind. A patch relies on the
// parents of what it adds.
constexpr std::pair<std::string_view, std::string_view> kZeroBodies[] = {
    {"Scale", R"({"metadata":{},"spec":{},"status":{"replicas":0}})"},
    {"Binding", R"({"metadata":{},"target":{}})"},
    {"Eviction", R"({"metadata":{}})"},
    {"TokenRequest", R"({"metadata":{},"spec":{"audiences":null,"boundObjectRef":null},)"
                     R"("status":{"token":"","expirationTimestamp":null}})"},
    {"AccessReview", R"({"metadata":{},"spec":{},"status":{"allowed":false}})"},
    {"RulesReview", R"({"metadata":{},"spec":{},"status":{"resourceRules":null,)"
                    R"("nonResourceRules":null,"incomplete":false}})"},
    {"SelfSubjectReview", R"({"metadata":{},"status":{"userInfo":{}}})"},
    {"TokenReview", R"({"metadata":{},"spec":{},"status":{"user":{}}})"},
};

// What settle_create() and settle_update() overwrite. A POST loses the first ones before admission.
constexpr std::string_view kServerMetadata[] = {
    "uid",      "creationTimestamp", "deletionTimestamp", "deletionGracePeriodSeconds",
    "selfLink", "generation",        "resourceVersion"};
constexpr size_t kWipedOnCreate = 5;

bool is_scale(const Request& request) {
  return request.subresource == api::Subresource::kScale;
}

const api::Message& body_message(const Request& request) {
  if (request.connects()) return connect_options_message(request);
  if (is_scale(request)) return api::kScaleBody;
  return *api::find_body_message(request.body["apiVersion"].string(),
                                 request.body["kind"].string());
}

json::Node with_zero_values(json::Node body, json::Tree& tree) {
  for (const auto& [suffix, zero] : kZeroBodies) {
    if (!body["kind"].string().ends_with(suffix) || !tree.parse(zero)) continue;
    json::merge_patch(tree.root(), body);
    const json::Node spec = tree.root()["spec"];
    if (spec["replicas"].integer() == 0) spec.remove("replicas");
    return tree.root();
  }
  return tree.make_root(body);
}

json::Node reviewed_scale(Request& request, bool mutating, json::Tree& tree) {
  json::Tree own;
  const json::Node scale = mutating && request.sent ? own.make_root(request.sent)
                                                    : scale_of(request, request.object, own);
  if (mutating) show_scale_managers(request, request.managed, scale);
  return with_zero_values(scale, tree);
}

void set_type(const api::Kind& kind, json::Node object) {
  object.set("kind", kind.name);
  object.set("apiVersion", api::group_version(kind));
}

// What Go writes for the fields of a struct that are never omitted.
void add_zero_values(const api::Message& message, json::Node object) {
  for (const api::Field& field : message.fields) {
    if (api::is_struct_by_value(message, field))
      add_zero_values(*field.message, object.object(field.name));
    if (object[field.name] || field.shape != api::Shape::kOne) continue;
    if (!field.is_required && !field.is_listed) continue;
    if (field.type == api::Type::kString) object.set(field.name, "");
    if (field.type == api::Type::kInt32) object.set(field.name, 0);
  }
}

// A patch may add to the spec and the status also if the client has sent none.
void add_spec_and_status(const Request& request, json::Node object) {
  if (request.kind->is_custom) return;
  const api::Message& message = *request.kind->message;
  if (message.find("spec") != nullptr) object.object("spec");
  const api::Field* status = message.find("status");
  if (status == nullptr ||
      (object["status"] && json::equal(object["status"], request.old["status"])))
    return;
  add_zero_values(*status->message, object.object("status"));
  if (request.kind == &api::kNamespace && !object["status"]["phase"])
    object["status"].set("phase", "Active");
}

json::Node object_as_sent(Request& request, json::Tree& tree) {
  const bool whole = is_reviewed_as_sent(request);
  const json::Node object = tree.make_root(whole ? request.sent : request.object);
  if (!whole) {
    for (const std::string_view name : kServerMetadata)
      object["metadata"].set(name, request.sent["metadata"][name]);
    if (request.kind->has_status) object.set("status", request.sent["status"]);
  }
  set_type(*request.kind, object);
  api::apply_defaults(*request.kind, object);
  settle_zero_values(request, object);
  add_spec_and_status(request, object);
  show_managed(request, object["metadata"]);
  return object;
}

// apimachinery pkg/api/validation ValidateObjectMetaAccessorUpdate, for what settle_update() would
// put back.
Result<> check_identity(const Request& request, json::Node metadata, json::Node shown) {
  api::Errors errors;
  for (const std::string_view name :
       {"name", "uid", "deletionTimestamp", "deletionGracePeriodSeconds"}) {
    const json::Node value = metadata[name];
    const json::Node stored = request.old["metadata"][name];
    const bool restored =
        name == "name" ? false : !value || (name == "deletionTimestamp" && stored);
    if (!restored && !json::equal(value, stored) && !json::equal(value, shown[name]))
      errors.invalid(join({"metadata.", name}), value, "field is immutable");
  }
  if (errors.empty()) return {};
  return errors.to_error(api::group_kind(*request.kind), request.name);
}

Result<> replace_object(Request& request, json::Node patched, json::Node shown) {
  const json::Node metadata = patched.object("metadata");
  TRY(check_namespace(request, metadata));
  if (!request.creating()) {
    TRY(check_identity(request, metadata, shown["metadata"]));
  } else if (request.verb != Verb::kCreate) {
    metadata.set("name", request.name);  // the URL names it
  }
  take_patched_managed(request, metadata, shown["metadata"]);
  request.object_tree.clear();  // or the result of each mutation would stay in memory
  request.sent = request.object_tree.detached(patched);
  request.object = request.object_tree.make_root(patched);
  TRY(request.creating() ? settle_create(request) : settle_update(request));
  if (const auto narrow = subresource_row(request.subresource).narrow; narrow != nullptr)
    narrow(request);
  api::apply_defaults(*request.kind, request.object);
  settle_zero_values(request, request.object);
  return {};
}

Result<bool> take_patched_body(Request& request, json::Node patched, json::Node shown) {
  for (const char* name : {"kind", "apiVersion"})
    patched.set(name, shown[name]);
  json::Tree tree;
  if (json::equal(with_zero_values(patched, tree), shown)) return false;
  if (is_scale(request)) {
    TRY(set_scale(request, patched));
    request.sent = request.object_tree.detached(patched);
  } else {
    request.body = request.body_tree.make_root(patched);
  }
  return true;
}

}  // namespace

bool has_mutators(const Parts& parts) {
  return parts.webhooks.any_mutates() || parts.policies.any_mutates();
}

bool has_reviewers(const Parts& parts) {
  return has_mutators(parts) || parts.webhooks.any_validates() || parts.policies.any_validates();
}

bool carries_object(const Request& request) {
  using Name = api::Subresource;
  const Name name = request.subresource;
  return request.target == Target::kObjects && !request.connects() && name != Name::kScale &&
         name != Name::kBinding && name != Name::kEviction && name != Name::kToken;
}

const api::Kind& requested_resource(const Request& request) {
  if (request.kind == nullptr || request.spoken().plural != request.resource) {
    for (const api::Kind& kind : kUnstoredResources) {
      if (kind.plural == request.resource) return kind;
    }
  }
  // A deletecollection takes each custom resource in the version that it is stored in.
  const api::Kind* named = request.of_collection
                               ? api::find_kind(request.group, request.version, request.resource)
                               : nullptr;
  return named != nullptr ? *named : request.spoken();
}

void keep_as_sent(Request& request) {
  const json::Node applied = request.sent;  // with what decode_applied() left out
  request.sent = request.object_tree.detached(request.object);
  if (applied) {
    const api::FieldType type = api::object_type(*request.kind);
    applied.remove("metadata");
    if (api::fields_applied(request.owners, type, applied))
      api::merge_applied(type, request.sent, applied);
  }
  if (request.verb != Verb::kCreate) return;
  for (const std::string_view name : std::span(kServerMetadata).first(kWipedOnCreate))
    request.sent["metadata"].remove(name);
}

// For the two kinds, Coracle's admission sets what upstream sets after mutating admission.
bool is_reviewed_as_sent(const Request& request) {
  return request.subresource != api::Subresource::kNone ||
         request.kind == &api::kCertificateSigningRequest ||
         request.kind == &api::kCustomResourceDefinition;
}

json::Node reviewed_object(Request& request, bool mutating, json::Tree& tree) {
  if (is_scale(request)) return reviewed_scale(request, mutating, tree);
  if (!carries_object(request)) return with_zero_values(request.body, tree);
  if (!request.object) return {};
  if (mutating && request.sent) return object_as_sent(request, tree);
  const json::Node object = tree.make_root(request.object);
  set_type(*request.kind, object);
  if (request.stored)
    object["metadata"].set("resourceVersion", std::to_string(request.stored->version()));
  return object;
}

std::string object_of(Request& request, const Inquiry& inquiry) {
  json::Tree tree;
  const json::Node object = reviewed_object(request, inquiry.mutating, tree);
  if (!object) return {};
  if (!carries_object(request) || inquiry.as == request.kind) return json::write(object);
  const std::string text = api::normal_text(*request.kind, object);
  const uint64_t version =
      parse_unsigned(object["metadata"]["resourceVersion"].string()).value_or(0);
  std::string out;
  append_object(out, {inquiry.as, text, version});
  return out;
}

std::string old_object_of(Request& request, const Inquiry& inquiry) {
  if (!request.stored || inquiry.operation == "CREATE" || inquiry.operation == "CONNECT") return {};
  if (!inquiry.old.empty()) return inquiry.old;
  if (is_scale(request)) {
    json::Tree trees[2];
    const json::Node scale = scale_of(request, request.old, trees[0]);
    if (inquiry.mutating)
      show_scale_managers(request, api::read_managed(request.owners, request.old["metadata"]),
                          scale);
    return json::write(with_zero_values(scale, trees[1]));
  }
  std::string text;
  append_object(text, {inquiry.as, request.stored->text(), request.stored->version()});
  return text;
}

api::FieldType reviewed_type(const Request& request, const api::Kind& as) {
  if (carries_object(request)) return api::object_type(as);
  return {.message = &body_message(request)};
}

Result<bool> take_patched(Request& request, const PatchedObject& patched) {
  const json::Node object = patched.object;
  if (!object.is_object()) return internal_error("the result of the patch is not a JSON object");
  const bool whole = carries_object(request);
  const Result<std::vector<std::string>> unknown =
      whole ? api::check_fields(patched.as, object)
            : api::check_fields(body_message(request), object);
  if (!unknown) return internal_error(unknown.error().message);
  if (patched.strict && !unknown->empty())
    return internal_error(join({"strict decoding error: ", unknown->front()}));
  json::Tree tree;
  const json::Node shown = reviewed_object(request, true, tree);
  if (!whole) return take_patched_body(request, object, shown);
  if (patched.as.to_stored != nullptr) patched.as.to_stored(object, request.old);
  set_type(*request.kind, object);
  api::apply_defaults(*request.kind, object);
  if (json::equal(object, shown)) return false;
  TRY(check_defaulted_size(request, object));
  TRY(replace_object(request, object, shown));
  return true;
}

}  // namespace coracle::apiserver
