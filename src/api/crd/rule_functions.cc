// SPDX-License-Identifier: GPL-2.0-or-later
// Functions of expressions that need what this room knows: quantities, names; and the formats of
// schemas, which are expressions themselves.
#include <algorithm>

#include "api/crd/admission_expressions.h"
#include "api/crd/rules.h"
#include "api/kinds/checks.h"
#include "api/quantity.h"
#include "api/schema/processing.h"
#include "base/bytes.h"
#include "cel/evaluation.h"

namespace coracle::api {
namespace {

using cel::Evaluation;
using cel::Value;

// A quantity is text: a whole number where it is one, so that equal amounts are equal.
constexpr auto kQuantity = static_cast<cel::Type>('Q');

std::string normal(std::string_view text) {
  const std::string whole = std::to_string(quantity_value(text).value_or(0));
  return compare_quantities(text, whole) == 0 ? whole : canonical_quantity(text).value_or("0");
}

Value make_quantity(Evaluation& evaluation, const Value* arguments, char which) {
  const std::string_view text = arguments[0].text();
  const bool good = canonical_quantity(text).has_value();
  if (which == '?') return cel::boolean(good);
  if (!good)
    return cel::error(
        "quantities must match the regular expression "
        "'^([+-]?[0-9.]+)([eEinumkKMGTP]*[-+]?[0-9]*)$'");
  return evaluation.keep(normal(text), kQuantity);
}

Value add_quantities(Evaluation& evaluation, std::string_view a, std::string_view b, bool plus) {
  const int64_t x = quantity_millis(a).value_or(0);
  const int64_t y = quantity_millis(b).value_or(0);
  int64_t sum = 0;
  const bool over = plus ? __builtin_add_overflow(x, y, &sum) : __builtin_sub_overflow(x, y, &sum);
  if (over || compare_quantities(a, millis_quantity(x)) != 0 ||
      compare_quantities(b, millis_quantity(y)) != 0)
    return cel::error("quantity is too large or too precise to add");
  return evaluation.keep(normal(millis_quantity(sum)), kQuantity);
}

Value ask_quantity(Evaluation& evaluation, const Value* arguments, char which) {
  const std::string_view text = arguments[0].text();
  const std::optional<int64_t> whole = parse_signed(text);
  const Value& second = arguments[1];
  const std::string other = second.type == cel::Type::kInt ? std::to_string(second.integer)
                            : second.type == kQuantity     ? std::string(second.text())
                                                           : "0";
  const int order = compare_quantities(text, other);
  switch (which) {
    case 'i':
      return cel::boolean(whole.has_value());
    case 'I':
      return whole ? cel::integer(*whole) : cel::error("cannot convert value to integer");
    case 'f':
      return cel::real(static_cast<double>(quantity_millis(text).value_or(0)) / 1000);
    case '<':
      return cel::boolean(order < 0);
    case '>':
      return cel::boolean(order > 0);
    case 'c':
      return cel::integer(order);
    default:
      return add_quantities(evaluation, text, other, which == '+');
  }
}

// What schemas mean by `format`, in the language of their rules.
struct Format {
  std::string_view name;
  std::string_view rule;
};
constexpr Format kFormats[] = {
    {"date-time", "self.matches('^....-..-..[Tt]') && timestamp(self) != null"},
    {"datetime", "self.matches('^....-..-..[Tt]') && timestamp(self) != null"},
    {"date", "self.size() == 10 && timestamp(self) != null"},
    {"duration", "duration(self) != null"},
    {"ipv4", "ip(self).family() == 4"},
    {"ipv6", "ip(self).family() == 6"},
    {"cidr", "isCIDR(self)"},
    {"uri", "isURL(self)"},
    {"byte", "self.matches('^([A-Za-z0-9+/]{4})*([A-Za-z0-9+/]{2}==|[A-Za-z0-9+/]{3}=)?$')"},
    {"uuid", "self.matches('(?i)^[0-9a-f]{8}-?([0-9a-f]{4}-?){3}[0-9a-f]{12}$')"},
    {"mac", "self.matches('(?i)^([0-9a-f]{2}[:-]){5,7}[0-9a-f]{2}$')"},
    {"email", "self.matches(r'^[^@\\s]+@[^@\\s]+$')"},
    {"hostname",
     "self.size() < 256 && self.matches(r'^([a-zA-Z0-9_]([a-zA-Z0-9_-]*[a-zA-Z0-9_])?\\.?)+$')"},
};
constexpr std::string_view kSilentFormats = "int32|int64|float|double|password|binary";

// format.dns1123Label() and its kin; the value is their letter.
constexpr auto kNamedFormat = static_cast<cel::Type>('F');

struct NamedFormat {
  char letter;
  std::string_view name;
  std::string (*problem)(std::string_view text);  // null: a format of schemas
};
constexpr NamedFormat kNamedFormats[] = {
    {'l', "dns1123Label", dns1123_label_problem},
    {'d', "dns1123Subdomain", dns1123_subdomain_problem},
    {'5', "dns1035Label", dns1035_label_problem},
    {'q', "qualifiedName", label_key_problem},
    {'v', "labelValue", label_value_problem},
    {'u', "uri", nullptr},
    {'i', "uuid", nullptr},
    {'b', "byte", nullptr},
    {'D', "date", nullptr},
    {'t', "datetime", nullptr},
};

Value named_format(Evaluation&, const Value*, char which) {
  for (const NamedFormat& each : kNamedFormats) {
    if (each.letter == which) return cel::text({&each.letter, 1}, kNamedFormat);
  }
  return {};
}

Value find_format(Evaluation& evaluation, const Value* arguments, char) {
  for (const NamedFormat& each : kNamedFormats) {
    if (each.name == arguments[0].text())
      return evaluation.some(cel::text({&each.letter, 1}, kNamedFormat));
  }
  return cel::optional(nullptr);
}

// What is wrong, as a list; none if nothing is.
Value validate_format(Evaluation& evaluation, const Value* arguments, char) {
  const std::string_view text = arguments[1].text();
  for (const NamedFormat& each : kNamedFormats) {
    if (each.letter != arguments[0].text().front()) continue;
    std::string problem;
    if (each.problem != nullptr)
      problem = each.problem(text);
    else if (!has_format(text, each.name))
      problem = join({"invalid ", each.name});
    if (problem.empty()) break;
    Value* const first = evaluation.make(1);
    if (first == nullptr) return cel::error(cel::kCostExceeded);
    *first = evaluation.keep(problem);
    return evaluation.some(cel::list(first, 1));
  }
  return cel::optional(nullptr);
}

// `authorizer` is a map with the check of the request's resource, and with a user if it is not the
// sender. A check is the eight texts of a Question.
constexpr auto kCheck = static_cast<cel::Type>('G');
constexpr auto kDecision = static_cast<cel::Type>('D');
using Question = AccessJudge::Question;

Value check_value(Evaluation& evaluation, const Question& question) {
  Value* const items = evaluation.make(question.size());
  if (items == nullptr) return cel::error(cel::kCostExceeded);
  for (size_t i = 0; i < question.size(); ++i)
    items[i] = cel::text(question[i]);
  Value out = cel::list(items, question.size());
  out.type = kCheck;
  return out;
}

Question question_of(const Value& check) {
  Question question;
  for (size_t i = 0; i < question.size(); ++i)
    question[i] = check.items[i].text();
  return question;
}

// The digit says which text is set; those of an authorizer begin a check.
Value narrow_check(Evaluation& evaluation, const Value* arguments, char which) {
  Question question;
  if (arguments[0].type == kCheck) {
    question = question_of(arguments[0]);
  } else {
    Value user;
    if (!cel::find(evaluation, arguments[0], cel::text("requestResource"), user))
      return cel::error(cel::kNoOverload);
    if (cel::find(evaluation, arguments[0], cel::text("user"), user))
      question[AccessJudge::kUser] = user.text();
  }
  question[static_cast<size_t>(which - '0')] = arguments[1].text();
  return check_value(evaluation, question);
}

Value for_account(Evaluation& evaluation, const Value* arguments, char) {
  const std::string user =
      join({"system:serviceaccount:", arguments[1].text(), ":", arguments[2].text()});
  return authorizer_value(evaluation, {evaluation.keep(user).text()});
}

Value ask_judge(Evaluation& evaluation, const Value* arguments, char) {
  auto* const judge = static_cast<AccessJudge*>(evaluation.context());
  Value* const items = evaluation.make(2);
  if (judge == nullptr || items == nullptr) return cel::error(cel::kCostExceeded);
  Question question = question_of(arguments[0]);
  question[AccessJudge::kVerb] = arguments[1].text();
  std::string reason;
  evaluation.charge(350'000);  // as upstream: at most two or three in an expression
  items[0] = cel::boolean(judge->allows(question, reason));
  items[1] = evaluation.keep(reason);
  Value out = cel::list(items, 2);
  out.type = kDecision;
  return out;
}

// 0: allowed, 1: why; nothing ever fails to be answered
Value read_decision(Evaluation&, const Value* arguments, char which) {
  if (which == 'e') return cel::boolean(false);
  return which == 't' ? cel::text("") : arguments[0].items[which - '0'];
}

// RFC 6901
Value escape_key(Evaluation& evaluation, const Value* arguments, char) {
  std::string out;
  for (const char c : arguments[0].text()) {
    if (c == '~' || c == '/') out += '~';
    out += c == '~' ? '0' : c == '/' ? '1' : c;
  }
  return evaluation.keep(out);
}

constexpr cel::Function kRows[] = {
    {"group G1 .ms", narrow_check},
    {"resource G2 .Gs", narrow_check},
    {"subresource G3 .Gs", narrow_check},
    {"namespace G4 .Gs", narrow_check},
    {"name G5 .Gs", narrow_check},
    {"path G6 .ms", narrow_check},
    {"serviceAccount m- .mss", for_account},
    {"check D- .Gs", ask_judge},
    {"allowed b0 .D", read_decision},
    {"reason s1 .D", read_decision},
    {"errored be .D", read_decision},
    {"error st .D", read_decision},
    {"quantity Q- s", make_quantity},
    {"isQuantity b? s", make_quantity},
    {"isInteger bi .Q", ask_quantity},
    {"asInteger iI .Q", ask_quantity},
    {"asApproximateFloat df .Q", ask_quantity},
    {"sign ic .Q", ask_quantity},
    {"compareTo ic .QQ", ask_quantity},
    {"isLessThan b< .QQ", ask_quantity},
    {"isGreaterThan b> .QQ", ask_quantity},
    {"add Q+ .QQ .Qi", ask_quantity},
    {"sub Q- .QQ .Qi", ask_quantity},
    {"format.dns1123Label Fl -", named_format},
    {"format.dns1123Subdomain Fd -", named_format},
    {"format.dns1035Label F5 -", named_format},
    {"format.qualifiedName Fq -", named_format},
    {"format.labelValue Fv -", named_format},
    {"format.uri Fu -", named_format},
    {"format.uuid Fi -", named_format},
    {"format.byte Fb -", named_format},
    {"format.date FD -", named_format},
    {"format.datetime Ft -", named_format},
    {"format.named o- s", find_format},
    {"validate o- .Fs", validate_format},
    {"jsonpatch.escapeKey s- s", escape_key},
    {nullptr, nullptr},
};

const Format* find(std::string_view name) {
  for (const Format& each : kFormats) {
    if (each.name == name) return &each;
  }
  return nullptr;
}

}  // namespace

constinit const cel::Functions kRuleFunctions = kRows;

Value authorizer_value(Evaluation& evaluation, const Question& request) {
  Value* const items = evaluation.make(4);
  if (items == nullptr) return cel::error(cel::kCostExceeded);
  items[0] = cel::text("requestResource");
  items[1] = check_value(evaluation, request);
  items[2] = cel::text("user");
  items[3] = cel::text(request[AccessJudge::kUser]);
  Value out = cel::list(items, 4);
  out.type = cel::Type::kMap;
  return out;
}

bool is_known_format(std::string_view format) {
  return find(format) != nullptr || is_one_of(format, kSilentFormats);
}

bool has_format(std::string_view text, std::string_view format) {
  const Format* const known = find(format);
  if (known == nullptr) return true;
  const Result<cel::Expression> rule = cel::Expression::parse(known->rule);
  Evaluation evaluation;
  evaluation.bind("self", cel::text(text));
  return rule && evaluation.run(*rule).is_true();
}

}  // namespace coracle::api
