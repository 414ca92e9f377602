// SPDX-License-Identifier: GPL-2.0-or-later
#include "apiserver/extension/custom_resources.h"

#include <algorithm>

#include "api/conditions.h"
#include "api/discovery/resources.h"
#include "api/quarantine/quarantine.h"
#include "api/schema/processing.h"
#include "apiserver/admission/admission.h"
#include "apiserver/pages.h"
#include "base/bytes.h"
#include "base/limits.h"
#include "base/search.h"
#include "base/sort.h"

namespace coracle::apiserver {
namespace {

std::string joined(json::Node list) {
  std::string text;
  for (const json::Node each : list) {
    if (!text.empty()) text += ",";
    text += each.string();
  }
  return text;
}

std::string below(std::string_view path) {
  return std::string(path.starts_with(".") ? path.substr(1) : path);
}

bool is_established(json::Node definition) {
  return api::is_condition_true(definition["status"], "Established");
}

void read_columns(json::Node version, std::vector<api::CustomColumn>& columns) {
  columns.clear();
  for (const json::Node column : version["additionalPrinterColumns"]) {
    columns.push_back({std::string(column["name"].string()), std::string(column["type"].string()),
                       std::string(column["format"].string()),
                       std::string(column["description"].string()),
                       std::string(column["jsonPath"].string()), column["priority"].integer() > 0});
  }
}

void read_subresources(json::Node version, api::CustomKind& kind) {
  const json::Node scale = version["subresources"]["scale"];
  kind.has_status = static_cast<bool>(version["subresources"]["status"]);
  kind.subresources = (kind.has_status ? api::bit(api::Subresource::kStatus) : 0) |
                      (scale ? api::bit(api::Subresource::kScale) : 0);
  kind.replicas_path = below(scale["specReplicasPath"].string());
  kind.status_replicas_path = below(scale["statusReplicasPath"].string());
  kind.selector_path = below(scale["labelSelectorPath"].string());
  kind.scale = {kind.replicas_path, kind.status_replicas_path, kind.selector_path};
}

void read_schema(json::Node version, uint64_t definition_version, api::CustomKind& kind) {
  std::string text = json::write(version["schema"]["openAPIV3Schema"]);
  if (text == kind.schema_text) return;
  kind.schema_text = std::move(text);
  const bool fills = kind.schema_text.find("\"default\":") != std::string::npos;
  kind.defaults_since = fills ? definition_version : 0;
}

void read_version(json::Node spec, json::Node version, api::CustomKind& kind) {
  const json::Node names = spec["names"];
  kind.singular_text = names["singular"].string();
  kind.short_names_text = joined(names["shortNames"]);
  kind.categories_text = joined(names["categories"]);
  kind.singular = kind.singular_text;
  kind.short_names = kind.short_names_text;
  kind.categories = kind.categories_text;
  kind.selectable_text.clear();
  for (const json::Node field : version["selectableFields"])
    kind.selectable_text.append(field["jsonPath"].string()).append("|");
  read_columns(version, kind.own_columns);
  read_subresources(version, kind);
}

// The default warning names the best version that is served and not deprecated, if that is a later
// one (apiextensions-apiserver customresource_handler.go).
void read_deprecations(json::Node spec) {
  const std::string_view group = spec["group"].string();
  std::string better;
  std::vector<json::Node> served;
  for (const json::Node version : spec["versions"]) {
    if (version["served"].boolean()) served.push_back(version);
  }
  sort(served, [](json::Node a, json::Node b) {
    return api::is_better_version(a["name"].string(), b["name"].string());
  });
  for (const json::Node version : served) {
    api::CustomKind* kind =
        api::find_custom_kind(group, spec["names"]["plural"].string(), version["name"].string());
    if (kind == nullptr) continue;
    const std::string name = join({api::group_version(*kind), " ", kind->name});
    kind->deprecation.clear();
    if (version["deprecated"].boolean()) {
      kind->deprecation = version["deprecationWarning"].string();
      if (kind->deprecation.empty()) kind->deprecation = join({name, " is deprecated", better});
    } else if (better.empty()) {
      better = join({"; use ", name});
    }
  }
}

// A kind stays known until the daemon ends. What was large in its definition must not.
void free_dropped_versions(json::Node spec, json::Node kept_versions) {
  for (api::CustomKind* kind :
       api::custom_versions(spec["group"].string(), spec["names"]["plural"].string())) {
    bool is_kept = false;
    for (const json::Node version : kept_versions)
      is_kept = is_kept || version["name"].string() == kind->version;
    if (is_kept) continue;
    for (std::string* text :
         {&kind->schema_text, &kind->converter, &kind->selectable_text, &kind->deprecation,
          &kind->replicas_path, &kind->status_replicas_path, &kind->selector_path})
      std::string().swap(*text);
    kind->scale = {};
    std::vector<api::CustomColumn>().swap(kind->own_columns);
  }
}

Result<> check_room_for_versions(const Request& request) {
  const json::Node spec = request.object["spec"];
  const size_t known = api::custom_kinds().size();
  size_t count = known;
  for (const json::Node version : spec["versions"]) {
    if (api::find_custom_kind(spec["group"].string(), spec["names"]["plural"].string(),
                              version["name"].string()) == nullptr)
      ++count;
  }
  if (count == known || count <= limits::kAdmittedCustomKindsMax) return {};
  return forbidden(request,
                   "a server knows at most 1024 versions of custom resources, including those "
                   "deleted since its start");
}

void note_stored_version(json::Node spec, json::Node status) {
  const json::Node stored = status.array("storedVersions");
  for (const json::Node version : spec["versions"]) {
    if (!version["storage"].boolean()) continue;
    for (const json::Node known : stored) {
      if (known.string() == version["name"].string()) return;
    }
    stored.append(version["name"].string());
  }
}

}  // namespace

CustomResources::~CustomResources() {
  // Other servers of this process (tests) have definitions of their own.
  for (api::CustomKind* kind : served_)
    kind->served = false;
}

void CustomResources::start() {
  api::for_each(store_, api::kCustomResourceDefinition, {}, [this](const api::ObjectRef& object) {
    json::Tree tree;
    take(object->parse(tree), *object);
  });
  subscription_ += store_.subscribe({this, &CustomResources::on_change});
}

void CustomResources::on_change(const api::Change& change) {
  if (&change.after->kind() != &api::kCustomResourceDefinition) return;
  json::Tree tree;
  const json::Node definition = change.after->parse(tree);
  if (change.type == api::ChangeType::kDeleted) {
    names_.release(definition);
    retire(definition["spec"]["group"].string(), definition["spec"]["names"]["plural"].string());
    free_dropped_versions(definition["spec"], {});
  } else {
    take(definition, *change.after);
  }
  pages_.forget();
}

void CustomResources::take(json::Node definition, const api::Object& object) {
  const api::ObjectWork work("apiserver", object);
  if (work.is_quarantined()) return;
  const json::Node spec = definition["spec"];
  const std::string_view group = spec["group"].string();
  const std::string_view plural = spec["names"]["plural"].string();
  retire(group, plural);
  names_.accept(definition);
  if (!is_established(definition)) return;
  const bool asks = spec["conversion"]["strategy"].string() == "Webhook";
  const std::string converter = asks ? json::write(spec["conversion"]["webhook"]) : "";
  const api::CustomKind* storage = nullptr;
  for (const json::Node version : spec["versions"]) {
    api::CustomKind* kind = api::intern_custom_kind(group, plural, version["name"].string(),
                                                    spec["names"]["kind"].string(),
                                                    spec["scope"].string() == "Namespaced");
    if (kind == nullptr) continue;
    kind->namespaced = spec["scope"].string() == "Namespaced";
    read_version(spec, version, *kind);
    read_schema(version, object.version(), *kind);
    schemas_.reset(kind->parsed_schema);
    kind->served = version["served"].boolean();
    if (std::ranges::find(served_, kind) == served_.end()) served_.push_back(kind);
    kind->terminating = object.deleting();
    kind->converter = converter;
    if (version["storage"].boolean()) storage = kind;
  }
  for (api::CustomKind* kind : api::custom_versions(group, plural))
    kind->storage = storage;
  read_deprecations(spec);
  free_dropped_versions(spec, spec["versions"]);
}

void CustomResources::retire(std::string_view group, std::string_view plural) {
  for (api::CustomKind* kind : api::custom_versions(group, plural)) {
    kind->served = false;
    schemas_.reset(kind->parsed_schema);
  }
}

// The reference server does this a moment later, in controllers: naming and establishing.
Result<> admit_definition(Parts& parts, Request& request) {
  if (request.subresource != api::Subresource::kNone) return {};
  TRY(check_room_for_versions(request));
  const json::Node object = request.object;
  if (request.creating()) {
    const json::Node finalizers = object["metadata"].array("finalizers");
    bool there = false;
    for (const json::Node each : finalizers)
      there = there || each.string() == kDefinitionFinalizer;
    if (!there) finalizers.append(kDefinitionFinalizer);
  }
  api::apply_defaults(*request.kind, object);
  const Wall now = parts.clock.wall();
  const json::Node status = object.object("status");
  const std::string taken = parts.custom_resources.names().taken(object);
  const bool good = taken.empty();
  const std::string_view value = good ? "True" : "False";
  api::set_condition(status,
                     {"NamesAccepted", value, good ? "NoConflicts" : "NameConflict",
                      good ? "no conflicts found" : join({"\"", taken, "\" is already in use"})},
                     now);
  api::set_condition(status,
                     {"Established", value, good ? "InitialNamesAccepted" : "NotAccepted",
                      good ? "the initial names have been accepted" : "not all names are accepted"},
                     now);
  if (good) status.set("acceptedNames", object["spec"]["names"]);
  if (!good && !status["acceptedNames"]) status.object("acceptedNames").set("plural", "");
  note_stored_version(object["spec"], status);
  return {};
}

Result<> admit_custom(Parts&, Request& request) {
  const api::CustomKind* kind = api::custom(*request.kind);
  if (kind == nullptr) return {};
  if (!kind->terminating || !request.creating()) return {};
  return fail(Code::kMethodNotAllowed,
              join({"create not allowed while custom resource definition is terminating"}));
}

}  // namespace coracle::apiserver
