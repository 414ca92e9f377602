// SPDX-License-Identifier: GPL-2.0-or-later
// validate_*: everything that the schema declares and the hooks of the kind, all errors at once.

#include <set>

#include "api/crd/schema_cache.h"
#include "api/crd/schema_checks.h"
#include "api/crd/structural.h"
#include "api/kinds/checks.h"
#include "api/kinds/cidr.h"
#include "api/kinds/members.h"
#include "api/metadata.h"
#include "api/pod/list_limits.h"
#include "api/pod/pod_host_rules.h"
#include "api/quantity.h"
#include "api/schema/field_cursor.h"
#include "api/schema/place.h"
#include "api/schema/processing.h"
#include "api/schema/zero_values.h"
#include "base/bytes.h"
#include "base/limits.h"
#include "base/sort.h"
#include "base/timestamp.h"
#include "json/extent.h"

namespace coracle::api {
namespace {

constexpr std::string_view kQuantityWords =
    "quantities must match the regular expression '^([+-]?[0-9.]+)([eEinumkKMGTP]*[-+]?[0-9]*)$'";
constexpr std::string_view kTimeWords = "must be an RFC 3339 time, such as 2006-01-02T15:04:05Z";

bool is_empty(json::Node value) {
  if (value.is_string()) return value.string().empty();
  return !value || (value.is_array() && !value.first());
}

// As most fields are: there is nothing to check.
bool is_free_text(const Field& field) {
  return field.type == Type::kString && field.shape == Shape::kOne && field.words.empty() &&
         field.check == nullptr;
}

class SchemaRules {
 public:
  explicit SchemaRules(Errors& errors) : errors_(errors) {}

  // Whole objects, except that in `status` only formats count: Go fills what its writers leave out
  // with zeros, and upstream does not look.
  void root(const Message& message, json::Node object) {
    for (json::Node child : object) {
      const Field* field = message.find(child.key());
      if (field == nullptr) continue;
      formats_only_ = field->name == "status" && field->type == Type::kObject;
      value(*field, child, Place::field(nullptr, field->name));
    }
    formats_only_ = false;
    required_fields(message, object, nullptr);
  }

  void one_field(const Message& message, json::Node object, std::string_view name) {
    const Field* field = message.find(name);
    if (field == nullptr || !object[name]) return;
    formats_only_ = name == "status";
    value(*field, object[name], Place::field(nullptr, field->name));
    formats_only_ = false;
  }

 private:
  void object(const Message& message, json::Node object, const Place& place) {
    FieldCursor fields(message);
    ptrdiff_t missing = 0;
    for (json::Node child = object.first(); child; child = child.next()) {
      const Field* field = fields.find(child.key());
      if (field == nullptr) continue;
      missing -= field->is_required && !is_empty(child) ? 1 : 0;
      if (!is_free_text(*field)) value(*field, child, Place::field(&place, child.key()));
    }
    for (const Field& field : message.fields)
      missing += field.is_required ? 1 : 0;
    if (missing > 0) required_fields(message, object, &place);
  }

  void required_fields(const Message& message, json::Node object, const Place* place) {
    if (formats_only_) return;
    for (const Field& field : message.fields) {
      if (field.is_required && is_empty(object[field.name])) {
        errors_.required(Place::field(place, field.name).path());
      }
    }
  }

  void value(const Field& field, json::Node value, const Place& place) {
    size_t index = 0;
    switch (field.shape) {
      case Shape::kOne:
        one(field, value, place);
        break;
      case Shape::kList:
        for (json::Node child : value)
          one(field, child, Place::item(&place, index++));
        if (field.unique && !formats_only_) distinct(field, value, place);
        break;
      case Shape::kMap:
        for (json::Node child : value)
          one(field, child, Place::key(&place, child.key()));
        break;
    }
    const bool checked =
        field.check != nullptr && !formats_only_ && !(value.is_string() && is_empty(value));
    if (checked) field.check(value, place.path(), errors_);
  }

  void one(const Field& field, json::Node value, const Place& place) {
    switch (field.type) {
      case Type::kObject:
        return object(*field.message, value, place);
      case Type::kString:
        return closed_set(field, value, place);
      case Type::kQuantity:
        if (!canonical_quantity(value.string()))
          errors_.invalid(place.path(), value, kQuantityWords);
        return;
      case Type::kTime:
      case Type::kMicroTime:
        if (!parse_timestamp(value.string())) errors_.invalid(place.path(), value, kTimeWords);
        return;
      default:
        return;
    }
  }

  void closed_set(const Field& field, json::Node value, const Place& place) {
    if (field.values().empty() || formats_only_ || value.string().empty()) return;
    if (!is_one_of(value.string(), field.values()))
      errors_.not_supported(place.path(), value, field.values());
  }

  // Sorted, so that long lists are not compared pair by pair.
  void distinct(const Field& field, json::Node list, const Place& place) {
    if (!list.first() || !list.first().next()) return;
    if (!errors_.is_complete()) return;  // No further error would be reported.
    struct Keyed {
      std::string key;
      size_t index;
      json::Node item;
    };
    std::vector<Keyed> items;
    items.reserve(list.size());
    const std::vector<std::string_view> names = split(field.keys(), ',');
    for (json::Node item : list) {
      std::string key = field.type == Type::kObject ? std::string() : json::write(item);
      for (std::string_view name : names)
        key += item[name] ? json::write(item[name]) + ',' : ",";
      items.push_back({std::move(key), items.size(), item});
    }
    sort(items, [](const Keyed& a, const Keyed& b) { return a.key < b.key; });
    for (size_t i = 1; i < items.size(); i++) {
      if (items[i].key != items[i - 1].key) continue;
      const Place item = Place::item(&place, items[i].index);
      if (field.type == Type::kObject && names.size() == 1)
        errors_.duplicate(Place::field(&item, names[0]).path(), items[i].item[names[0]]);
      else
        errors_.duplicate(item.path(), items[i].item);
    }
  }

  Errors& errors_;
  bool formats_only_ = false;
};

// Stored text must always parse again. Defaults, and JSON inside of protobuf, can nest an object
// deeper than its body was.
void check_depth(json::Node object, Errors& errors) {
  if (json::extent_of(object).depth > limits::kJsonDepthMax)
    errors.forbidden("", "the object is nested too deeply (the limit is 256 levels)");
}

// Servers index each reference in memory.
void check_owner_count(json::Node metadata, json::Node old, Errors& errors) {
  constexpr size_t kOwnersMax = 256;
  const size_t count = metadata["ownerReferences"].size();
  if (count > std::max(kOwnersMax, old["ownerReferences"].size()))
    errors.too_many("metadata.ownerReferences", count, kOwnersMax);
}

Result<> outcome(const Kind& kind, json::Node object, const Errors& errors) {
  if (errors.empty()) return {};
  return errors.to_error(group_kind(kind), object["metadata"]["name"].string());
}

// The kinds that check_cidr() is for.
void check_ranges_of(const Kind& kind, json::Node object, json::Node old, Errors& errors) {
  if (&kind == &kNetworkPolicy || &kind == &kServiceCIDR || &kind == &kNode)
    check_ranges(object, old, errors);
}

void check_custom(const Kind& kind, json::Node object, json::Node old, Errors& errors) {
  if (const json::Node schema = parsed_schema(kind)) validate_custom(schema, object, old, errors);
}

void check_rules(const Kind& kind, json::Node object, json::Node old, Errors& errors) {
  validate_metadata(kind, object["metadata"], errors);
  SchemaRules(errors).root(*kind.message, object);
  check_depth(object, errors);
  check_owner_count(object["metadata"], old["metadata"], errors);
  if (kind.validate != nullptr) kind.validate(object, errors);
  if (old && kind.validate_update != nullptr) kind.validate_update(object, old, errors);
  check_ranges_of(kind, object, old, errors);
  check_host_sysctls(kind, object, old, errors);
  if (&kind == &kPod) check_mirror_annotation(object, old, errors);
}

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

void check_strict_rules(const Kind& kind, json::Node root, json::Node, Errors& errors) {
  auto visit = [&](const Message& message, json::Node object, const Place* place) {
    if (message.strict_rules != nullptr)
      message.strict_rules({object, place == nullptr ? std::string() : place->path(), errors});
  };
  visit_objects(*kind.message, root, nullptr, visit);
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

bool has_same_content(json::Node object, json::Node old) {
  for (const json::Node member : object) {
    if (member.key() != "metadata" && !json::equal(member, old[member.key()])) return false;
  }
  return object.size() == old.size() &&
         json::equal(object["metadata"]["labels"], old["metadata"]["labels"]) &&
         json::equal(object["metadata"]["annotations"], old["metadata"]["annotations"]);
}

// Validation ratcheting. A stored object may be invalid, because an earlier release or a write to
// its status accepted it. An update is refused only for the errors that it adds.
// False: the stored object has too many errors to tell which ones are new.
bool drop_stored_errors(decltype(check_rules)& check,
                        const Kind& kind,
                        json::Node old,
                        Errors& errors) {
  Errors stored;
  check(kind, old, old, stored);
  errors.subtract(stored);
  return stored.is_complete();
}

void judge(const Kind& kind, json::Node object, json::Node old, Errors& errors) {
  check_rules(kind, object, old, errors);
  if (old && !errors.empty() && (errors.is_complete() || has_same_content(object, old)))
    drop_stored_errors(check_rules, kind, old, errors);
  // A schema ratchets by itself. Its transition rules say nothing about the stored object alone.
  check_custom(kind, object, old, errors);
  if (&kind == &kCustomResourceDefinition && errors.empty())
    check_changed_schemas(object, old, errors);
}

}  // namespace

Result<> validate_create(const Kind& kind, json::Node object) {
  Errors errors;
  if (&kind == &kPod) TRY(check_list_limits(object));
  validate_name_length(kind, object["metadata"], errors);
  validate_first_finalizers(kind, object["metadata"], errors);
  judge(kind, object, {}, errors);
  return outcome(kind, object, errors);
}

Result<> validate_changed(const Kind& kind, json::Node object) {
  Errors errors;
  judge(kind, object, {}, errors);
  return outcome(kind, object, errors);
}

Result<> validate_update(const Kind& kind, json::Node object, json::Node old) {
  Errors errors;
  validate_metadata_update(object.object("metadata"), old["metadata"], errors);
  judge(kind, object, old, errors);
  return outcome(kind, object, errors);
}

Result<> validate_strictly(const Kind& kind, json::Node object, json::Node old) {
  if (kind.is_custom) return {};
  Errors errors;
  check_strict_rules(kind, object, old, errors);
  if (old && !errors.empty() && !drop_stored_errors(check_strict_rules, kind, old, errors))
    return {};
  return outcome(kind, object, errors);
}

Result<> validate_empty_choices(const Kind& kind, json::Node object, json::Node old) {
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
  return outcome(kind, object, errors);
}

Result<> validate_status_update(const Kind& kind, json::Node object, json::Node old) {
  Errors errors;
  validate_metadata_update(object.object("metadata"), old["metadata"], errors);
  validate_metadata(kind, object["metadata"], errors);
  SchemaRules rules(errors);
  rules.one_field(*kind.message, object, "metadata");
  rules.one_field(*kind.message, object, "status");
  check_depth(object, errors);
  check_custom(kind, object, old, errors);
  if (&kind == &kPod) check_mirror_annotation(object, old, errors);
  if (kind.validate_status != nullptr) kind.validate_status(object, old, errors);
  return outcome(kind, object, errors);
}

}  // namespace coracle::api
