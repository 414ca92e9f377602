// SPDX-License-Identifier: GPL-2.0-or-later
// decode_applied() of managed_fields.h.
#include <algorithm>
#include <optional>
#include <utility>

#include "api/schema/errors.h"
#include "api/schema/processing.h"
#include "apiserver/admission/reviewed_object.h"
#include "apiserver/auth/authorizer.h"
#include "apiserver/request_memory.h"
#include "apiserver/resources/scale.h"
#include "apiserver/rest/decode.h"
#include "apiserver/rest/managed_entries.h"
#include "apiserver/rest/managed_fields.h"
#include "base/bytes.h"
#include "base/sort.h"
#include "json/writer.h"

namespace coracle::apiserver {
namespace {

constexpr std::string_view kLastApplied = "kubectl.kubernetes.io/last-applied-configuration";
constexpr std::string_view kKubectl = "kubectl";
constexpr std::string_view kHelmRelease = "meta.helm.sh/release-name";

// apimachinery managedfields/internal/conflict.go printManager
std::string manager_text(const api::ManagedEntry& entry) {
  std::string text = join({"\"", entry.manager, "\""});
  if (!entry.subresource.empty()) text += join({" with subresource \"", entry.subresource, "\""});
  if (entry.operation != "Update") return text;
  return join({text, " using ", entry.api_version});
}

struct Conflict {
  std::string manager;
  std::vector<std::string> paths;
};

Error conflict_error(const std::vector<Conflict>& conflicts) {
  size_t count = 0;
  std::string lines;
  Error error = fail(Code::kConflict, "");
  for (const Conflict& conflict : conflicts) {
    if (!lines.empty()) lines += "\n";
    lines += join({"conflicts with ", conflict.manager, ":"});
    for (const std::string& path : conflict.paths) {
      ++count;
      lines += join({"\n- ", path});
      error.causes.push_back(
          {"FieldManagerConflict", join({"conflict with ", conflict.manager}), path});
    }
  }
  if (count == 1) {
    lines =
        join({"conflict with ", conflicts.front().manager, ": ", conflicts.front().paths.front()});
  }
  error.message = join({"Apply failed with ", std::to_string(count),
                        count == 1 ? " conflict: " : " conflicts: ", lines});
  return error;
}

Error missing_manager() {
  api::Errors errors;
  errors.required("fieldManager", "is required for apply patch");
  return errors.to_error("PatchOptions.meta.k8s.io", "");
}

// What kubectl applied by itself before does not stand in the way of its server-side apply, as far
// as nobody has changed it since (managedfields/internal/lastappliedmanager.go).
api::FieldSet last_applied(Request& request) {
  if (manager_of(request) != kKubectl || !request.old) return {};
  const std::string_view text = request.old["metadata"]["annotations"][kLastApplied].string();
  json::Tree tree;
  if (text.empty() || !tree.parse(text)) return {};
  Arena& arena = request.owners;
  return api::subtract(
      arena, api::fields_of(arena, api::object_type(*request.kind), tree.root()),
      api::fields_changed(arena, api::object_type(*request.kind), tree.root(), request.old));
}

void write_sorted(json::Writer& out, json::Node value) {
  if (!value.is_object() && !value.is_array()) return out.raw(json::write(value));
  std::vector<json::Node> children;
  for (const json::Node child : value)
    children.push_back(child);
  sort(children, [](json::Node a, json::Node b) { return a.key() < b.key(); });
  value.is_object() ? out.begin_object() : out.begin_array();
  for (const json::Node child : children) {
    if (value.is_object()) out.key(child.key());
    write_sorted(out, child);
  }
  value.is_object() ? out.end_object() : out.end_array();
}

// So that a later client-side apply starts from this one (lastappliedupdater.go).
void update_last_applied(const Request& request) {
  constexpr size_t kAnnotationBytesMax = size_t{256} * 1024;
  const json::Node annotations = request.object["metadata"]["annotations"];
  if (manager_of(request) != kKubectl || annotations[kLastApplied].string().empty()) return;
  json::Tree tree;
  const json::Node applied = tree.make_root(request.body);
  applied["metadata"]["annotations"].remove(kLastApplied);
  std::string text;
  json::Writer out(text);
  write_sorted(out, applied);
  annotations.set(kLastApplied, std::string_view(text += '\n'));
  size_t bytes = 0;
  for (const json::Node each : annotations)
    bytes += each.key().size() + each.string().size();
  if (bytes > kAnnotationBytesMax) annotations.remove(kLastApplied);
}

// What kubectl itself applied last, with the defaults that it got then.
json::Node applied_by_client(const Request& request, std::string_view text, json::Tree& tree) {
  if (!tree.parse(text) || !api::check_fields(*request.kind, tree.root())) tree.make_object();
  api::apply_defaults(*request.kind, tree.root());
  tree.root().object("metadata").object("annotations").set(kLastApplied, text);
  return tree.root();
}

// The entries before this apply, also of an object that has none. kubectl takes over what belonged
// to its other way of applying and removes what the manifest lacks: that must not be what others
// set (a scale, an address, a label).
Entries entries_before(Request& request) {
  Entries entries = stored_entries(request);
  if (!entries.empty() || !request.old) return entries;
  // A release that Helm patched until now is Helm's own; it would rename its entry, were there one.
  if (manager_of(request) == "helm" && request.old["metadata"]["annotations"][kHelmRelease])
    return entries;
  const json::Node old = request.old;
  const auto changed_from = [&](json::Node other) {
    const api::FieldSet fields =
        api::fields_changed(request.owners, api::object_type(*request.kind), old, other);
    return request.kind->has_status ? without_status(request.owners, fields) : fields;
  };
  const auto add = [&](const char* manager, const api::FieldSet& fields) {
    entries.push_back({manager,
                       "Update",
                       api::group_version(*request.kind),
                       {},
                       std::string(old["metadata"]["creationTimestamp"].string()),
                       fields});
  };
  api::FieldSet others = changed_from({});
  if (const json::Node text = old["metadata"]["annotations"][kLastApplied]) {
    json::Tree applied;
    const api::FieldSet all = others;
    others = changed_from(applied_by_client(request, text.string(), applied));
    add("kubectl-client-side-apply", api::subtract(request.owners, all, others));
  }
  add("before-first-apply", others);
  return entries;
}

// A main resource is applied without its status, /status with nothing else.
void cut_to_scope(const Request& request, json::Node applied) {
  if (!request.writes_status()) {
    if (request.kind->has_status) applied.remove("status");
    return;
  }
  for (const json::Node child : applied) {
    const std::string_view key = child.key();
    if (key != "kind" && key != "apiVersion" && key != "metadata" && key != "status")
      applied.remove_child(child);
  }
}

Result<> parse_applied(Request& request) {
  if (request.options.field_manager.empty()) return missing_manager();
  json::ParseNotes notes;
  const std::string& body = request.http.body;
  const size_t begin = body.find_first_not_of(" \t\r\n");
  const bool is_json = begin != std::string::npos && body[begin] == '{' &&
                       request.body_tree.parse(body, &notes);  // else YAML in flow style
  request.body =
      is_json ? request.body_tree.root() : TRY(request.body_tree.parse_yaml(body, &notes));
  const json::Node applied = request.body;
  if (!applied.is_object())
    return fail(Code::kBadRequest, "error decoding YAML: the configuration is not an object");
  if (applied["metadata"]["managedFields"].size() > 0)
    return fail(Code::kBadRequest, "metadata.managedFields must be nil");
  if (request.subresource == api::Subresource::kScale) TRY(take_scale(request, applied));
  return check_applied(request, applied, notes);
}

Result<> may_create(Parts& parts, const Request& request) {
  Attributes asked = attributes_of(request);
  asked.verb = "create";
  if (parts.authorizer.decide(request.user, asked).allowed) return {};
  return fail(Code::kForbidden,
              join({qualified_resource(request.group, request.resource), " \"", request.name,
                    "\" is forbidden: User \"", request.user.name, "\" cannot create resource \"",
                    request.resource, "\" in API group \"", request.group, "\" in the namespace \"",
                    request.ns, "\""}));
}

Result<> start_object(Parts& parts, Request& request) {
  Result<> loaded = load_stored(parts, request);
  if (loaded) {
    TRY(check_memory(parts, request, {.body = 1, .old = 2}));  // the copy, and both sides' fields
    // The managedFields can be half of the tree, so they are not copied.
    request.object = request.object_tree.make_object();
    for (const json::Node part : request.old) {
      if (part.key() != "metadata") request.object.set(part.key(), part);
      for (const json::Node member : part.key() == "metadata" ? part : json::Node()) {
        if (member.key() != "managedFields")
          request.object.object("metadata").set(member.key(), member);
      }
    }
    return {};
  }
  const bool absent = !request.stored && request.subresource == api::Subresource::kNone;
  if (!absent) return loaded;
  TRY(may_create(parts, request));
  request.object = request.object_tree.make_object();
  return {};
}

// `others` lose what the apply changes or removes.
Result<> settle_conflicts(Request& request, Entries& others) {
  if (others.empty()) return {};
  Arena& arena = request.owners;
  const api::FieldSet changed =
      api::fields_changed(arena, api::object_type(*request.kind), request.object, request.old);
  const api::FieldSet removed =
      api::fields_removed(arena, api::object_type(*request.kind), request.object, request.old);
  std::vector<Conflict> conflicts;
  std::optional<api::FieldSet> applied_before;
  for (api::ManagedEntry& entry : others) {
    const api::FieldSet left = api::subtract(arena, entry.fields, changed);
    api::FieldSet contested = api::subtract(arena, entry.fields, left);
    entry.own(api::subtract(arena, left, removed));
    if (contested.empty() || request.options.force) continue;
    if (!applied_before) applied_before = last_applied(request);
    contested = api::subtract(arena, contested, *applied_before);
    if (contested.empty()) continue;
    Conflict conflict{manager_text(entry), {}};
    api::list_paths(contested, conflict.paths);
    conflicts.push_back(std::move(conflict));
  }
  sort(conflicts, [](const Conflict& a, const Conflict& b) { return a.manager < b.manager; });
  if (conflicts.empty()) return {};
  return conflict_error(conflicts);
}

}  // namespace

Result<> decode_applied(Parts& parts, Request& request) {
  TRY(parse_applied(request));
  if (has_mutators(parts) && carries_object(request))
    request.sent = request.object_tree.detached(request.body);
  cut_to_scope(request, request.body);
  TRY(start_object(parts, request));
  const json::Node applied = request.body;
  const api::FieldType type = api::object_type(*request.kind);
  Arena& arena = request.owners;
  const bool is_manifest = request.http.path.empty();
  const Result<api::FieldSet> fields = api::fields_applied(
      arena, type, applied, is_manifest ? api::RepeatedKeys::kAllow : api::RepeatedKeys::kRefuse);
  if (!fields) return not_typed(request, fields.error().message);
  const api::FieldSet& wanted = *fields;
  Entries entries = entries_before(request);
  TRY(check_memory(parts, request, {.body = 1}));
  api::merge_applied(type, request.object, applied);
  api::ManagedEntry own = own_entry(request, "Apply");
  take_own(entries, own);
  const bool same = own.fields == wanted;
  if (!same && !wanted.has(own.fields)) {
    std::vector<api::FieldSet> kept = {wanted};
    for (const api::ManagedEntry& entry : entries)
      kept.push_back(entry.fields);
    api::prune_applied(type, request.object, own.fields, api::unite_all(arena, kept));
  }
  if (!entries.empty()) TRY(check_memory(parts, request, {.body = 1}));
  TRY(settle_conflicts(request, entries));
  update_last_applied(request);
  if (!same) own.own(wanted);
  if (!same || own.time.empty()) own.time = rfc3339(parts.clock.wall());
  entries.push_back(std::move(own));
  forget_hollow(entries);
  request.managed = std::move(entries);
  request.applied = true;
  return {};
}

}  // namespace coracle::apiserver
