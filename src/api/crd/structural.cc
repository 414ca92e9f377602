// SPDX-License-Identifier: GPL-2.0-or-later
#include "api/crd/structural.h"

#include <algorithm>
#include <map>

#include "api/crd/rules.h"
#include "api/crd/schema_checks.h"
#include "api/meta.h"
#include "api/schema/default_budget.h"
#include "api/schema/place.h"
#include "api/schema/processing.h"
#include "base/bytes.h"
#include "cel/regex.h"
#include "cel/schema.h"
#include "json/extent.h"

namespace coracle::api {
namespace {

constexpr std::string_view kPreserve = "x-kubernetes-preserve-unknown-fields";
constexpr std::string_view kEmbedded = "x-kubernetes-embedded-resource";
constexpr size_t kWarningsMax = 2048;

bool takes_anything(json::Node schema) {
  return schema["additionalProperties"].is_boolean() && schema["additionalProperties"].boolean();
}

// Such a null counts as absent: Go writes a nil list so, and YAML an empty key.
bool is_forbidden_null(json::Node schema, json::Node value) {
  return value.is_null() && !schema["nullable"].boolean();
}

json::Node default_of(json::Node schema) {
  const json::Node value = schema["default"];
  return value.is_null() ? json::Node() : value;
}

class Pruning {
 public:
  explicit Pruning(std::vector<std::string>& unknown) : unknown_(unknown) {}

  // `keeps`: it is an item of a list that preserves unknown fields.
  void value(
      json::Node schema, json::Node value, const Place* place, bool resource, bool keeps = false) {
    keeps = keeps || schema[kPreserve].boolean();
    if (value.is_array()) {
      size_t index = 0;
      for (const json::Node child : value) {
        const Place here = Place::item(place, index++);
        if (schema["items"].is_object()) this->value(schema["items"], child, &here, false, keeps);
      }
    } else if (value.is_object()) {
      if (!resource && schema[kEmbedded].boolean()) embedded_metadata(value["metadata"], place);
      members(schema, value, place, resource || schema[kEmbedded].boolean(),
              keeps || schema["additionalProperties"].is_boolean());
    }
  }

 private:
  // Wrong types are left for validation to name.
  void embedded_metadata(json::Node metadata, const Place* place) {
    if (!metadata.is_object()) return;
    Result<std::vector<std::string>> unknown = check_fields(kObjectMeta, metadata);
    if (!unknown) return;
    const std::string prefix = Place::field(place, "metadata").json_path() + ".";
    for (std::string& each : *unknown) {
      if (unknown_.size() < 100) unknown_.push_back(each.insert(each.find('"') + 1, prefix));
    }
  }

  void members(
      json::Node schema, json::Node object, const Place* place, bool resource, bool keeps) {
    for (const json::Node child : object) {
      if (resource && is_frame(child.key())) continue;
      const Place here = Place::field(place, child.key());
      const json::Node below = cel::member_schema(schema, child.key());
      if (below && is_forbidden_null(below, child) && !default_of(below)) {
        object.remove_child(child);
      } else if (below) {
        value(below, child, &here, false);
      } else if (!keeps) {
        if (unknown_.size() < 100)
          unknown_.push_back(join({"unknown field \"", here.json_path(), "\""}));
        object.remove_child(child);
      }
    }
  }

  std::vector<std::string>& unknown_;
};

class Defaulting {
 public:
  void fill(json::Node schema, json::Node value, bool root = false) {
    if (!schema || budget_.is_spent()) return;
    if (is_forbidden_null(schema, value) && default_of(schema) && charge({}, default_of(schema)))
      value.replace_with(default_of(schema));
    if (value.is_array()) {
      for (const json::Node child : value)
        fill(schema["items"], child);
      return;
    }
    if (!value.is_object()) return;
    const json::Node properties = schema["properties"];
    for (const json::Node property : with_defaults(properties)) {
      if ((root && is_frame(property.key())) || value[property.key()]) continue;
      if (root || charge(property.key(), default_of(property)))
        value.set(property.key(), default_of(property));
    }
    const json::Node more = schema["additionalProperties"];
    for (const json::Node child : value) {
      if (root && is_frame(child.key())) continue;
      const json::Node declared = properties[child.key()];
      fill(declared || !more.is_object() ? declared : more, child);
      if (root) budget_ = {};
    }
  }

 private:
  // An item of a long list must not cost a pass over all properties of its schema.
  const std::vector<json::Node>& with_defaults(json::Node properties) {
    const auto [known, is_new] = with_defaults_.try_emplace(properties.first().key().data());
    for (const json::Node property : is_new ? properties : json::Node()) {
      if (default_of(property)) known->second.push_back(property);
    }
    return known->second;
  }

  bool charge(std::string_view name, json::Node value) {
    if (budget_.is_spent()) return false;
    budget_.add(name.size() + json::write(value).size(), json::extent_of(value).nodes);
    return true;
  }

  std::map<const char*, std::vector<json::Node>> with_defaults_;  // by the first property's name
  DefaultBudget budget_;
};

constexpr std::string_view kTypes[] = {"object", "array", "string", "boolean", "integer", "number"};

void check_schema(json::Node schema, std::string_view path, bool root, Errors& errors) {
  if (!schema.is_object()) return errors.invalid(path, schema, "must be a schema");
  if (schema["type"].is_array())
    return errors.invalid(field(path, "type"), schema["type"], "must be a string");
  const std::string_view type = schema["type"].string();
  const bool free = schema[kPreserve].boolean() || schema[cel::kIntOrString].boolean();
  if (root && type != "object")
    errors.invalid(field(path, "type"), type, "must be object at the root");
  if (!root && type.empty() && !free)
    errors.required(field(path, "type"), "must not be empty for specified object fields");
  bool known = type.empty();
  for (std::string_view each : kTypes)
    known = known || each == type;
  if (!known)
    errors.not_supported(field(path, "type"), schema["type"],
                         "array|boolean|integer|number|object|string");
  for (std::string_view name :
       {"$ref", "definitions", "dependencies", "patternProperties", "additionalItems", "id"}) {
    if (schema[name]) errors.forbidden(field(path, name), join({name, " is not supported"}));
  }
  if (const json::Node pattern = schema["pattern"]; !pattern.string().empty()) {
    const Result<cel::Regex> regex = cel::Regex::compile(pattern.string());
    if (!regex)
      errors.invalid(
          field(path, "pattern"), pattern,
          join({"must be a valid regular expression, but isn't: ", regex.error().message}));
  }
  if (schema["uniqueItems"].boolean())
    errors.forbidden(field(path, "uniqueItems"),
                     "uniqueItems cannot be set to true since the runtime complexity becomes "
                     "quadratic");
  if (schema["properties"].first() && schema["additionalProperties"] && !takes_anything(schema))
    errors.forbidden(field(path, "additionalProperties"),
                     "additionalProperties and properties are mutual exclusive");
  const std::string properties = field(path, "properties");
  for (const json::Node property : schema["properties"])
    check_schema(property, entry(properties, property.key()), false, errors);
  if (schema["additionalProperties"].is_object())
    check_schema(schema["additionalProperties"], field(path, "additionalProperties"), false,
                 errors);
  if (type == "array" && !schema["items"])
    errors.required(field(path, "items"), "must be specified");
  if (schema["items"]) check_schema(schema["items"], field(path, "items"), false, errors);
}

void find_unknown_formats(json::Node schema, std::string_view path, std::string& out) {
  if (out.size() > kWarningsMax) return;
  const std::string_view format = schema["format"].string();
  if (!format.empty() && !is_known_format(format))
    out += join({field(path, "format"), ": unrecognized format \"", format, "\"\n"});
  for (const json::Node property : schema["properties"])
    find_unknown_formats(property, entry(field(path, "properties"), property.key()), out);
  for (std::string_view name : {"additionalProperties", "items"}) {
    if (schema[name].is_object()) find_unknown_formats(schema[name], field(path, name), out);
  }
}

// "[?(@.type==\"Ready\")]"
json::Node filtered(json::Node list, std::string_view filter) {
  const size_t equals = filter.find("==");
  if (!filter.starts_with("?(@.") || equals == std::string_view::npos) return {};
  const std::string_view name = trim(filter.substr(4, equals - 4));
  std::string_view value = trim(filter.substr(equals + 2));
  if (value.ends_with(')')) value.remove_suffix(1);
  value = trim(value);
  if (value.size() >= 2) value = value.substr(1, value.size() - 2);
  for (const json::Node each : list) {
    if (each[name].string() == value) return each;
  }
  return {};
}

// "2", "-1", "-1:", "*": an index, or the first one of a slice.
std::optional<uint64_t> index_of(json::Node list, std::string_view inside) {
  if (inside == "*") return 0;
  inside = inside.substr(0, inside.find(':'));
  if (!inside.starts_with("-")) return parse_unsigned(inside);
  const std::optional<uint64_t> back = parse_unsigned(inside.substr(1));
  return back ? std::optional(list.size() - *back) : back;  // huge, if there are not so many
}

}  // namespace

void check_structural(json::Node schema, std::string_view path, Errors& errors) {
  const size_t before = errors.size();
  check_schema(schema, path, true, errors);
  // Types that are wrong would only make rules wrong, too.
  if (errors.size() == before) check_rules(schema, path, errors);
}

void warn_of_schema(json::Node schema, std::string_view path, std::string& out) {
  find_unknown_formats(schema, path, out);
}

void prune_custom(json::Node schema, json::Node object, std::vector<std::string>& unknown) {
  Pruning(unknown).value(schema, object, nullptr, true);
}

bool has_unknown_fields(json::Node schema, json::Node value) {
  json::Tree tree;
  std::vector<std::string> unknown;
  Pruning(unknown).value(schema, tree.make_root(value), nullptr, false);
  return !unknown.empty();
}

void default_custom(json::Node schema, json::Node object) {
  Defaulting().fill(schema, object, true);
}

json::Node schema_at(json::Node schema, std::string_view path) {
  while (!path.empty() && schema) {
    const bool quoted = path.starts_with("['");
    if (!quoted && path.front() != '.') return {};
    path.remove_prefix(quoted ? 2 : 1);
    const size_t end = std::min(path.size(), quoted ? path.find("']") : path.find_first_of(".["));
    schema = cel::member_schema(schema, path.substr(0, end));
    path.remove_prefix(std::min(path.size(), end + (quoted ? 2 : 0)));
  }
  return schema;
}

json::Node at_json_path(json::Node object, std::string_view path) {
  if (path.starts_with("$")) path.remove_prefix(1);
  while (!path.empty() && object) {
    if (path.front() == '.') {
      path.remove_prefix(1);
      std::string name;
      size_t at = 0;
      for (; at < path.size() && path[at] != '.' && path[at] != '['; ++at) {
        if (path[at] == '\\' && at + 1 < path.size()) ++at;
        name += path[at];
      }
      object = object[name];
      path.remove_prefix(at);
    } else if (path.front() == '[') {
      const size_t end = path.find(']');
      if (end == std::string_view::npos) return {};
      const std::string_view inside = path.substr(1, end - 1);
      path.remove_prefix(end + 1);
      if (const std::optional<uint64_t> index = index_of(object, inside); index) {
        if (*index >= object.size()) return {};
        object = object.at(static_cast<size_t>(*index));
      } else if (inside.starts_with("?")) {
        object = filtered(object, inside);
      } else if (inside.size() >= 2) {
        object = object[inside.substr(1, inside.size() - 2)];
      }
    } else {
      return {};
    }
  }
  return object;
}

}  // namespace coracle::api
