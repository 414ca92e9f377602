// SPDX-License-Identifier: GPL-2.0-or-later
#include "api/crd/admission_expressions.h"

#include <set>

#include "api/crd/custom_kinds.h"
#include "api/crd/rules.h"
#include "api/crd/schema_cache.h"
#include "api/kinds/checks.h"
#include "api/meta.h"
#include "base/bytes.h"
#include "cel/evaluation.h"

namespace coracle::api {
namespace {

constexpr size_t kConditionsMax = 64;
constexpr std::string_view kRequestMembers =
    " uid=+ kind=+ resource=+ subResource=+ requestKind=+ requestResource=+ requestSubResource=+"
    " name=+ namespace=+ operation=+ userInfo=+ object=+ oldObject=+ dryRun=+ options=+";

// Values of a field; a list that is one `item` is what is in it.
cel::Declared declare(const Field& field, bool item = false) {
  constexpr std::string_view kLetters = "siibd***s*m***";  // in the order of Type
  cel::Declared out;
  const bool one = item || field.shape == Shape::kOne;
  out.type = one ? static_cast<cel::Type>(kLetters[static_cast<size_t>(field.type)])
             : field.shape == Shape::kList ? cel::Type::kList
                                           : cel::Type::kMap;
  if (field.type == Type::kObject && field.shape != Shape::kMap) out.message = &field;
  return out;
}

bool find_member(const cel::Declared& of, std::string_view name, cel::Declared& member) {
  const Field& field = *static_cast<const Field*>(of.message);
  const Field* const found = of.type == cel::Type::kList ? &field : field.message->find(name);
  if (found != nullptr) member = declare(*found, of.type == cel::Type::kList);
  return found != nullptr;
}

cel::Declared object_with(std::string_view names) {
  cel::Declared out;
  out.type = cel::Type::kMap;
  out.names = names;
  return out;
}

constexpr Field kConditionFields[] = {
    text("name", 1).listed().about("Name of the condition."),
    text("expression", 2).listed().about("The condition in CEL."),
};

}  // namespace

constinit const Message kMatchCondition{"io.k8s.api.admissionregistration.v1.MatchCondition",
                                        kConditionFields};

Result<cel::Type> check_admission(std::string_view source, const AdmissionTerms& terms) {
  const Result<cel::Expression> expression = cel::Expression::parse(source, kRuleFunctions);
  if (!expression) return expression.error();
  constexpr size_t kVariableNamesBytesMax = 8192;
  std::string names = " ";
  for (const json::Node variable :
       expression->names("variables") ? terms.variables : json::Node()) {
    names.append(variable["name"].string()).append("=+ ");
    if (names.size() > kVariableNamesBytesMax)  // Each expression of the policy repeats this work.
      return fail(Code::kInvalid, "the names of the policy's variables exceed the limit of 8 KiB");
  }
  const cel::Declared request = object_with(kRequestMembers);
  const cel::Declared authorizer = object_with(" requestResource=+");
  const cel::Declared variables = object_with(names);
  const cel::Declared anything;
  cel::Declared object;
  const CustomKind* const own = terms.object == nullptr ? nullptr : custom(*terms.object);
  const Field whole =
      api::object("", 0, terms.object == nullptr ? kObjectMeta : *terms.object->message);
  if (own != nullptr) {
    if (const json::Node schema = parsed_schema(*own)) object = cel::declared(schema);
  } else if (terms.object != nullptr) {
    object = declare(whole);
  }
  object.resource = true;
  cel::Checker checker(find_member);
  checker.declare("object", object);
  checker.declare("oldObject", object);
  checker.declare("namespaceObject", anything);
  checker.declare("request", request);
  checker.declare("authorizer", authorizer);
  checker.declare("variables", variables);
  if (terms.params) checker.declare("params", anything);
  if (terms.changes) {
    checker.declare("Object", anything);
    checker.declare("JSONPatch", anything);
  }
  return checker.check(*expression);
}

void check_admission_expression(json::Node source,
                                std::string_view path,
                                cel::Type wanted,
                                const AdmissionTerms& terms,
                                Errors& errors) {
  if (trim(source.string()).empty()) return errors.required(path, "expression is not specified");
  const Result<cel::Type> type = check_admission(source.string(), terms);
  if (!type)
    return errors.invalid(path, source, join({"compilation failed: ", type.error().message}));
  if (wanted != cel::Type::kAny && *type != cel::Type::kAny && *type != wanted)
    errors.invalid(path, source, join({"must evaluate to ", cel::type_name(wanted)}));
}

void check_match_conditions(json::Node conditions,
                            std::string_view path,
                            const AdmissionTerms& terms,
                            Errors& errors) {
  if (conditions.size() > kConditionsMax) errors.too_many(path, conditions.size(), kConditionsMax);
  std::set<std::string_view> seen;
  size_t index = 0;
  for (const json::Node condition : conditions) {
    const std::string at = item(path, index++);
    const json::Node name = condition["name"];
    check_admission_expression(condition["expression"], field(at, "expression"), cel::Type::kBool,
                               terms, errors);
    if (name.string().empty()) {
      errors.required(field(at, "name"));
    } else if (seen.contains(name.string())) {
      errors.duplicate(field(at, "name"), name);
    } else {
      check_qualified_name(name, field(at, "name"), errors);
    }
    seen.insert(name.string());
  }
}

}  // namespace coracle::api
