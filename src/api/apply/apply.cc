// SPDX-License-Identifier: GPL-2.0-or-later
#include "api/apply/apply.h"

#include <algorithm>
#include <optional>
#include <set>
#include <tuple>

#include "api/apply/field_type.h"
#include "api/schema/zero_values.h"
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

FieldSet without_unowned(Arena& arena, const FieldSet& metadata) {
  FieldSteps steps(arena, metadata.count);
  for (const FieldStep& step : metadata.steps()) {
    if (!is_unowned(step.element.substr(2))) steps.add(step.element, step.below);
  }
  return steps.set();
}

// Collects what a value sets: structured-merge-diff's ToFieldSet.
class Collector {
 public:
  explicit Collector(Arena& arena, RepeatedKeys repeated = RepeatedKeys::kRefuse)
      : arena_(arena),
        repeated_(repeated) {}

  FieldSet object(const FieldType& type, json::Node object) {
    FieldSteps steps(arena_, object.size());
    for (const json::Node child : object) {
      const std::string_view name = child.key();
      if (name == "kind" || name == "apiVersion") continue;
      FieldSet below = value(type.member(name), child);
      if (is_hollow(child)) below.member = true;
      steps.add_member(name, name == "metadata" ? without_unowned(arena_, below) : below);
    }
    return steps.set();
  }
  // The first one of the object itself and where, as upstream tells it to who applies it.
  const std::string& problem() const { return problem_; }

 private:
  FieldSet value(const FieldType& type, json::Node value, std::string_view element = {}) {
    const Nature nature = type.nature(value);
    if (nature == Nature::kWhole) return {.member = true};
    const bool fine = problem_.empty();
    const FieldSet set = nature == Nature::kKeyed || nature == Nature::kSet
                             ? items(type, value)
                             : members(type, value, nature == Nature::kMap);
    if (fine && !problem_.empty())
      problem_.insert(0, element.empty() ? join({".", value.key()}) : path_step(element));
    return set;
  }

  FieldSet members(const FieldType& type, json::Node value, bool map) {
    FieldSteps steps(arena_, value.size());
    for (const json::Node child : value) {
      FieldSet below = this->value(type.member(child.key()), child);
      if (map || child.is_null() || is_hollow(child)) below.member = true;
      steps.add_member(child.key(), below);
    }
    return steps.set();
  }

  // Several items may have the same keys: what a list sets is only known from all of it.
  FieldSet items(const FieldType& type, json::Node value) {
    const FieldType item = type.item();
    FieldSteps steps(arena_, value.size());
    std::string element;
    for (const json::Node child : value) {
      if (!type.element_of(child, element)) {
        if (problem_.empty()) problem_ = keyless(type);
        continue;
      }
      FieldSet below;
      if (type.list_type() == ListType::kMap) below = this->value(item, child, element);
      below.member = true;
      steps.add(arena_.copy(element), below);
    }
    const FieldSet set = steps.set(!value.first());
    if (problem_.empty() && repeated_ == RepeatedKeys::kRefuse && !steps.repeated().empty())
      problem_ = join({": duplicate entries for key ", path_step(steps.repeated())});
    return set;
  }

  Arena& arena_;
  const RepeatedKeys repeated_;
  std::string problem_;
};

// Go writes a struct that it holds by value, and a required list as null, also when they are empty.
bool is_always_written(const FieldType& type) {
  if (type.field == nullptr || type.parent == nullptr) return false;
  if (type.field->shape != Shape::kOne) return type.field->is_required || type.field->is_listed;
  return is_struct_by_value(*type.parent, *type.field);
}

// Collects what a value has and another one lacks, containers included, and with `modified` also
// what has another value there: structured-merge-diff's Compare.
class Comparison {
 public:
  Comparison(Arena& arena, bool modified) : arena_(arena), modified_(modified) {}

  FieldSet object(const FieldType& type, json::Node object, json::Node other) {
    FieldSteps steps(arena_, object.size());
    for (const json::Node child : object) {
      const std::string_view name = child.key();
      if (name == "kind" || name == "apiVersion") continue;
      const FieldType member = type.member(name);
      steps.add_member(name, name == "metadata" ? members(member, child, other[name], true, true)
                                                : value(member, child, other[name], true));
    }
    return steps.set();
  }

 private:
  // `has_parent`: the other side has the struct around it, and so all that Go holds by value.
  FieldSet value(const FieldType& type, json::Node value, json::Node other, bool has_parent) {
    if (other && json::equal(value, other)) return {};
    const Nature nature = type.nature(value);
    if (nature == Nature::kWhole) return {.member = !other || modified_};
    const bool there = other || (has_parent && is_always_written(type));
    FieldSet set = nature == Nature::kKeyed || nature == Nature::kSet
                       ? items(type, value, other)
                       : members(type, value, other, there, false);
    set.member = !there;
    return set;
  }

  FieldSet members(
      const FieldType& type, json::Node value, json::Node other, bool there, bool top) {
    std::optional<Children> others;
    if (other.is_object()) others.emplace(scratch_, type, other);
    FieldSteps steps(arena_, value.size());
    for (json::Node child = value.first(); child; child = child.next()) {
      const std::string_view name = child.key();
      if (top && is_unowned(name)) continue;
      const json::Node before = others ? others->find(name) : json::Node();
      if (!before && child.is_string())  // the type of a string does not matter
        steps.add_member(name, {.member = true});
      else
        steps.add_member(name, this->value(type.member(name), child, before, there));
    }
    return steps.set();
  }

  FieldSet items(const FieldType& type, json::Node value, json::Node other) {
    const FieldType item = type.item();
    Children others(scratch_, type, other.is_array() ? other : json::Node());
    FieldSteps steps(arena_, value.size());
    std::string element;
    for (const json::Node child : value) {
      if (!type.element_of(child, element)) continue;
      const json::Node before = others.find(element);
      const FieldSet below = type.list_type() == ListType::kMap
                                 ? this->value(item, child, before, false)
                                 : FieldSet{.member = !before};
      if (!below.empty()) steps.add(arena_.copy(element), below);
    }
    return steps.set();
  }

  Arena& arena_;
  Arena scratch_;  // for what the result does not refer to
  const bool modified_;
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
    Children applieds(arena_, type, applied);
    std::string element;
    for (const json::Node child : applied) {
      // Items with equal keys cannot be matched, so their list is taken whole.
      if (type.element_of(child, element) && !(applieds.find(element) == child))
        return live.replace_with(applied);
    }
    std::vector<json::Node> shared;  // items that both have, in the applied order
    std::vector<json::Node> merged;  // all applied items
    size_t lives_left = live.size();
    for (const json::Node child : applied) {
      type.element_of(child, element);
      const json::Node before = lives.find(element);
      const json::Node target = before ? before : live.append(child);
      if (type.list_type() == ListType::kMap) value(item, target, child);
      if (before) shared.push_back(before);
      merged.push_back(target);
    }
    // structured-merge-diff typed/merge.go: applied items take the applied order, and the others
    // stay behind the shared item that they followed.
    std::vector<json::Node> ordered;
    size_t next = 0;
    auto awaited = shared.begin();
    for (json::Node each = live.first(); lives_left > 0; each = each.next(), --lives_left) {
      if (!type.element_of(each, element) || !applieds.find(element)) {
        ordered.push_back(each);
      } else if (awaited != shared.end() && each == *awaited) {
        do {
          ordered.push_back(merged[next]);
        } while (!(merged[next++] == each));
        ++awaited;
      }
    }
    for (; next < merged.size(); ++next)
      ordered.push_back(merged[next]);
    for (const json::Node each : ordered)
      live.move_to_end(each);
    // What is left in front repeats the key of an applied item.
    while (live.size() > ordered.size())
      live.remove_child(live.first());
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

// Whether the step leads to a declared field of a struct, not to a key of a map or an item.
bool is_named_field(const FieldType& type, std::string_view element) {
  if (!element.starts_with("f:")) return false;
  if (type.field != nullptr && !type.element) return false;
  const std::string_view name = element.substr(2);
  return (type.message != nullptr && type.message->find(name) != nullptr) ||
         type.schema["properties"][name];
}

// A path that the applier has given up goes, with all below it, unless somebody holds it. A
// declared field is held with anything below it (structured-merge-diff merge/update.go prune).
void prune_given_up(Arena& arena,
                    const FieldType& type,
                    json::Node value,
                    const FieldSet& last,
                    const FieldSet& keep) {
  if (keep.has(last)) return;
  Children children(arena, type, value);
  std::set<std::string_view> removed_items;
  for (const FieldStep& step : last.steps()) {
    const json::Node child = children.at(step.element);
    if (!child) continue;
    const FieldSet* kept = keep.find(step.element);
    const bool named = is_named_field(type, step.element);
    const bool is_metadata =
        type.field == nullptr && type.message != nullptr && step.element == "f:metadata";
    const bool held = is_metadata || (kept != nullptr && (kept->member || named));
    if (!held && (step.below.member || named)) {
      if (value.is_array()) removed_items.insert(step.element);
      value.remove_child(child);
      continue;
    }
    prune_given_up(arena, type_of(type, step.element), child, step.below,
                   kept == nullptr ? FieldSet() : *kept);
    const Field* field = type_of(type, step.element).field;
    const bool omitted_if_empty = named && field != nullptr && field->shape != Shape::kOne;
    if (omitted_if_empty && !child.first()) value.remove_child(child);
  }
  if (removed_items.empty()) return;
  std::string element;
  for (const json::Node item : value) {  // Further items may have the key of a removed one.
    if (type.element_of(item, element) && removed_items.contains(element)) value.remove_child(item);
  }
}

void set_fields(json::Node out, const ManagedEntry& entry) {
  if (entry.noted)
    out.set("fieldsV1", entry.noted);
  else
    write_fields(out.object("fieldsV1"), entry.fields);
}

void append_paths(const FieldSet& set, std::string_view path, std::vector<std::string>& paths) {
  if (set.member) paths.emplace_back(path);
  for (const FieldStep& step : set.steps())
    append_paths(step.below, join({path, path_step(step.element)}), paths);
}

}  // namespace

FieldSet fields_of(Arena& arena, const FieldType& type, json::Node object) {
  return Collector(arena).object(type, object);
}

Result<FieldSet> fields_applied(Arena& arena,
                                const FieldType& type,
                                json::Node applied,
                                RepeatedKeys repeated) {
  Collector collector(arena, repeated);
  const FieldSet set = collector.object(type, applied);
  if (!collector.problem().empty()) return fail(Code::kInvalid, collector.problem());
  return set;
}

FieldSet fields_changed(Arena& arena, const FieldType& type, json::Node object, json::Node old) {
  return Comparison(arena, true).object(type, object, old);
}

FieldSet fields_removed(Arena& arena, const FieldType& type, json::Node object, json::Node old) {
  return Comparison(arena, false).object(type, old, object);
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

void prune_applied(const FieldType& type,
                   json::Node object,
                   const FieldSet& last,
                   const FieldSet& keep) {
  Arena arena;
  prune_given_up(arena, type, object, last, keep);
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
