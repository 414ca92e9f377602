// SPDX-License-Identifier: GPL-2.0-or-later
// Rules while objects are written. Texts: apiextensions-apiserver pkg/apiserver/schema/cel.
#include "api/crd/rules.h"

#include <algorithm>
#include <map>
#include <optional>

#include "api/schema/place.h"
#include "base/bytes.h"
#include "cel/evaluation.h"
#include "cel/schema.h"

namespace coracle::api {
namespace {

constexpr std::string_view kRules = "x-kubernetes-validations";
constexpr std::string_view kBudget =
    "validation failed due to running out of cost budget, no further validation rules will be run";
constexpr size_t kMessageMax = 5 * 1024;
// An estimate of what a parsed rule takes, and the most that all of one write may take.
constexpr size_t kProgramBytes = 2048;
constexpr size_t kProgramBytesPerCharacter = 40;
constexpr size_t kProgramsBytesMax = size_t{4} << 20;

// What a rule is called in errors.
std::string_view name_of(json::Node rule) {
  const std::string_view message = trim(rule["message"].string());
  return message.empty() ? trim(rule["rule"].string()) : message;
}

class Rules {
 public:
  explicit Rules(Errors& errors) : errors_(errors) {}

  // A value as it is and as it was. `anchor` is the nearest one around it that can be compared.
  struct Subject {
    json::Node now;
    json::Node old;
    const Subject* anchor;
    mutable std::optional<bool> is_equal = {};  // Each of many rules may ask.

    bool unchanged() const {
      const Subject* judge = old ? this : anchor;
      if (judge == nullptr || !judge->old) return false;
      if (!judge->is_equal) judge->is_equal = json::equal(judge->now, judge->old);
      return *judge->is_equal;
    }
  };

  // `types` is the schema that declares the value; `rules` may be a part of its allOf.
  void value(json::Node rules, json::Node types, const Subject& subject, const Place* place) {
    if (subject.now.is_null() || budget_ < 0) return;
    for (const json::Node rule : rules[kRules])
      apply(rule, types, subject, place);
    for (const json::Node each : rules["allOf"])
      value(each, types, subject, place);
    const Subject* anchor = subject.old ? &subject : subject.anchor;
    if (subject.now.is_array() && rules["items"].is_object()) {
      Correlation correlation(types, subject.old);
      size_t index = 0;
      for (const json::Node item : subject.now) {
        const Place here = Place::item(place, index++);
        value(rules["items"], types["items"], {item, correlation.find(item), anchor}, &here);
      }
    } else if (subject.now.is_object()) {
      const bool named = static_cast<bool>(types["properties"]);
      for (const json::Node child : subject.now) {
        const json::Node below = cel::member_schema(rules, child.key());
        const Place here =
            named ? Place::field(place, child.key()) : Place::key(place, child.key());
        const json::Node old = subject.old[child.key()];
        if (below)
          value(below, cel::member_schema(types, child.key()), {child, old, anchor}, &here);
      }
    }
  }

 private:
  struct Program {
    cel::Expression expression;
    bool transition;  // reads oldSelf
  };

  // Null if it cannot be read: then it was refused when the definition was written.
  const Program* program(json::Node source) {
    if (source.string().empty()) return nullptr;
    const std::string_view text = source.string();
    if (const auto known = programs_.find(text.data()); known != programs_.end())
      return &known->second;
    Result<cel::Expression> made = cel::Expression::parse(text, kRuleFunctions);
    if (!made) return nullptr;
    program_bytes_ += kProgramBytes + kProgramBytesPerCharacter * text.size();
    // Only a schema with too many rules to keep pays for parsing them.
    if (has_dropped_programs_) budget_ -= static_cast<int64_t>(text.size());
    const bool transition = made->names("oldSelf");
    return &programs_.emplace(text.data(), Program{std::move(*made), transition}).first->second;
  }

  void trim_programs() {
    if (program_bytes_ <= kProgramsBytesMax) return;
    programs_.clear();
    program_bytes_ = 0;
    has_dropped_programs_ = true;
  }

  cel::Value run(const Program& program,
                 json::Node types,
                 const Subject& subject,
                 bool optional,
                 cel::Evaluation& evaluation) {
    evaluation.bind("self", evaluation.read(subject.now, types));
    if (program.transition) {
      cel::Value old = evaluation.read(subject.old, types);
      if (optional) old = subject.old ? evaluation.some(old) : cel::optional(nullptr);
      evaluation.bind("oldSelf", old);
    }
    const int64_t before = evaluation.cost_left();
    const cel::Value value = evaluation.run(program.expression);
    budget_ -= std::max<int64_t>(before - evaluation.cost_left(), 1);
    return value;
  }

  void apply(json::Node rule, json::Node types, const Subject& subject, const Place* place) {
    if (budget_ < 0) return;
    trim_programs();
    // Most rules of a large object are about parts that a write leaves alone: those are not parsed.
    const bool may_compare = rule["rule"].string().find("oldSelf") != std::string_view::npos;
    if (!may_compare && subject.unchanged()) return;
    const Program* const made = program(rule["rule"]);
    const bool optional = rule["optionalOldSelf"].boolean();
    if (made == nullptr) return;
    // Nothing to compare with, or nothing that this write is to blame for.
    if (made->transition ? !subject.old && !optional : subject.unchanged()) return;
    const std::string path = place == nullptr ? "<nil>" : place->path();
    const json::Node type = types["type"];
    cel::Evaluation evaluation;
    const cel::Value value = run(*made, types, subject, optional, evaluation);
    if (value.is_true() && budget_ >= 0) return;
    if (budget_ < 0 && !evaluation.exhausted()) return errors_.invalid(path, type, kBudget);
    if (value.failed()) {
      const bool dear = evaluation.exhausted();
      const bool quoted = dear || value.text() == cel::kNoOverload;
      if (dear) budget_ = -1;
      const std::string_view explained =
          dear ? "': no further validation rules will be run due to call cost exceeds limit for "
                 "rule: "
          : quoted ? "': call arguments did not match a supported operator, function or macro "
                     "signature for rule: "
                   : " evaluating rule: ";
      return errors_.invalid(path, type,
                             join({quoted ? "'" : "", value.text(), explained, name_of(rule)}));
    }
    const Program* const says = program(rule["messageExpression"]);
    cel::Evaluation speech;
    const cel::Value said =
        says == nullptr ? cel::Value() : run(*says, types, subject, optional, speech);
    refuse(rule, type, below(path, rule["fieldPath"].string()),
           failure_message(said, rule, "failed rule: ", rule["rule"].string()));
  }

  // "spec", ".x['a-b']" -> spec.x[a-b]
  static std::string below(std::string path, std::string_view field_path) {
    if (path == "<nil>" && field_path.starts_with('.')) {
      path.clear();
      field_path.remove_prefix(1);
    }
    for (const char c : field_path) {
      if (c != '\'') path += c;
    }
    return path;
  }

  void refuse(json::Node rule, json::Node type, std::string_view path, std::string_view detail) {
    const std::string_view reason = rule["reason"].string();
    if (reason == "FieldValueForbidden") return errors_.forbidden(path, detail);
    if (reason == "FieldValueRequired") return errors_.required(path, detail);
    if (reason == "FieldValueDuplicate") return errors_.duplicate(path, type);
    errors_.invalid(path, type, detail);
  }

  Errors& errors_;
  std::map<const char*, Program> programs_;  // by where their sources are
  size_t program_bytes_ = 0;
  bool has_dropped_programs_ = false;
  int64_t budget_ = cel::kObjectCostMax;
};

}  // namespace

std::string failure_message(const cel::Value& made,
                            json::Node rule,
                            std::string_view otherwise,
                            std::string_view source) {
  std::string_view text = made.type == cel::Type::kString ? trim(made.text()) : std::string_view();
  if (text.size() > kMessageMax || text.find('\n') != std::string_view::npos) text = {};
  if (text.empty()) text = trim(rule["message"].string());
  return text.empty() ? join({otherwise, trim(source)}) : std::string(text);
}

bool Correlation::same(json::Node a, json::Node b) const {
  for (const json::Node key : keys_) {
    if (!json::equal(a[key.string()], b[key.string()])) return false;
  }
  return true;
}

json::Node Correlation::find(json::Node item) {
  const json::Node first = next_ ? next_ : old_.first();
  for (json::Node at = first; at && comparisons_ > 0; --comparisons_) {
    const json::Node following = at.next() ? at.next() : old_.first();
    if (same(at, item)) {
      next_ = following;
      return at;
    }
    if (following == first) break;
    at = following;
  }
  return {};
}

void validate_rules(json::Node schema, json::Node object, json::Node old, Errors& errors) {
  Rules(errors).value(schema, schema, {object, old, nullptr}, nullptr);
}

}  // namespace coracle::api
