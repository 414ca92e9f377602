// SPDX-License-Identifier: GPL-2.0-or-later
#include "apiserver/rest/decode.h"

#include <algorithm>

#include "api/bare_object.h"
#include "api/schema/errors.h"
#include "api/schema/processing.h"
#include "apiserver/admission/reviewed_object.h"
#include "apiserver/options.h"
#include "apiserver/request_memory.h"
#include "apiserver/rest/managed_fields.h"
#include "apiserver/rest/metadata.h"
#include "base/bytes.h"
#include "base/limits.h"

namespace coracle::apiserver {
namespace {

enum class Coding : uint8_t { kJson, kYaml, kProtobuf };

std::string_view media_type(std::string_view header) {
  return trim(header.substr(0, header.find(';')));
}

Result<Coding> coding_of(const Request& request) {
  const std::string_view type = media_type(request.http.header("content-type"));
  if (type.empty() || type == "application/json") return Coding::kJson;
  if (type == "application/yaml") return Coding::kYaml;
  if (type == "application/vnd.kubernetes.protobuf") return Coding::kProtobuf;
  return fail(Code::kUnsupportedMediaType,
              "the body of the request was in an unknown format - accepted media types include: "
              "application/json, application/yaml, application/vnd.kubernetes.protobuf");
}

Result<PatchType> patch_type_of(const Request& request) {
  const std::string_view type = media_type(request.http.header("content-type"));
  if (type == "application/json-patch+json") return PatchType::kJson;
  if (type == "application/merge-patch+json") return PatchType::kMerge;
  const bool own = request.kind != nullptr && request.kind->is_custom;
  if (type == "application/strategic-merge-patch+json" && !own) return PatchType::kStrategic;
  if (type == "application/apply-patch+yaml") return PatchType::kApply;
  return fail(
      Code::kUnsupportedMediaType,
      join({"the body of the request was in an unknown format - accepted media types include: "
            "application/json-patch+json, application/merge-patch+json, ",
            own ? "" : "application/strategic-merge-patch+json, ",
            "application/apply-patch+yaml"}));
}

struct Expected {
  std::string_view api_version;
  std::string_view kind;
  const api::Message* message;
};

Error wrong_kind(const Expected& expected, std::string_view api_version, std::string_view kind) {
  return fail(Code::kBadRequest,
              join({kind, " in version \"", api_version, "\" cannot be handled as a ",
                    expected.kind, ": no kind \"", kind, "\" is registered for version \"",
                    expected.api_version, "\" here"}));
}

// kubectl drain sent policy/v1beta1 until 1.21, and upstream still takes it.
bool is_version_taken(const Expected& expected, std::string_view version) {
  return version.empty() || version == expected.api_version ||
         (expected.kind == "Eviction" && version == "policy/v1beta1");
}

Result<> check_kind(json::Node object, const Expected& expected) {
  const std::string_view kind = object["kind"].string();
  const std::string_view version = object["apiVersion"].string();
  const bool kind_fits = kind.empty() || kind == expected.kind;
  if (!kind_fits || !is_version_taken(expected, version)) {
    return wrong_kind(expected, version, kind);
  }
  return {};
}

Result<json::Node> parse_protobuf(json::Tree& tree,
                                  std::string_view body,
                                  const Expected& expected) {
  const api::ProtobufEnvelope envelope = TRY(api::open_protobuf(body));
  const bool kind_fits = envelope.kind.empty() || envelope.kind == expected.kind;
  if (!kind_fits || !is_version_taken(expected, envelope.api_version)) {
    return wrong_kind(expected, envelope.api_version, envelope.kind);
  }
  const json::Node object = tree.make_object();
  TRY(api::decode_protobuf(*expected.message, envelope.raw, object));
  return object;
}

Result<json::Node> parse_body(Request& request,
                              json::Tree& tree,
                              const Expected& expected,
                              json::ParseNotes& notes) {
  const Coding coding = TRY(coding_of(request));
  const std::string& body = request.http.body;
  const bool json_only = request.kind != nullptr && request.kind->is_custom &&
                         expected.message == request.kind->message;
  if (coding == Coding::kProtobuf && json_only) {
    return fail(Code::kUnsupportedMediaType,
                "the body of the request was in an unknown format - accepted media types include: "
                "application/json, application/yaml");
  }
  if (coding == Coding::kProtobuf) return parse_protobuf(tree, body, expected);
  Result<json::Node> parsed =
      coding == Coding::kYaml ? tree.parse_yaml(body, &notes) : tree.parse(body, &notes);
  if (!parsed && parsed.error().code == Code::kBadRequest) {
    return std::move(parsed.error())
        .with(join({"the object provided is unrecognized (must be of type ", expected.kind, ")"}));
  }
  const json::Node object = TRY(std::move(parsed));
  if (!object.is_object()) {
    return fail(Code::kBadRequest,
                join({"couldn't get version/kind; json parse error: cannot unmarshal into a ",
                      expected.kind}));
  }
  TRY(check_kind(object, expected));
  return object;
}

std::string list_problems(const std::vector<std::string>& problems) {
  std::string text = "strict decoding error: ";
  for (size_t at = 0; at < problems.size(); ++at) {
    if (at > 0) text += ", ";
    text += problems[at];
    if (text.size() > 4096) return text + ", ...";
  }
  return text;
}

Error cannot_be_handled(const Request& request, Error why) {
  if (request.verb == Verb::kPatch) {  // 422: kubectl edit then returns to the editor
    api::Errors errors;
    errors.invalid("patch", request.http.body.substr(0, 256), why.message);
    return errors.to_error("", "");
  }
  const std::string_view kind = request.kind->name;
  return std::move(why).with(join({kind, " in version \"", api::group_version(request.spoken()),
                                   "\" cannot be handled as a ", kind}));
}

Error strict_error(const Request& request, const std::vector<std::string>& problems) {
  return cannot_be_handled(request, fail(Code::kBadRequest, list_problems(problems)));
}

// Unknown and duplicate fields: refused, warned about or ignored (fieldValidation).
Result<> settle_fields(Request& request, json::Node object, const json::ParseNotes& notes) {
  Result<std::vector<std::string>> checked = api::check_fields(request.spoken(), object);
  if (!checked) return cannot_be_handled(request, std::move(checked.error()));
  std::vector<std::string> problems = std::move(*checked);
  for (const std::string& path : notes.duplicates) {
    problems.push_back(join({"duplicate field \"", path, "\""}));
  }
  if (problems.empty()) return {};
  if (request.options.field_validation == FieldValidation::kStrict) {
    return strict_error(request, problems);
  }
  if (request.options.field_validation == FieldValidation::kWarn) {
    for (std::string& problem : problems)
      request.warnings.push_back(std::move(problem));
  }
  return {};
}

// As the YAML reader of upstream says it. The line is that where a shorter text said a key twice,
// too; it is not looked for in large ones.
std::string said_twice(std::string_view text, std::string_view path) {
  constexpr size_t kSearchedMax = 64 * 1024;
  std::vector<size_t> ends;
  for (size_t at = 0; text.size() <= kSearchedMax && at < text.size(); ++at) {
    if (text[at] == '\n') ends.push_back(at);
  }
  const auto is_before = [text](size_t end, int) {
    json::Tree tree;
    json::ParseNotes notes;
    return !tree.parse_yaml(text.substr(0, end), &notes) || notes.duplicates.empty();
  };
  const auto line = std::lower_bound(ends.begin(), ends.end(), 0, is_before) - ends.begin() + 1;
  return join({"error converting YAML to JSON: yaml: unmarshal errors:\n  line ",
               std::to_string(line), ": key \"", path.substr(path.rfind('.') + 1),
               "\" already set in map"});
}

// What is applied must fit the schema, whatever fieldValidation says (apimachinery
// managedfields/internal/structuredmerge.go).
Result<> settle_applied(Request& request, json::Node applied, const json::ParseNotes& notes) {
  const std::vector<std::string> unknown = TRY(api::check_fields(request.spoken(), applied));
  std::string list = unknown.size() > 1 ? "errors:" : "";
  for (const std::string& each : unknown) {  // unknown field "spec.foo"
    const size_t begin = each.find('"') + 1;
    list += join({unknown.size() > 1 ? "\n  ." : ".", each.substr(begin, each.size() - begin - 1),
                  ": field not declared in schema"});
  }
  if (!unknown.empty()) return not_typed(request, list);
  const FieldValidation validation = request.options.field_validation;
  if (notes.duplicates.empty() || validation == FieldValidation::kIgnore) return {};
  std::string twice = said_twice(request.http.body, notes.duplicates.front());
  if (validation == FieldValidation::kStrict)
    return fail(Code::kBadRequest, join({"error strict decoding YAML: ", twice}));
  request.warnings.push_back(std::move(twice));
  return {};
}

Result<> check_place(const Request& request, json::Node metadata) {
  TRY(check_namespace(request, metadata));
  if (request.verb == Verb::kCreate) return {};
  const std::string_view name = metadata["name"].string();
  if (name.empty()) {
    return fail(Code::kBadRequest,
                join({"the name of the object (", request.name,
                      " based on URL) was undeterminable: name must be provided"}));
  }
  if (name != request.name) {
    return fail(Code::kBadRequest,
                join({"the name of the object (", name, ") does not match the name on the URL (",
                      request.name, ")"}));
  }
  return {};
}

// What the other version of a kind says, as what is stored.
void take_twin(Request& request, json::Node object) {
  if (request.twin != nullptr) request.twin->to_stored(object, request.old);
}

Result<> decode_whole(Request& request) {
  json::ParseNotes notes;
  const api::Kind& kind = request.spoken();
  const std::string version = api::group_version(kind);
  const Expected expected{version, kind.name, kind.message};
  request.object = TRY(parse_body(request, request.object_tree, expected, notes));
  return settle_fields(request, request.object, notes);
}

Result<> decode_patched(const Parts& parts, Request& request) {
  request.object = request.object_tree.make_root(request.old);
  const api::Kind& kind = request.spoken();
  if (request.twin != nullptr) kind.from_stored(request.object);
  const std::string version = api::group_version(kind);
  request.object.set("apiVersion", std::string_view(version));
  TRY(apply_patch(parts, request, request.object, api::merge_schema(kind)));
  if (!request.object.is_object()) {
    return fail(Code::kBadRequest, "the result of the patch is not a JSON object");
  }
  TRY(check_kind(request.object, {version, kind.name, kind.message}));
  TRY(settle_fields(request, request.object, {}));
  take_twin(request, request.object);
  return {};
}

// A cause, so that kubectl shows it: of an Invalid about an object it prints nothing else.
Result<> apply_json_patch(const Request& request, json::Node target) {
  Result<> done = json::json_patch(target, request.body);
  if (!done && done.error().code == Code::kInvalid) {
    Error error = std::move(done.error());
    error.causes.push_back({"FieldValueInvalid", error.message, "patch"});
    return error;
  }
  return done;
}

}  // namespace

Result<> check_namespace(const Request& request, json::Node metadata) {
  const std::string_view ns = metadata["namespace"].string();
  if (!request.kind->namespaced) {
    metadata.remove("namespace");
  } else if (ns.empty()) {
    metadata.set("namespace", request.ns);
  } else if (ns != request.ns) {
    return fail(Code::kBadRequest,
                "the namespace of the provided object does not match the namespace sent on the "
                "request");
  }
  return {};
}

Result<> read_patch_type(Request& request) {
  const bool in_process = request.http.path.empty();
  if (!in_process) request.patch_type = TRY(patch_type_of(request));
  if (request.options.force && request.patch_type != PatchType::kApply) {
    api::Errors errors;
    errors.forbidden("force", "may not be specified for non-apply patch");
    return errors.to_error("PatchOptions.meta.k8s.io", "");
  }
  return {};
}

Error not_typed(const Request& request, std::string_view problems) {
  return fail(Code::kInternal, join({"failed to create typed patch object (", request.ns, "/",
                                     request.name, "; ", api::group_version(request.spoken()),
                                     ", Kind=", request.kind->name, "): ", problems}));
}

Result<> check_applied(Request& request, json::Node applied, const json::ParseNotes& notes) {
  const std::string version = api::group_version(request.spoken());
  if (applied["kind"].string().empty() || applied["apiVersion"].string().empty()) {
    return fail(Code::kBadRequest,
                "Object 'Kind' or 'apiVersion' is missing in the applied configuration");
  }
  TRY(check_kind(applied, {version, request.kind->name, request.kind->message}));
  TRY(settle_applied(request, applied, notes));
  if (request.twin != nullptr) request.twin->to_stored(applied, {});
  const json::Node metadata = applied.object("metadata");
  if (metadata["name"].string().empty()) metadata.set("name", request.name);
  return check_place(request, metadata);
}

Result<> apply_patch(const Parts& parts,
                     Request& request,
                     json::Node target,
                     json::MergeSchema schema) {
  json::ParseNotes notes;
  request.body = TRY(request.body_tree.parse(request.http.body, &notes));
  if (!notes.duplicates.empty() && request.options.field_validation == FieldValidation::kStrict) {
    std::vector<std::string> problems;
    for (const std::string& path : notes.duplicates) {
      problems.push_back(join({"duplicate field \"", path, "\""}));
    }
    return strict_error(request, problems);
  }
  TRY(check_memory(parts, request, {.body = 2}));  // its copy in the object, and its defaults
  if (request.patch_type == PatchType::kJson) return apply_json_patch(request, target);
  if (!request.body.is_object()) {
    return fail(Code::kBadRequest, "json: cannot unmarshal the patch into an object");
  }
  if (request.patch_type == PatchType::kStrategic) {
    return json::strategic_merge_patch(target, request.body, schema);
  }
  json::merge_patch(target, request.body);
  return {};
}

// What cannot be read any more can still be deleted.
Result<api::ObjectRef> find_stored(Parts& parts, const Request& request) {
  const api::Kind& kind = *request.kind;
  Result<api::ObjectRef> found = parts.store.find(kind, request.ns, request.name);
  if (found || found.error().code != Code::kCorrupt || request.verb != Verb::kDelete) return found;
  return api::make_object(kind, api::bare_text(kind, request.ns, request.name), 0);
}

Result<> load_stored(Parts& parts, Request& request) {
  request.stored = request.recalled;
  if (!request.stored) request.stored = TRY(find_stored(parts, request));
  request.old = {};
  if (!request.stored) {
    return not_found(qualified_resource(request.group, request.resource), request.name);
  }
  const std::string why = "Precondition failed: UID in precondition: ";
  if (!request.expected_uid.empty() && request.expected_uid != request.stored->uid()) {
    return conflict(
        qualified_resource(request.group, request.resource), request.name,
        join({why, request.expected_uid, ", UID in object meta: ", request.stored->uid()}));
  }
  if (request.expected_version > 0 && request.expected_version != request.stored->version()) {
    return conflict(qualified_resource(request.group, request.resource), request.name,
                    kObjectModified);
  }
  const size_t trees =
      request.verb == Verb::kGet || request.verb == Verb::kUpdate ? 1 : kTreesOfChangedObject;
  TRY(check_free_memory(parts, request, trees * estimated_tree_bytes(request.stored->text())));
  request.old = request.stored->parse(request.old_tree);
  return {};
}

Result<> decode_object(Parts& parts, Request& request) {
  request.unconditional = false;
  request.applied = false;
  if (request.verb == Verb::kPatch) {
    TRY(read_patch_type(request));
    if (request.patch_type == PatchType::kApply) {
      TRY(decode_applied(parts, request));
    } else {
      TRY(load_stored(parts, request));
      TRY(decode_patched(parts, request));
    }
  } else {
    TRY(decode_whole(request));
  }
  const json::Node metadata = request.object.object("metadata");
  TRY(check_place(request, metadata));
  if (request.verb == Verb::kUpdate) {
    Result<> loaded = load_stored(parts, request);
    const bool may_create =
        request.kind->allow_create_on_update && request.subresource == api::Subresource::kNone;
    if (!loaded && !(may_create && !request.stored)) return loaded;
  }
  if (request.verb != Verb::kPatch) take_twin(request, request.object);
  if (!request.applied) note_managed(request);
  if (has_mutators(parts)) {
    TRY(check_memory(parts, request, {.object = 1}));
    keep_as_sent(request);
  }
  return request.creating() ? settle_create(request) : settle_update(request);
}

Result<> decode_body(Request& request, BodyKind expected) {
  request.body = {};
  if (request.http.body.empty() && !expected.needed) return {};
  const api::Message* message = api::find_body_message(expected.api_version, expected.kind);
  if (message == nullptr) return fail(Code::kInternal, "no schema for the body");
  json::ParseNotes notes;
  request.body = TRY(parse_body(request, request.body_tree,
                                {expected.api_version, expected.kind, message}, notes));
  TRY(api::check_fields(*message, request.body));
  // Admission sees the body, and finds these whether the client sent them or not.
  request.body.set("kind", expected.kind);
  request.body.set("apiVersion", expected.api_version);
  if (!request.ns.empty() && request.body["metadata"]["namespace"].string().empty())
    request.body.object("metadata").set("namespace", std::string_view(request.ns));
  return {};
}

Result<> decode_delete(Parts&, Request& request) {
  if (request.http.body.empty()) return {};
  // Sent as v1 or as meta.k8s.io/v1: both name the same message.
  request.body = {};
  const Coding coding = TRY(coding_of(request));
  const api::Message* message = api::find_body_message("v1", "DeleteOptions");
  if (message == nullptr) return fail(Code::kInternal, "no schema for DeleteOptions");
  if (coding == Coding::kProtobuf) {
    const api::ProtobufEnvelope envelope = TRY(api::open_protobuf(request.http.body));
    request.body = request.body_tree.make_object();
    TRY(api::decode_protobuf(*message, envelope.raw, request.body));
  } else {
    request.body = coding == Coding::kYaml ? TRY(request.body_tree.parse_yaml(request.http.body))
                                           : TRY(request.body_tree.parse(request.http.body));
  }
  if (!request.body.is_object()) {
    return fail(Code::kBadRequest, "couldn't get version/kind; DeleteOptions must be an object");
  }
  if (const std::string_view kind = request.body["kind"].string();
      !kind.empty() && kind != "DeleteOptions") {
    return fail(Code::kBadRequest, "the body of a delete must be DeleteOptions");
  }
  TRY(api::check_fields(*message, request.body));
  return read_delete_options(request.body, request);
}

}  // namespace coracle::apiserver
