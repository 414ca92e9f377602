// SPDX-License-Identifier: GPL-2.0-or-later
#include "api/kinds/client_rules/client_rules.h"

#include <set>
#include <utility>

#include "api/kinds/client_rules/members.h"
#include "api/schema/field_cursor.h"
#include "api/schema/place.h"
#include "api/schema/zero_values.h"

namespace coracle::api {
namespace {

// Calls visit(message, object, place) for the object and for each one below it.
template <class Visit>
void visit_objects(const Message& message, json::Node object, const Place* place, Visit& visit) {
  visit(message, object, place);
  FieldCursor fields(message);
  for (const json::Node child : object) {
    const Field* field = child.is_object() || child.is_array() ? fields.find(child.key()) : nullptr;
    if (field == nullptr || field->type != Type::kObject) continue;
    const Place here = Place::field(place, child.key());
    if (field->shape == Shape::kOne) {
      visit_objects(*field->message, child, &here, visit);
      continue;
    }
    size_t index = 0;
    for (const json::Node each : child) {
      const Place inner =
          child.is_array() ? Place::item(&here, index++) : Place::key(&here, each.key());
      visit_objects(*field->message, each, &inner, visit);
    }
  }
}

const TypeRule* find_type_rule(const Message& message) {
  const std::string_view definition = message.definition;
  const std::string_view type = definition.substr(definition.rfind('.') + 1);
  for (const auto rules : {workload_rules(), storage_rules(), cluster_rules(), extension_rules()}) {
    for (const TypeRule& rule : rules) {
      if (rule.type == type) return &rule;
    }
  }
  return nullptr;
}

Errors broken_rules(const Kind& kind, json::Node root) {
  Errors errors;
  const Message* last = nullptr;  // The items of a list need one search.
  const TypeRule* rule = nullptr;
  auto visit = [&](const Message& message, json::Node object, const Place* place) {
    if (std::exchange(last, &message) != &message) rule = find_type_rule(message);
    if (rule != nullptr)
      rule->check({object, place == nullptr ? std::string() : place->path(), errors});
  };
  visit_objects(*kind.message, root, nullptr, visit);
  return errors;
}

Result<> refusal(const Kind& kind, json::Node object, const Errors& errors) {
  if (errors.empty()) return {};
  return errors.to_error(group_kind(kind), object["metadata"]["name"].string());
}

// Appends to `errors` except in the types of `exempt`.
void find_empty_choices(const Kind& kind,
                        json::Node root,
                        const std::set<const Message*>& exempt,
                        Errors& errors) {
  auto visit = [&](const Message& message, json::Node object, const Place* place) {
    for (const json::Node value : object) {
      if (!value.is_string() || !value.string().empty() || exempt.contains(&message)) continue;
      const Field* field = message.find(value.key());
      if (field == nullptr || !refuses_empty_string(message, *field)) continue;
      const std::string path = Place::field(place, value.key()).path();
      if (field->values().empty()) {
        errors.invalid(path, value, "must not be empty; leave the field out for its default");
      } else {
        errors.not_supported(path, value, field->values());
      }
    }
  };
  visit_objects(*kind.message, root, nullptr, visit);
}

}  // namespace

Result<> check_client_rules(const Kind& kind, json::Node object, json::Node old) {
  if (kind.is_custom) return {};
  Errors errors = broken_rules(kind, object);
  if (old && !errors.empty()) {
    const Errors stored = broken_rules(kind, old);
    if (!stored.is_complete()) return {};  // too many to tell which are new
    errors.subtract(stored);
  }
  return refusal(kind, object, errors);
}

Result<> check_empty_choices(const Kind& kind, json::Node object, json::Node old) {
  if (kind.is_custom) return {};
  std::set<const Message*> stored_types;
  Errors errors;
  find_empty_choices(kind, object, stored_types, errors);
  if (old && !errors.empty()) {
    auto note = [&](const Message& message, json::Node, const Place*) {
      stored_types.insert(&message);
    };
    visit_objects(*kind.message, old, nullptr, note);
    errors = {};
    find_empty_choices(kind, object, stored_types, errors);
  }
  return refusal(kind, object, errors);
}

}  // namespace coracle::api
