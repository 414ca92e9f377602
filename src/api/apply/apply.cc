// SPDX-License-Identifier: GPL-2.0-or-later
#include "api/apply/apply.h"

#include <algorithm>
#include <tuple>

#include "api/apply/field_type.h"
#include "base/bytes.h"
#include "base/sort.h"

namespace coracle::api {
namespace {

// What nobody owns: it names the object, or the server sets it.
constexpr std::string_view kUnowned[] = {
    "name", "namespace",  "creationTimestamp", "selfLink",
    "uid",  "generation", "resourceVersion",   "managedFields"};

bool is_unowned(std::string_view name) {
  return std::ranges::find(kUnowned, name) != std::end(kUnowned);
}

bool is_hollow(json::Node value) {
  return value.is_object() && !value.first();
}

std::string keyless(const FieldType& list) {
  return join({": associative list with keys has an element that omits key field \"",
               list.key_behind({}), "\" (and doesn't have default value)"});
}

// Collects what a value sets, but passes over what is the same in another one. With `changes` that
// is the one before: what it has with other values counts, too, but not that it is there.
class Collector {
 public:
  Collector(Arena& arena, bool changes) : arena_(arena), changes_(changes) {}

  FieldSet object(const FieldType& type, json::Node object, json::Node old) {
    FieldSteps steps(arena_, object.size());
    for (const json::Node child : object) {
      const std::string_view name = child.key();
      const json::Node before = old[name];
      if (name == "kind" || name == "apiVersion" || (before && json::equal(child, before)))
        continue;
      FieldSet below = value(type.member(name), child, before);
      if (is_hollow(child) && !changes_) below.member = true;
      steps.add_member(name, name == "metadata" ? owned(below) : below);
    }
    return steps.set();
  }

  // The first one of the object itself and where, as upstream tells it to who applies it.
  const std::string& problem() const { return problem_; }

 private:
  FieldSet value(const FieldType& type,
                 json::Node value,
                 json::Node old,
                 std::string_view element = {}) {
    const Nature nature = type.nature(value);
    if (nature == Nature::kWhole) return {.member = true};
    const bool fine = problem_.empty();
    const FieldSet set = nature == Nature::kKeyed || nature == Nature::kSet
                             ? items(type, value, old)
                             : members(type, value, old, nature == Nature::kMap);
    if (fine && !problem_.empty())
      problem_.insert(0, element.empty() ? join({".", value.key()}) : path_step(element));
    return set;
  }

  FieldSet members(const FieldType& type, json::Node value, json::Node old, bool map) {
    Children others(arena_, type, old.is_object() ? old : json::Node());
    FieldSteps steps(arena_, value.size());
    for (const json::Node child : value) {
      const json::Node before = others.find(child.key());
      if (before && json::equal(child, before)) continue;
      FieldSet below = this->value(type.member(child.key()), child, before);
      const bool counts = map || child.is_null() || is_hollow(child);
      if (counts && (!changes_ || !before)) below.member = true;
      steps.add_member(child.key(), below);
    }
    return steps.set();
  }

  // Several items may have the same keys: what a list sets is only known from all of it.
  FieldSet items(const FieldType& type, json::Node value, json::Node old) {
    const FieldType item = type.item();
    Children others(arena_, type, changes_ && old.is_array() ? old : json::Node());
    FieldSteps steps(arena_, value.size());
    std::string element;
    for (const json::Node child : value) {
      if (!type.element_of(child, element)) {
        if (problem_.empty()) problem_ = keyless(type);
        continue;
      }
      const json::Node before = others.find(element);
      if (before && json::equal(child, before)) continue;
      FieldSet below;
      if (type.list_type() == ListType::kMap) below = this->value(item, child, before, element);
      if (!before) below.member = true;
      steps.add(arena_.copy(element), below);
    }
    const FieldSet set = steps.set(!changes_ && !value.first());
    if (problem_.empty() && !steps.repeated().empty())
      problem_ = join({": duplicate entries for key ", path_step(steps.repeated())});
    return set;
  }

  FieldSet owned(const FieldSet& metadata) const {
    FieldSteps steps(arena_, metadata.count);
    for (const FieldStep& step : metadata.steps()) {
      if (!is_unowned(step.element.substr(2))) steps.add(step.element, step.below);
    }
    return steps.set();
  }

  Arena& arena_;
  const bool changes_;
  std::string problem_;
};

bool has_null(json::Node value) {
  if (value.is_null()) return true;
  for (const json::Node child : value) {
    if (has_null(child)) return true;
  }
  return false;
}

// Lays an applied configuration over an object. A null takes away what is there: only without them
// nothing needs to be done where both are the same.
class Merger {
 public:
  explicit Merger(json::Node applied) : nulls_(has_null(applied)) {}

  void members(const FieldType& type, json::Node live, json::Node applied) {
    Children lives(arena_, type, live);
    for (const json::Node child : applied) {
      const FieldType member = type.member(child.key());
      const json::Node before = lives.find(child.key());
      if (child.is_null()) {
        live.remove(child.key());
      } else if (!before || before.is_null()) {
        const json::Node added = live.set(child.key(), child);
        if (nulls_) value(member, added, child);
      } else {
        value(member, before, child);
      }
    }
  }

 private:
  void value(const FieldType& type, json::Node live, json::Node applied) {
    if (!nulls_ && json::equal(live, applied)) return;
    const Nature nature = type.nature(applied);
    const bool fits = type.nature(live) == nature ||
                      (live.is_object() && applied.is_object() && nature != Nature::kWhole);
    if (nature == Nature::kWhole || !fits) {
      live.replace_with(applied);
    } else if (nature == Nature::kKeyed || nature == Nature::kSet) {
      items(type, live, applied);
    } else {
      members(type, live, applied);
    }
  }

  void items(const FieldType& type, json::Node live, json::Node applied) {
    const FieldType item = type.item();
    Children lives(arena_, type, live);
    std::string element;
    for (const json::Node child : applied) {
      type.element_of(child, element);
      const json::Node before = lives.find(element);
      const json::Node target = before ? before : live.append(child);
      if (type.list_type() == ListType::kMap) value(item, target, child);
    }
  }

  Arena arena_;
  const bool nulls_;
};

void find_atomics(const FieldType& type,
                  json::Node value,
                  const std::string& path,
                  std::string& out) {
  const bool list = value.is_array();
  if (!list && value.size() == 0) return;
  if (type.nature(value) == Nature::kWhole) {
    out += join({out.empty() ? "" : ", ", path});
    return;
  }
  size_t index = 0;
  for (const json::Node child : value) {
    if (list) {
      find_atomics(type.item(), child, join({path, "[", std::to_string(index++), "]"}), out);
    } else {
      find_atomics(type.member(child.key()), child, join({path, ".", child.key()}), out);
    }
  }
}

FieldType type_of(const FieldType& type, std::string_view element) {
  return element.starts_with("f:") ? type.member(element.substr(2)) : type.item();
}

void prune(Arena& arena,
           const FieldType& type,
           json::Node value,
           const FieldSet& last,
           const FieldSet* keep) {
  if (keep != nullptr && keep->has(last)) return;
  Children children(arena, type, value);
  for (const FieldStep& step : last.steps()) {
    const json::Node child = children.at(step.element);
    if (!child) continue;
    const FieldSet* kept = keep == nullptr ? nullptr : keep->find(step.element);
    const bool goes = step.below.member && kept == nullptr;
    if (!goes) prune(arena, type_of(type, step.element), child, step.below, kept);
    const bool container = child.is_object() || child.is_array();
    if (goes || (kept == nullptr && container && !child.first())) value.remove_child(child);
  }
}

FieldSet conflicts(Arena& arena,
                   const FieldType& type,
                   const FieldSet& wanted,
                   const FieldSet& owned,
                   json::Node live,
                   json::Node merged) {
  if (live && merged && json::equal(live, merged)) return {};
  Children befores(arena, type, live);
  Children afters(arena, type, merged);
  FieldSteps steps(arena, wanted.count);
  for (const FieldStep& step : wanted.steps()) {
    const FieldSet* theirs = owned.find(step.element);
    if (theirs == nullptr) continue;
    const json::Node before = befores.at(step.element);
    const json::Node after = afters.at(step.element);
    if (step.below.member && theirs->member && step.below.count == 0) {
      const bool same = before && after ? json::equal(before, after) : !before && !after;
      steps.add(step.element, {.member = !same});
    } else {
      steps.add(step.element,
                conflicts(arena, type_of(type, step.element), step.below, *theirs, before, after));
    }
  }
  return steps.set();
}

void set_fields(json::Node out, const ManagedEntry& entry) {
  if (entry.noted) {
    out.set("fieldsV1", entry.noted);
    return;
  }
  std::string text;
  json::Writer writer(text);
  write_fields(writer, entry.fields);
  json::Tree tree;
  if (const Result<json::Node> fields = tree.parse(text)) out.set("fieldsV1", *fields);
}

void append_paths(const FieldSet& set, std::string_view path, std::vector<std::string>& paths) {
  if (set.member) paths.emplace_back(path);
  for (const FieldStep& step : set.steps())
    append_paths(step.below, join({path, path_step(step.element)}), paths);
}

}  // namespace

FieldSet fields_of(Arena& arena, const FieldType& type, json::Node object) {
  return Collector(arena, false).object(type, object, {});
}

Result<FieldSet> fields_applied(Arena& arena, const FieldType& type, json::Node applied) {
  Collector collector(arena, false);
  const FieldSet set = collector.object(type, applied, {});
  if (!collector.problem().empty()) return fail(Code::kInvalid, collector.problem());
  return set;
}

FieldSet fields_changed(Arena& arena, const FieldType& type, json::Node object, json::Node old) {
  return Collector(arena, true).object(type, object, old);
}

FieldSet fields_removed(Arena& arena, const FieldType& type, json::Node object, json::Node old) {
  Collector differing(arena, false);
  return subtract(arena, differing.object(type, old, object), differing.object(type, object, old));
}

void merge_applied(const FieldType& type, json::Node live, json::Node applied) {
  Merger(applied).members(type, live, applied);
}

std::string list_atomics(const FieldType& type, json::Node applied) {
  std::string out;
  find_atomics(type, applied, {}, out);
  return out;
}

void prune_fields(const FieldType& type,
                  json::Node object,
                  const FieldSet& last,
                  const FieldSet& keep) {
  Arena arena;
  prune(arena, type, object, last, &keep);
}

FieldSet fields_in_conflict(Arena& arena,
                            const FieldType& type,
                            const FieldSet& wanted,
                            const FieldSet& owned,
                            json::Node live,
                            json::Node merged) {
  return conflicts(arena, type, wanted, owned, live, merged);
}

void list_paths(const FieldSet& set, std::vector<std::string>& paths) {
  append_paths(set, {}, paths);
}

std::vector<ManagedEntry> read_managed(Arena& arena, json::Node metadata) {
  std::vector<ManagedEntry> entries;
  for (const json::Node entry : metadata["managedFields"]) {
    entries.push_back(
        {std::string(entry["manager"].string()), std::string(entry["operation"].string()),
         std::string(entry["apiVersion"].string()), std::string(entry["subresource"].string()),
         std::string(entry["time"].string()), read_fields(arena, entry["fieldsV1"])});
  }
  return entries;
}

void write_managed(json::Node metadata, std::vector<ManagedEntry> entries) {
  metadata.remove("managedFields");
  // apimachinery managedfields/internal/managedfields.go, sortEncodedManagedFields
  sort(entries, [](const ManagedEntry& a, const ManagedEntry& b) {
    return std::tie(a.operation, a.time, a.manager, a.api_version, a.subresource) <
           std::tie(b.operation, b.time, b.manager, b.api_version, b.subresource);
  });
  for (const ManagedEntry& entry : entries) {
    if (entry.fields.empty()) continue;
    const json::Node out = metadata.array("managedFields").append_object();
    out.set("manager", entry.manager);
    out.set("operation", entry.operation);
    out.set("apiVersion", entry.api_version);
    if (!entry.time.empty()) out.set("time", entry.time);
    out.set("fieldsType", "FieldsV1");
    set_fields(out, entry);
    if (!entry.subresource.empty()) out.set("subresource", entry.subresource);
  }
}

}  // namespace coracle::api
