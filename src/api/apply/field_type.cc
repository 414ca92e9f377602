// SPDX-License-Identifier: GPL-2.0-or-later
#include "api/apply/field_type.h"

#include <algorithm>
#include <array>
#include <span>

#include "api/crd/schema_cache.h"
#include "base/bytes.h"
#include "base/sort.h"
#include "cel/schema.h"

namespace coracle::api {
namespace {

// x-kubernetes-map-type: atomic in upstream's document.
constexpr std::string_view kAtomicMessages[] = {
    "admissionregistration.v1.MatchResources",
    "admissionregistration.v1.NamedRuleWithOperations",
    "admissionregistration.v1.ParamKind",
    "admissionregistration.v1.ParamRef",
    "admissionregistration.v1.Variable",
    "autoscaling.v1.CrossVersionObjectReference",
    "core.v1.ConfigMapKeySelector",
    "core.v1.EndpointAddress",
    "core.v1.EndpointPort",
    "core.v1.FileKeySelector",
    "core.v1.LocalObjectReference",
    "core.v1.NodeSelector",
    "core.v1.NodeSelectorTerm",
    "core.v1.ObjectFieldSelector",
    "core.v1.ObjectReference",
    "core.v1.ResourceFieldSelector",
    "core.v1.ScopeSelector",
    "core.v1.SecretKeySelector",
    "core.v1.SecretReference",
    "core.v1.TopologySelectorTerm",
    "core.v1.TypedLocalObjectReference",
    "discovery.v1.EndpointPort",
    "meta.v1.LabelSelector",
    "meta.v1.OwnerReference",
    "networking.v1.ServiceBackendPort",
    "rbac.v1.RoleRef",
    "rbac.v1.Subject",
};

constexpr size_t kMarks = 1024;
constexpr size_t mark_of_end(std::string_view name) {
  size_t mark = 0;
  for (const char letter : name.substr(name.size() - 4))
    mark = mark * 31 + static_cast<uint8_t>(letter);
  return mark % kMarks;
}
constexpr auto kIsAtomicMark = [] {
  std::array<bool, kMarks> marks{};
  for (const std::string_view name : kAtomicMessages)
    marks[mark_of_end(name)] = true;
  return marks;
}();

// The table has the ends of definitions. Their last letters rule out most at once.
bool is_atomic(const Message& message) {
  const std::string_view definition = message.definition;
  if (definition.size() < 4 || !kIsAtomicMark[mark_of_end(definition)]) return false;
  return std::ranges::any_of(kAtomicMessages, [definition](std::string_view end) {
    return definition.size() > end.size() && definition.back() == end.back() &&
           definition[definition.size() - end.size() - 1] == '.' && definition.ends_with(end);
  });
}

bool is_atomic_map(const Message* parent, const Field& field) {
  if (parent == nullptr) return false;
  if (field.name == "nodeSelector") {
    const std::string_view of = parent->definition;
    return of.ends_with(".PodSpec") || of.ends_with("node.v1.Scheduling");
  }
  if (field.name != "selector") return false;
  const std::string_view of = parent->definition;
  return of.ends_with(".ReplicationControllerSpec") || of.ends_with(".ServiceSpec");
}

bool is_granular(const Message* parent, const Field& field) {
  return parent != nullptr && field.name == "claimRef" &&
         std::string_view(parent->definition).ends_with(".PersistentVolumeSpec");
}

bool is_free(const Field& field) {
  return field.type == Type::kExtension || field.type == Type::kRaw;
}

// apiextensions-apiserver pkg/apiserver/schema and its x-kubernetes-map-type
Nature nature_by_schema(const FieldType& type, json::Node value) {
  if (value.is_array()) {
    const ListType list = type.list_type();
    if (list == ListType::kAtomic) return Nature::kWhole;
    return list == ListType::kMap ? Nature::kKeyed : Nature::kSet;
  }
  const bool whole =
      !value.is_object() || type.schema["x-kubernetes-map-type"].string() == "atomic";
  if (whole) return Nature::kWhole;
  return type.schema["properties"] ? Nature::kStruct : Nature::kMap;
}

// Nearly all lists of built-in kinds have one key, whose name needs no escapes.
bool element_by_one_key(const Field& field, json::Node item, std::string& text) {
  const std::string_view key = field.keys();
  if (key.empty() || key.find(',') != std::string_view::npos) return false;
  const json::Node given = item[key];
  if (!given) return false;
  text.resize(key.size() + 6);
  char* const behind = std::ranges::copy(key, std::copy_n("k:{\"", 4, text.data())).out;
  std::copy_n("\":", 2, behind);
  json::write_to(text, given);
  text += '}';
  return true;
}

}  // namespace

Nature FieldType::nature(json::Node value) const {
  if (schema && message == nullptr) return nature_by_schema(*this, value);
  const bool deduced = message == nullptr && (field == nullptr || (element && is_free(*field)) ||
                                              (field->shape == Shape::kOne && is_free(*field)));
  if (deduced) return value.is_object() && value.size() > 0 ? Nature::kMap : Nature::kWhole;
  if (field != nullptr && !element && field->shape == Shape::kList) {
    if (!value.is_array() || field->list_type == ListType::kAtomic) return Nature::kWhole;
    return field->list_type == ListType::kMap ? Nature::kKeyed : Nature::kSet;
  }
  if (field != nullptr && !element && field->shape == Shape::kMap) {
    return is_atomic_map(parent, *field) || !value.is_object() ? Nature::kWhole : Nature::kMap;
  }
  if (message == nullptr || !value.is_object()) return Nature::kWhole;
  if (is_atomic(*message) && (field == nullptr || !is_granular(parent, *field)))
    return Nature::kWhole;
  return Nature::kStruct;
}

FieldType FieldType::member(std::string_view name) const {
  const bool map = field != nullptr && !element && field->shape == Shape::kMap;
  if (map) return {field, message, parent, true};
  const Field* child = message == nullptr ? nullptr : message->find(name);
  if (child == nullptr) return {.schema = cel::member_schema(schema, name)};
  return {child, child->message, message, child->shape == Shape::kOne};
}

FieldType FieldType::item() const {
  return {field, message, parent, true, schema["items"]};
}

ListType FieldType::list_type() const {
  if (field != nullptr) return field->list_type;
  const std::string_view declared = schema["x-kubernetes-list-type"].string();
  if (declared == "map") return ListType::kMap;
  return declared == "set" ? ListType::kSet : ListType::kAtomic;
}

std::string_view FieldType::key_behind(std::string_view last) const {
  std::string_view least;
  const auto see = [&](std::string_view key) {
    if (key > last && (least.empty() || key < least)) least = key;
  };
  for (const json::Node key : schema["x-kubernetes-list-map-keys"])
    see(key.string());
  std::string_view keys = field == nullptr ? std::string_view() : field->keys();
  while (!keys.empty()) {
    const std::string_view key = keys.substr(0, keys.find(','));
    keys.remove_prefix(std::min(keys.size(), key.size() + 1));
    see(key);
  }
  return least;
}

bool FieldType::element_of(json::Node value, std::string& text) const {
  if (list_type() == ListType::kSet) {
    text = "v:";
    json::write_to(text, value);
    return true;
  }
  if (field != nullptr && element_by_one_key(*field, value, text)) return true;
  text = "k:{";
  for (std::string_view key = key_behind({}); !key.empty(); key = key_behind(key)) {
    json::Node given = value[key];
    if (!given) given = cel::member_schema(schema["items"], key)["default"];
    const Field* declared = given || message == nullptr ? nullptr : message->find(key);
    if (!given && (declared == nullptr || declared->default_json.empty())) continue;
    if (text.size() > 3) text += ',';
    json::write_string(text, key);
    text += ':';
    if (given) {
      json::write_to(text, given);
    } else {
      text += std::string_view(declared->default_json);
    }
  }
  text += '}';
  return text.size() > 4;
}

FieldType object_type(const Kind& kind) {
  return {nullptr, kind.message, nullptr, false, parsed_schema(kind)};
}

Children::Children(Arena& arena, const FieldType& type, json::Node value)
    : children_(static_cast<Child*>(arena.allocate(value.size() * sizeof(Child)))),
      items_(!value.is_object()) {
  if (items_ && (!value.is_array() || type.list_type() == ListType::kAtomic)) return;
  std::string element;
  for (const json::Node child : value) {
    if (items_ && !type.element_of(child, element)) continue;
    children_[count_++] = {items_ ? arena.copy(element) : child.key(), child};
  }
}

json::Node Children::find(std::string_view name) {
  constexpr size_t kWalkMax = 16;
  const std::span<Child> all(children_, count_);
  if (count_ <= kWalkMax) {
    for (const Child& child : all) {
      if (child.name == name) return child.node;
    }
    return {};
  }
  const auto is_before = [](const Child& a, const Child& b) { return a.name < b.name; };
  if (!sorted_) sort(all, is_before);
  sorted_ = true;
  const auto at = std::lower_bound(all.begin(), all.end(), Child{name, {}}, is_before);
  return at == all.end() || at->name != name ? json::Node() : at->node;
}

json::Node Children::at(std::string_view element) {
  const bool member = element.starts_with("f:");
  if (member == items_) return {};
  return find(member ? element.substr(2) : element);
}

}  // namespace coracle::api
