// SPDX-License-Identifier: GPL-2.0-or-later
// apply_defaults: declared defaults of absent fields, and canonical text for quantities and times.
#include "api/crd/schema_cache.h"
#include "api/crd/structural.h"
#include "api/quantity.h"
#include "api/schema/default_budget.h"
#include "api/schema/field_cursor.h"
#include "api/schema/processing.h"
#include "base/bytes.h"
#include "base/timestamp.h"

namespace coracle::api {
namespace {

// Go leaves it out when it writes JSON, so no stored text has it: clients of both kinds then agree.
bool is_plain_zero(const Field& field, json::Node value) {
  if (!field.zero_is_absent) return false;
  return value.is_number() ? value.number() == 0 : value.is_boolean() && !value.boolean();
}

bool is_absent(const Field& field, json::Node value) {
  if (!value || (value.is_string() && value.string().empty())) return true;
  return is_plain_zero(field, value);
}

class DefaultsWalk {
 public:
  bool is_too_large() const { return is_too_large_; }  // apart from the status

  void object(const Message& message, json::Node object, bool is_root = false) {
    if (budget_.is_spent()) return;
    FieldCursor fields(message);
    for (json::Node child : object) {
      const Field* field = fields.find(child.key());
      if (field == nullptr || field->type == Type::kString) continue;
      if (is_plain_zero(*field, child)) {
        if (field->default_json.empty()) object.remove_child(child);
      } else {
        value(*field, child);
      }
      if (!is_root) continue;
      if (budget_.is_spent() && child.key() != "status") is_too_large_ = true;
      budget_ = {};
    }
    for (const Field& field : message.fields) {
      if (field.default_json.empty() || !is_absent(field, object[field.name])) continue;
      const json::Node made = set(object, field);
      if (field.type == Type::kObject) value(field, made);
    }
  }

 private:
  // The common defaults are words and numbers: no parser for those.
  json::Node set(json::Node object, const Field& field) {
    const std::string_view text = field.default_json;
    budget_.add(std::string_view(field.name).size() + text.size(), 1);
    if (text == "true" || text == "false") return object.set(field.name, text == "true");
    if (const std::optional<int64_t> number = parse_signed(text))
      return object.set(field.name, *number);
    const bool plain = text.front() == '"' && text.find('\\') == std::string_view::npos;
    if (plain) return object.set(field.name, text.substr(1, text.size() - 2));
    const Result<json::Node> node = scratch_.parse(text);
    ASSERT(node);  // a constant of the kind table
    return object.set(field.name, *node);
  }

  void value(const Field& field, json::Node value) {
    if (field.type == Type::kString) return;
    if (field.shape == Shape::kOne) return one(field, value);
    for (json::Node child : value)
      one(field, child);
  }

  void one(const Field& field, json::Node value) {
    switch (field.type) {
      case Type::kObject:
        return object(*field.message, value);
      case Type::kQuantity:
        return quantity(field, value);
      case Type::kTime:
      case Type::kMicroTime:
        return time(field, value);
      default:
        return;
    }
  }

  // Malformed text is left for validation to refuse.
  void quantity(const Field& field, json::Node value) {
    std::string number;
    if (!value.is_string()) number = json::write(value);
    const std::string_view text = value.is_string() ? value.string() : std::string_view(number);
    // Maps of quantities are ResourceLists, of which core/v1 rounds every entry.
    const auto canonical =
        field.shape == Shape::kMap ? canonical_resource(text) : canonical_quantity(text);
    if (canonical && (!value.is_string() || *canonical != text)) replace(value, *canonical);
  }

  void time(const Field& field, json::Node value) {
    const std::string_view text = value.string();
    const bool micro = field.type == Type::kMicroTime;
    if (text.size() == (micro ? 27 : 20) && text.back() == 'Z') return;
    const std::optional<Timestamp> at = parse_timestamp(text);
    if (at) replace(value, write_timestamp(*at, micro ? 6 : 0));
  }

  static void replace(json::Node value, std::string_view text) {
    json::Tree tree;  // A shared one would keep every text until the end of the walk.
    value.replace_with(tree.make_object().set("text", text));
  }

  json::Tree scratch_;
  DefaultBudget budget_;
  bool is_too_large_ = false;
};

}  // namespace

void apply_defaults(const Message& message, json::Node object) {
  DefaultsWalk().object(message, object);
}

void apply_defaults(const Kind& kind, json::Node object) {
  if (const json::Node schema = parsed_schema(kind)) default_custom(schema, object);
  DefaultsWalk walk;
  walk.object(*kind.message, object, true);
  if (kind.fill_defaults != nullptr && !walk.is_too_large()) kind.fill_defaults(object);
}

}  // namespace coracle::api
