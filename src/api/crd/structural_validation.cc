// SPDX-License-Identifier: GPL-2.0-or-later
// Values against a structural schema. What an update leaves as it was is not judged again: schemas
// may grow stricter than what is stored (KEP-4008).
#include <algorithm>
#include <cmath>
#include <optional>
#include <set>
#include <utility>

#include "api/crd/rules.h"
#include "api/crd/schema_checks.h"
#include "api/crd/structural.h"
#include "api/kinds/checks.h"
#include "api/meta.h"
#include "api/schema/processing.h"
#include "base/bytes.h"
#include "cel/bounds.h"
#include "cel/regex.h"
#include "cel/schema.h"

namespace coracle::api {
namespace {

std::string_view type_of(json::Node value) {
  if (value.is_object()) return "object";
  if (value.is_array()) return "array";
  if (value.is_string()) return "string";
  if (value.is_boolean()) return "boolean";
  if (value.is_integer()) return "integer";
  if (value.is_number()) return "number";
  return "null";
}

// Upstream compares an integer exactly, and with the whole part of a bound, so 1 meets a minimum of
// 1.5. A tree does not remember whether it was 1 or 1.0, so a value may pass in either way.
bool is_within(json::Node value, json::Node bound, bool is_minimum, bool exclusive) {
  const auto holds = [&](auto a, auto b) { return a == b ? !exclusive : (a > b) == is_minimum; };
  if (value.is_integer() && bound.is_integer()) return holds(value.integer(), bound.integer());
  return holds(value.number(), bound.number()) ||
         (value.is_integer() && holds(value.number(), std::trunc(bound.number())));
}

bool is_multiple(json::Node value, double step) {
  if (value.is_integer() && step >= 1 && step < 9e18) {
    if (value.integer() % static_cast<int64_t>(step) == 0) return true;
    if (step == std::floor(step)) return false;
  }
  const double times = value.number() / step;
  return std::fabs(times - std::round(times)) <= 1e-9 * std::fabs(times);
}

// apiextensions-apiserver pkg/apiserver/schema/objectmeta
void check_embedded(json::Node value, json::Node old, const std::string& prefix, Errors& errors) {
  for (const std::string_view name : {"apiVersion", "kind"}) {
    const std::string_view text = value[name].string();
    const std::string at = join({prefix, name});
    if (text.empty()) errors.required(at, "must not be empty");
    if (text.empty() || text == old[name].string()) continue;
    if (name == "apiVersion" && std::ranges::count(text, '/') > 1)
      errors.invalid(at, text, join({"unexpected GroupVersion string: ", text}));
    const std::string problem = name == "kind" ? dns1035_label_problem(lower_case(text)) : "";
    if (!problem.empty())
      errors.invalid(at, text,
                     join({"may have mixed case, but should otherwise match: ", problem}));
  }
  const json::Node metadata = value["metadata"];
  if (!metadata || metadata.is_null() || json::equal(metadata, old["metadata"])) return;
  json::Tree copy;
  if (const auto typed = check_fields(kObjectMeta, copy.make_root(metadata)); !typed)
    return errors.invalid(prefix + "metadata", metadata, typed.error().message);
  check_labels(metadata["labels"], prefix + "metadata.labels", errors);
}

// Items multiply with the enum values, required names and alternatives of their schema. One meter
// covers a whole validation, including its trials of alternatives.
struct ValidationCost {
  static constexpr int64_t kStepsMax = 5'000'000;

  bool take(size_t steps) {
    return steps_left >= 0 && (steps_left -= static_cast<int64_t>(steps)) >= 0;
  }
  void report(Errors& errors) const {
    if (steps_left < 0)
      errors.forbidden("", join({"validating it against its schema exceeds the limit of ",
                                 std::to_string(kStepsMax), " steps"}));
  }

  int64_t steps_left = kStepsMax;
  int64_t pattern_steps = cel::kPatternStepsMax;
  std::string_view pattern;  // the last one, which is compiled in `regex`
  std::optional<Result<cel::Regex>> regex;
};

class Validation {
 public:
  Validation(Errors& errors, ValidationCost& cost) : errors_(errors), cost_(cost) {}

  bool blocking() const { return blocking_; }  // rules would stumble over what is wrong

  void value(json::Node schema, json::Node value, json::Node old, std::string_view path) {
    constexpr size_t kValueSteps = 4;
    if (!cost_.take(kValueSteps + (path.size() + value.string().size()) / 64)) return;
    if (old && json::equal(value, old)) return;
    if (value.is_null() && schema["nullable"].boolean()) return check_enum(schema, value, path);
    if (!check_type(schema, value, path)) return;
    check_enum(schema, value, path);
    if (value.is_number()) check_number(schema, value, path);
    if (value.is_string()) check_text(schema, value, path);
    if (value.is_array()) check_list(schema, value, old, path);
    if (value.is_object()) check_object(schema, value, old, path);
    check_junctors(schema, value, path);
  }

 private:
  bool check_type(json::Node schema, json::Node value, std::string_view path) {
    const std::string_view is = type_of(value);
    const bool either = schema[cel::kIntOrString].boolean();
    const std::string_view wanted = either ? "integer,string" : schema["type"].string();
    if (wanted.empty() || wanted == is || (wanted == "number" && is == "integer")) return true;
    if (either && (is == "integer" || is == "string")) return true;
    blocking_ = true;
    errors_.invalid(path, is, join({path, " in body must be of type ", wanted, ": \"", is, "\""}));
    return false;
  }

  void check_enum(json::Node schema, json::Node value, std::string_view path) {
    const json::Node list = schema["enum"];
    if (!list.first()) return;
    for (const json::Node each : list) {
      if (!cost_.take(1) || (!value.is_null() && json::equal(each, value))) return;
    }
    constexpr size_t kShownEnumBytesMax = 8192;
    std::string names;
    for (const json::Node each : list) {
      if (!names.empty()) names += "|";
      names += each.is_string() ? std::string(each.string()) : json::write(each);
      if (names.size() > kShownEnumBytesMax) break;
    }
    blocking_ = true;
    cost_.take(names.size() / 4);
    if (names.size() <= kShownEnumBytesMax) return errors_.not_supported(path, value, names);
    errors_.invalid(path, value,
                    join({"must be one of the ", std::to_string(list.size()),
                          " values of the enum in its schema"}));
  }

  void check_number(json::Node schema, json::Node value, std::string_view path) {
    const json::Node least = schema["minimum"];
    const json::Node most = schema["maximum"];
    const bool above = schema["exclusiveMinimum"].boolean();
    const bool below = schema["exclusiveMaximum"].boolean();
    if (least && !is_within(value, least, true, above))
      errors_.invalid(path, value,
                      join({path, " in body should be greater than ", above ? "" : "or equal to ",
                            json::write(least)}));
    if (most && !is_within(value, most, false, below))
      errors_.invalid(path, value,
                      join({path, " in body should be less than ", below ? "" : "or equal to ",
                            json::write(most)}));
    const double step = schema["multipleOf"].number();
    if (step > 0 && !is_multiple(value, step))
      errors_.invalid(
          path, value,
          join({path, " in body should be a multiple of ", json::write(schema["multipleOf"])}));
  }

  static size_t characters(std::string_view text) {
    size_t count = 0;
    for (const char c : text)
      count += (static_cast<unsigned char>(c) & 0xC0) != 0x80 ? 1 : 0;
    return count;
  }

  void check_text(json::Node schema, json::Node value, std::string_view path) {
    const size_t size = characters(value.string());
    const json::Node least = schema["minLength"];
    const json::Node most = schema["maxLength"];
    if (least && std::cmp_less(size, least.integer()))
      errors_.invalid(
          path, value,
          join({path, " in body should be at least ", json::write(least), " chars long"}));
    if (most && size > static_cast<uint64_t>(most.integer())) {
      blocking_ = true;
      errors_.too_long(path, static_cast<size_t>(most.integer()));
    }
    check_pattern(schema["pattern"].string(), value, path);
    const std::string_view format = schema["format"].string();
    if (!format.empty() && !has_format(value.string(), format))
      errors_.invalid(
          path, value,
          join({path, " in body must be of type ", format, ": \"", value.string(), "\""}));
  }

  void check_pattern(std::string_view pattern, json::Node value, std::string_view path) {
    if (pattern.empty()) return;
    // Definitions are refused if theirs cannot be read; what older servers stored passes.
    if (cost_.pattern.data() != pattern.data()) {
      cost_.take(pattern.size());
      cost_.pattern = pattern;
      cost_.regex = cel::Regex::compile(pattern);
    }
    const Result<cel::Regex>& regex = *cost_.regex;
    if (!regex || regex->search(value.string(), 0, cost_.pattern_steps)) return;
    errors_.invalid(path, value,
                    cost_.pattern_steps < 0
                        ? join({path, " in body is too long to be matched within the limit of ",
                                std::to_string(cel::kPatternStepsMax), " steps"})
                        : join({path, " in body should match '", pattern, "'"}));
  }

  void check_list(json::Node schema, json::Node value, json::Node old, std::string_view path) {
    const json::Node least = schema["minItems"];
    const json::Node most = schema["maxItems"];
    if (least && std::cmp_less(value.size(), least.integer()))
      errors_.invalid(path, static_cast<int64_t>(value.size()),
                      join({path, " in body should have at least ", json::write(least), " items"}));
    check_most(most, value, path);
    check_distinct(schema, value, path);
    size_t index = 0;
    Correlation correlation(schema, old);
    for (const json::Node child : value) {
      if (!cost_.take(1)) return;
      if (schema["items"].is_object())
        this->value(schema["items"], child, correlation.find(child), item(path, index));
      ++index;
    }
  }

  void check_most(json::Node most, json::Node value, std::string_view path) {
    if (!most || value.size() <= static_cast<uint64_t>(most.integer())) return;
    blocking_ = true;
    errors_.too_many(path, value.size(), static_cast<size_t>(most.integer()));
  }

  void check_distinct(json::Node schema, json::Node value, std::string_view path) {
    const std::string_view type = schema["x-kubernetes-list-type"].string();
    if (type != "set" && type != "map") return;
    std::set<std::string> seen;
    size_t index = 0;
    for (const json::Node child : value) {
      std::string id;
      if (type == "set")
        id = child.first() ? json::write_yaml(child) : json::write(child);  // sorts keys
      for (const json::Node key : schema["x-kubernetes-list-map-keys"])
        id += join({json::write(child[key.string()]), "\n"});
      if (!cost_.take(1 + id.size() / 16)) return;
      if (!seen.insert(id).second) errors_.duplicate(item(path, index), child);
      ++index;
    }
  }

  void check_object(json::Node schema, json::Node value, json::Node old, std::string_view path) {
    const auto below = [path](std::string_view name) {
      return path.empty() ? std::string(name) : field(path, name);
    };
    for (const json::Node name : schema["required"]) {
      if (!cost_.take(1) || value[name.string()]) continue;
      blocking_ = true;
      errors_.required(below(name.string()));
    }
    if (schema["x-kubernetes-embedded-resource"].boolean())
      check_embedded(value, old, path.empty() ? "" : join({path, "."}), errors_);
    const json::Node least = schema["minProperties"];
    const json::Node most = schema["maxProperties"];
    if (least && std::cmp_less(value.size(), least.integer()))
      errors_.invalid(
          path, value,
          join({path, " in body should have at least ", json::write(least), " properties"}));
    check_most(most, value, path);
    for (const json::Node child : value) {
      if (!cost_.take(1)) return;
      // Kind, apiVersion and metadata of the object itself are known to be good.
      if (path.empty() && is_frame(child.key())) continue;
      const json::Node declared = cel::member_schema(schema, child.key());
      if (declared) this->value(declared, child, old[child.key()], below(child.key()));
      if (!declared && forbids_more_properties(schema))
        errors_.invalid(path, child.key(),
                        join({below(child.key()), " in body is a forbidden property"}));
    }
  }

  size_t problems(json::Node schema, json::Node value, std::string_view path) {
    Errors errors;
    Validation trial(errors, cost_);
    trial.tries_ = true;
    trial.value(schema, value, {}, path);
    return errors.size();
  }

  // Worded and placed as kube-openapi does.
  void refuse(std::string_view path, std::string_view detail) {
    errors_.invalid("<nil>", "", join({"\"", path, "\" must ", detail}));
  }

  // How many of these fit. If none does, `nearest` is the one that has least to say.
  size_t fitting(json::Node schemas, json::Node value, std::string_view path, json::Node& nearest) {
    size_t count = 0, least = SIZE_MAX;
    for (const json::Node each : schemas) {
      if (!cost_.take(1)) break;
      const size_t wrong = problems(each, value, path);
      if (wrong == 0) ++count;
      if (wrong < least) nearest = each;
      least = std::min(least, wrong);
    }
    return count;
  }

  void check_junctors(json::Node schema, json::Node value, std::string_view path) {
    for (json::Node each = schema["allOf"].first(); each && cost_.take(1); each = each.next())
      this->value(each, value, {}, path);
    json::Node nearest;
    if (schema["anyOf"].size() > 0 && fitting(schema["anyOf"], value, path, nearest) == 0) {
      refuse(path, "validate at least one schema (anyOf)");
      if (!tries_) this->value(nearest, value, {}, path);
    }
    const size_t fit = fitting(schema["oneOf"], value, path, nearest);
    if (schema["oneOf"].size() > 0 && fit != 1) {
      refuse(path, join({"validate one and only one schema (oneOf). Found ",
                         fit == 0 ? "none valid" : std::to_string(fit) + " valid alternatives"}));
      if (fit == 0 && !tries_) this->value(nearest, value, {}, path);
    }
    if (schema["not"].is_object() && problems(schema["not"], value, path) == 0)
      refuse(path, "not validate the schema (not)");
  }

  Errors& errors_;
  ValidationCost& cost_;
  bool blocking_ = false;
  bool tries_ = false;  // then it only counts, and does not look twice: schemas are nested
};

bool has_rules(json::Node schema) {
  for (const json::Node child : schema) {
    if (child.key() == "x-kubernetes-validations" || has_rules(child)) return true;
  }
  return false;
}

}  // namespace

void validate_value(json::Node schema, json::Node value, std::string_view path, Errors& errors) {
  ValidationCost cost;
  Validation(errors, cost).value(schema, value, {}, path);
  cost.report(errors);
}

void validate_custom(json::Node schema, json::Node object, json::Node old, Errors& errors) {
  ValidationCost cost;
  Validation validation(errors, cost);
  validation.value(schema, object, old, {});
  if (cost.steps_left < 0) return cost.report(errors);
  if (!validation.blocking()) return validate_rules(schema, object, old, errors);
  if (!has_rules(schema)) return;
  errors.invalid(
      "<nil>", json::Node(),
      "some validation rules were not checked because the object was invalid; correct the "
      "existing errors to complete validation");
}

}  // namespace coracle::api
