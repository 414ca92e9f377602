// SPDX-License-Identifier: GPL-2.0-or-later
// Rules while a definition is written. Texts: apiextensions-apiserver pkg/apis/apiextensions
// validation.
#include <algorithm>
#include <cstdio>

#include "api/crd/rules.h"
#include "api/crd/schema_checks.h"
#include "api/crd/structural.h"
#include "api/kinds/checks.h"
#include "base/bytes.h"
#include "cel/checker.h"

namespace coracle::api {
namespace {

constexpr double kRuleCostMax = 10'000'000;
constexpr double kSchemaCostMax = 100'000'000;  // of all rules together
constexpr double kUnbounded = -1;               // a list or map around it declares no maximum
constexpr std::string_view kReasons =
    "FieldValueDuplicate|FieldValueForbidden|FieldValueInvalid|FieldValueRequired";

class RuleCheck {
 public:
  RuleCheck(Errors& errors, std::string_view root, bool limits_cost)
      : errors_(errors),
        root_(root),
        limits_cost_(limits_cost) {}

  void check_total_cost() {
    limit_cost(root_,
               "x-kubernetes-validations estimated rule cost total for entire OpenAPIv3 schema",
               total_cost_ / kSchemaCostMax);
  }

  // `times`: how often values of this schema may occur in one object, or kUnbounded. `loose`: the
  // path of a list around it whose items cannot be told apart.
  void schema(json::Node schema, const std::string& path, double times, std::string_view loose) {
    cel::Declared self = cel::declared(schema);
    self.resource = self.resource || path == root_;
    rules(schema, self, path, times, loose);
    size_t index = 0;
    for (const json::Node part : schema["allOf"])
      rules(part, self, item(field(path, "allOf"), index++), times, loose);
    for (const json::Node each : schema["properties"])
      this->schema(each, entry(field(path, "properties"), each.key()), times, loose);
    if (self.type != cel::Type::kList && self.type != cel::Type::kMap) return;
    const char* const inner = self.type == cel::Type::kList ? "items" : "additionalProperties";
    if (!schema[inner].is_object()) return;
    const bool keyed = self.type == cel::Type::kMap ||
                       schema["x-kubernetes-list-type"].string() == "map" || !loose.empty();
    const json::Node most = schema[self.type == cel::Type::kList ? "maxItems" : "maxProperties"];
    const bool bounded = times >= 0 && most.is_number();
    this->schema(schema[inner], field(path, inner),
                 bounded ? times * std::max(0.0, most.number()) : kUnbounded,
                 keyed ? loose : std::string_view(path));
  }

 private:
  void rules(json::Node schema,
             const cel::Declared& self,
             const std::string& path,
             double times,
             std::string_view loose) {
    size_t index = 0;
    for (const json::Node each : schema["x-kubernetes-validations"])
      rule(each, self, item(field(path, "x-kubernetes-validations"), index++), times, loose);
  }

  // The type of an expression; kError if it was refused.
  cel::Type check(json::Node rule,
                  const char* member,
                  const cel::Declared& self,
                  const std::string& path,
                  bool& transition,
                  double times) {
    const json::Node source = rule[member];
    const Result<cel::Expression> expression =
        cel::Expression::parse(source.string(), kRuleFunctions);
    cel::Checker checker;
    cel::Declared old = self;
    if (rule["optionalOldSelf"].boolean()) {
      old = {};
      old.type = cel::Type::kOptional;
      old.of = &self;
    }
    checker.declare("self", self);
    checker.declare("oldSelf", old);
    const Result<cel::Type> type =
        expression ? checker.check(*expression) : Result<cel::Type>(expression.error());
    const std::string at = field(path, member);
    if (!type) {
      errors_.invalid(at, source, join({"compilation failed: ", type.error().message}));
      return cel::Type::kError;
    }
    transition = expression->names("oldSelf");
    if (times < 0) times = cel::occurrences_max(self.schema);
    const double cost = checker.cost() * times;
    total_cost_ += cost;
    limit_cost(at, join({"estimated ", member, " cost"}), cost / kRuleCostMax);
    return *type;
  }

  void limit_cost(std::string_view at, std::string_view what, double factor) {
    if (!limits_cost_ || factor <= 1) return;
    char by[32] = "more than 100";
    if (factor <= 100)
      static_cast<void>(std::snprintf(by, sizeof by, "%.*f", factor < 1.5 ? 6 : 1, factor));
    errors_.forbidden(at, join({what, " exceeds budget by factor of ", by,
                                "x (try simplifying the rule, or adding maxItems, maxProperties, "
                                "and maxLength where arrays, maps, and strings are declared)"}));
  }

  void rule(json::Node rule,
            const cel::Declared& self,
            const std::string& path,
            double times,
            std::string_view loose) {
    const auto refuse = [&](const char* member, std::string_view why) {
      errors_.invalid(field(path, member), rule[member], why);
    };
    const auto broken = [&](const char* member) {
      return trim(rule[member].string()).find('\n') != std::string_view::npos;
    };
    if (trim(rule["rule"].string()).empty())
      return errors_.required(field(path, "rule"), "rule is not specified");
    if (broken("message")) refuse("message", "message must not contain line breaks");
    const json::Node made = rule["messageExpression"];
    if (broken("rule") && rule["message"].string().empty() && made.string().empty())
      errors_.required(field(path, "message"),
                       "message must be specified if rule contains line breaks");
    if (rule["reason"] && !is_one_of(rule["reason"].string(), kReasons))
      errors_.not_supported(field(path, "reason"), rule["reason"], kReasons);
    const std::string_view below = rule["fieldPath"].string();
    if (!below.empty() && !schema_at(self.schema, below))
      refuse("fieldPath", "fieldPath must be a valid path: does not refer to a valid field");
    bool transition = false;
    const cel::Type type = check(rule, "rule", self, path, transition, times);
    if (type == cel::Type::kError) return;
    if (type != cel::Type::kBool && type != cel::Type::kAny)
      refuse("rule", "cel expression must evaluate to a bool");
    if (transition && !loose.empty())
      refuse("rule", join({"oldSelf cannot be used on the uncorrelatable portion of the schema "
                           "within ",
                           loose}));
    if (!transition && rule["optionalOldSelf"].boolean())
      refuse("optionalOldSelf", "may not be set if oldSelf is not used in rule");
    if (made.string().empty()) return;
    const cel::Type says = check(rule, "messageExpression", self, path, transition, 1);
    if (says != cel::Type::kError && says != cel::Type::kString && says != cel::Type::kAny)
      refuse("messageExpression", "messageExpression must evaluate to a string");
  }

  Errors& errors_;
  std::string_view root_;
  const bool limits_cost_;
  double total_cost_ = 0;
};

}  // namespace

void check_rules(json::Node schema, std::string_view path, Errors& errors) {
  RuleCheck(errors, path, false).schema(schema, std::string(path), 1, {});
}

void check_rule_costs(json::Node schema, std::string_view path, Errors& errors) {
  RuleCheck check(errors, path, true);
  check.schema(schema, std::string(path), 1, {});
  check.check_total_cost();
}

}  // namespace coracle::api
