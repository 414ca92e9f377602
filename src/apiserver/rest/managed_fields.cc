// SPDX-License-Identifier: GPL-2.0-or-later
#include "apiserver/rest/managed_fields.h"

#include <algorithm>
#include <span>
#include <tuple>
#include <utility>
#include <vector>

#include "api/network/attachments.h"
#include "apiserver/rest/managed_entries.h"
#include "base/limits.h"
#include "base/sort.h"
#include "json/extent.h"

namespace coracle::apiserver {
namespace {

constexpr size_t kUpdatersMax = 10;  // apimachinery managedfields: DefaultMaxUpdateManagers

// An object that is too large with its managers is stored without them (write.cc). This finds the
// large cases before their tree is built.
bool exceeds_object_limits(const Request& request, const Entries& entries) {
  if (request.owners.bytes_used() < limits::kObjectBytesMax / 2) return false;
  api::FieldSetSize size{.values = json::extent_of(request.object).nodes};
  size.values -= json::extent_of(request.object["metadata"]["managedFields"]).nodes;
  for (const api::ManagedEntry& entry : entries)
    api::add_size(entry.fields, size);
  return size.values > limits::kJsonNodesMax || size.bytes > limits::kObjectBytesMax;
}

// Those whose fields are what they were stay as they were noted.
void write_entries(const Request& request, Entries entries, json::Node metadata) {
  if (exceeds_object_limits(request, entries)) entries.clear();
  for (api::ManagedEntry& entry : entries) {
    for (const TranslatedEntry& known : request.translated) {
      if (is_same_owner(entry, known.stored) && entry.time == known.stored.time &&
          entry.fields == known.fields)
        entry = known.stored;
    }
  }
  api::write_managed(metadata, std::move(entries));
}

bool are_valid_entries(json::Node entries) {
  for (const json::Node entry : entries) {
    const std::string_view operation = entry["operation"].string();
    if ((operation != "Apply" && operation != "Update") ||
        entry["fieldsType"].string() != "FieldsV1" || entry["apiVersion"].string().empty())
      return false;
  }
  return true;
}

// More updaters than this become one, the oldest first (capmanagers.go).
void cap_updaters(Arena& arena, Entries& entries) {
  size_t updaters = 0;
  for (const api::ManagedEntry& entry : entries)
    updaters += entry.operation == "Update" ? 1 : 0;
  if (updaters <= kUpdatersMax) return;
  constexpr std::string_view kAncient = "ancient-changes";
  const auto stored = std::ranges::find(entries, kAncient, &api::ManagedEntry::manager);
  api::ManagedEntry* ancient = stored == entries.end() ? nullptr : &*stored;
  std::vector<api::FieldSet> merged;
  for (api::ManagedEntry& entry : entries) {
    if (updaters <= kUpdatersMax) break;
    if (entry.operation != "Update" || &entry == ancient) continue;
    --updaters;
    merged.push_back(entry.fields);
    entry.own({});
    if (ancient != nullptr) continue;
    ancient = &entry;
    entry.manager = kAncient;
    entry.subresource.clear();
  }
  merged.push_back(ancient->fields);
  ancient->own(api::unite_all(arena, merged));
  forget_hollow(entries);
}

}  // namespace

// An update that carries other entries than the stored ones sets them, as upstream allows.
void note_managed(Request& request) {
  request.managed.clear();
  request.resets_managed = false;
  const json::Node given = request.object["metadata"]["managedFields"];
  if (!given || request.subresource != api::Subresource::kNone ||
      json::equal(given, request.old["metadata"]["managedFields"]))
    return;
  const bool resets = given.size() == 1 && !given.first().first();  // [{}]
  if (!resets && !are_valid_entries(given)) return;  // what cannot be read is ignored
  request.resets_managed = true;
  request.managed = api::read_managed(request.owners, request.object["metadata"]);
  forget_hollow(request.managed);
}

namespace {

// Whether two objects have the same members, but for some.
bool is_same_without(json::Node a, json::Node b, std::span<const std::string_view> passed) {
  const auto counts = [passed](json::Node child) {
    return std::ranges::find(passed, child.key()) == passed.end();
  };
  int surplus = 0;
  for (const json::Node child : b)
    surplus += counts(child) ? 1 : 0;
  for (const json::Node child : a) {
    if (!counts(child)) continue;
    if (!json::equal(child, b[child.key()])) return false;
    --surplus;
  }
  return surplus == 0;
}

// Whether the object, as it would be stored, is what it was.
bool is_as_before(const Request& request) {
  constexpr std::string_view kMetadata[] = {"metadata"};
  constexpr std::string_view kSetLater[] = {"managedFields", "resourceVersion"};
  return is_same_without(request.old["metadata"], request.object["metadata"], kSetLater) &&
         is_same_without(request.old, request.object, kMetadata);
}

bool differs_but_for_times(const Entries& entries, Request& request) {
  const Entries stored = stored_entries(request);
  if (entries.size() != stored.size()) return true;
  const auto by_owner = [](const Entries& all) {
    std::vector<const api::ManagedEntry*> sorted;
    for (const api::ManagedEntry& entry : all)
      sorted.push_back(&entry);
    sort(sorted, [](const api::ManagedEntry* a, const api::ManagedEntry* b) {
      return std::tie(a->manager, a->operation, a->subresource) <
             std::tie(b->manager, b->operation, b->subresource);
    });
    return sorted;
  };
  return !std::ranges::equal(by_owner(entries), by_owner(stored),
                             [](const api::ManagedEntry* a, const api::ManagedEntry* b) {
                               return is_same_owner(*a, *b) && a->fields == b->fields;
                             });
}

// The writer owns what differs from this. Of the definition that the server creates for second
// interfaces it owns only the scope, so that Multus's form can be applied without a conflict.
json::Node unowned_part(const Request& request, json::Tree& tree) {
  if (!request.creating() || request.kind != &api::kCustomResourceDefinition ||
      request.user.name != "system:apiserver" ||
      request.object["metadata"]["name"].string() != api::kAttachmentCrdName)
    return request.old;
  tree.make_root(request.object)["spec"].remove("scope");
  return tree.root();
}

}  // namespace

void track_update(Parts& parts, Request& request) {
  if (request.applied) return;
  if (request.subresource != api::Subresource::kNone) request.resets_managed = false;
  Entries& entries = request.managed;
  if (!request.resets_managed) entries = stored_entries(request);
  const bool starts = request.creating() && request.kind->write_class != api::WriteClass::kLazy;
  if (entries.empty() && !starts) return;
  Arena& arena = request.owners;
  json::Tree tree;
  api::FieldSet changed = api::fields_changed(arena, api::object_type(*request.kind),
                                              request.object, unowned_part(request, tree));
  // The status of a new Node is not its creator's.
  if (request.creating() && request.kind->has_status) changed = without_status(arena, changed);
  const api::FieldSet removed =
      api::fields_removed(arena, api::object_type(*request.kind), request.object, request.old);
  if (changed.empty() && removed.empty()) return;
  api::ManagedEntry own = own_entry(request, "Update");
  take_own(entries, own);
  const api::FieldSet lost = api::unite(arena, changed, removed);
  for (api::ManagedEntry& entry : entries)
    entry.own(api::subtract(arena, entry.fields, lost));
  own.own(api::unite(arena, api::subtract(arena, own.fields, removed), changed));
  if (!changed.empty()) own.time = rfc3339(parts.clock.wall());
  entries.push_back(std::move(own));
  forget_hollow(entries);
  cap_updaters(arena, entries);
}

// A write that would change only times changes nothing. Only the object in normal form tells:
// 1000m is applied again and again where 1 is stored.
void settle_managed(Parts& parts, Request& request) {
  const json::Node metadata = request.object["metadata"];
  if (request.managed.empty()) return metadata.remove("managedFields");
  const bool same = request.old && is_as_before(request);
  if (same && !request.resets_managed && !differs_but_for_times(request.managed, request)) {
    metadata.set("managedFields", request.old["metadata"]["managedFields"]);
    return;
  }
  if (request.applied && !same) {
    const api::ManagedEntry own = own_entry(request, "Apply");
    for (api::ManagedEntry& entry : request.managed) {
      if (is_same_owner(entry, own)) entry.time = rfc3339(parts.clock.wall());
    }
  }
  write_entries(request, std::exchange(request.managed, {}), metadata);
}

void show_managed(const Request& request, json::Node metadata) {
  write_entries(request, request.managed, metadata);
}

// apiserver pkg/endpoints/handlers/fieldmanager/admission.go
void take_patched_managed(Request& request, json::Node metadata, json::Node shown) {
  const json::Node patched = metadata["managedFields"];
  if (json::equal(patched, shown["managedFields"])) return;
  if (!are_valid_entries(patched)) {
    request.warnings.emplace_back(
        ".metadata.managedFields was in an invalid state after admission; this could be caused by "
        "an outdated mutating admission controller; please fix your requests: an entry needs an "
        "apiVersion, the operation Apply or Update, and the fieldsType FieldsV1");
    return;
  }
  request.managed = api::read_managed(request.owners, metadata);
  forget_hollow(request.managed);
  request.resets_managed = true;
}

void track_body(Parts& parts, Request& request, const api::FieldType& type) {
  json::Tree tree;
  const json::Node zero = tree.make_object();
  for (const char* name : {"spec", "status"})
    zero.object(name);
  api::write_managed(
      request.body.object("metadata"),
      {{manager_of(request), "Update", std::string(request.body["apiVersion"].string()),
        request.subresource_text, rfc3339(parts.clock.wall()),
        api::fields_changed(request.owners, type, request.body, zero)}});
}

}  // namespace coracle::apiserver
