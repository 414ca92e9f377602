// SPDX-License-Identifier: GPL-2.0-or-later
// Functions of expressions that need what this room knows: quantities, names, the authorizer.
#include <algorithm>
#include <cstdlib>

#include "api/crd/admission_expressions.h"
#include "api/crd/rules.h"
#include "api/crd/semver.h"
#include "api/kinds/checks.h"
#include "api/quantity.h"
#include "api/schema/processing.h"
#include "base/bytes.h"
#include "cel/evaluation.h"

namespace coracle::api {
namespace {

using cel::Evaluation;
using cel::Value;

// A quantity is text: a whole number, or digits with a negative exponent ("25e-2"), so that equal
// amounts are equal.
constexpr auto kQuantity = static_cast<cel::Type>('Q');

struct Decimal {
  int64_t digits = 0;
  int64_t places = 0;  // behind the point
};

Decimal decimal_of(std::string_view text) {
  const int64_t whole = quantity_value(text).value_or(0);
  if (compare_quantities(text, std::to_string(whole)) == 0) return {whole, 0};
  const std::string canonical = canonical_quantity(text).value_or("0");
  const size_t suffix = std::min(canonical.find_first_of("mune"), canonical.size());
  const std::string_view unit = std::string_view(canonical).substr(suffix);
  const int64_t places = unit == "m" || unit == "e-3" ? 3 : unit == "u" || unit == "e-6" ? 6 : 9;
  const std::optional<int64_t> digits = parse_signed(canonical.substr(0, suffix));
  return digits ? Decimal{*digits, places} : Decimal{whole, 0};
}

std::string decimal_text(Decimal value) {
  for (; value.places > 0 && value.digits % 10 == 0; --value.places)
    value.digits /= 10;
  const std::string digits = std::to_string(value.digits);
  return value.places == 0 ? digits : join({digits, "e-", std::to_string(value.places)});
}

// Upstream's isInteger() and asInteger() go by how an amount is held, not by its value: "1000m" and
// "1.5Gi" are no integers. Such quantities have this `form`.
constexpr int16_t kHeldAsFraction = 1;

bool is_held_as_fraction(std::string_view text) {
  text.remove_prefix(std::min(text.find_first_not_of("+-0"), text.size()));
  const std::string_view number = text.substr(0, text.find_first_not_of("0123456789."));
  const std::string_view suffix = text.substr(number.size());
  const size_t point = std::min(number.find('.'), number.size());
  const size_t places = number.size() - std::min(point + 1, number.size());
  const size_t digits = std::max<size_t>(point, 1) + places;
  if (suffix.ends_with('i')) {
    const size_t thousands = std::string_view("KMGTPE").find(suffix.front()) + 1;
    return places > 0 || digits + 3 * thousands > 14;
  }
  // The suffix must move the point past the last digit.
  const std::string last_digit = join({"0.", std::string(places, '0'), "1", suffix});
  return digits > 18 || compare_quantities(last_digit, "0.1") < 0;
}

Value make_quantity(Evaluation& evaluation, const Value* arguments, char which) {
  const std::string_view text = arguments[0].text();
  const bool good = canonical_quantity(text).has_value();
  if (which == '?') return cel::boolean(good);
  if (!good)
    return cel::error(
        "quantities must match the regular expression "
        "'^([+-]?[0-9.]+)([eEinumkKMGTP]*[-+]?[0-9]*)$'");
  Value made = evaluation.keep(decimal_text(decimal_of(text)), kQuantity);
  if (is_held_as_fraction(text)) made.form = kHeldAsFraction;
  return made;
}

Value add_quantities(Evaluation& evaluation, std::string_view a, std::string_view b, bool plus) {
  Decimal x = decimal_of(a);
  Decimal y = decimal_of(b);
  bool over = false;
  for (Decimal& coarse = x.places < y.places ? x : y; x.places != y.places; ++coarse.places)
    over = __builtin_mul_overflow(coarse.digits, 10, &coarse.digits) || over;
  over = over || (plus ? __builtin_add_overflow(x.digits, y.digits, &x.digits)
                       : __builtin_sub_overflow(x.digits, y.digits, &x.digits));
  if (over) return cel::error("quantity is too large or too precise to add");
  return evaluation.keep(decimal_text(x), kQuantity);
}

Value ask_quantity(Evaluation& evaluation, const Value* arguments, char which) {
  const std::string_view text = arguments[0].text();
  const std::optional<int64_t> whole =
      arguments[0].form == kHeldAsFraction ? std::nullopt : parse_signed(text);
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
      return cel::real(std::strtod(std::string(text).c_str(), nullptr));
    case '<':
      return cel::boolean(order < 0);
    case '>':
      return cel::boolean(order > 0);
    case 'c':
      return cel::integer(order);
    default: {
      Value sum = add_quantities(evaluation, text, other, which == '+');
      sum.form = std::max(arguments[0].form, second.form);
      return sum;
    }
  }
}

// format.dns1123Label() and its kin; the value is their letter.
constexpr auto kNamedFormat = static_cast<cel::Type>('F');

struct NamedFormat {
  char letter;
  std::string_view name;
  std::string (*problem)(std::string_view text);  // null: a format of schemas
};
// A prefix of a name may end in a dash (apimachinery maskTrailingDash).
template <std::string (*Problem)(std::string_view)>
std::string as_prefix(std::string_view text) {
  if (text.size() < 2 || !text.ends_with('-')) return Problem(text);
  return Problem(join({text.substr(0, text.size() - 2), "a"}));
}
constexpr NamedFormat kNamedFormats[] = {
    {'l', "dns1123Label", dns1123_label_problem},
    {'d', "dns1123Subdomain", dns1123_subdomain_problem},
    {'5', "dns1035Label", dns1035_label_problem},
    {'L', "dns1123LabelPrefix", as_prefix<dns1123_label_problem>},
    {'S', "dns1123SubdomainPrefix", as_prefix<dns1123_subdomain_problem>},
    {'%', "dns1035LabelPrefix", as_prefix<dns1035_label_problem>},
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
      problem = each.name == "uuid"   ? "does not match the UUID format"
                : each.name == "byte" ? "invalid base64"
                                      : join({"invalid ", each.name});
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

// RBAC does not look at selectors, so what is allowed without one is allowed with it.
Value keep_check(Evaluation&, const Value* arguments, char) {
  return arguments[0];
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
    {"labelSelector G- .Gs", keep_check},
    {"fieldSelector G- .Gs", keep_check},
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
    {"sign ic .Q Q", ask_quantity},
    {"compareTo ic .QQ", ask_quantity},
    {"compareTo ic .VV", ask_semver},
    {"isLessThan b< .QQ", ask_quantity},
    {"isLessThan b< .VV", ask_semver},
    {"isGreaterThan b> .QQ", ask_quantity},
    {"isGreaterThan b> .VV", ask_semver},
    {"semver V- s sb", make_semver},
    {"isSemver b? s sb", make_semver},
    {"major i0 .V", ask_semver},
    {"minor i1 .V", ask_semver},
    {"patch i2 .V", ask_semver},
    {"add Q+ .QQ .Qi", ask_quantity},
    {"sub Q- .QQ .Qi", ask_quantity},
    {"format.dns1123Label Fl -", named_format},
    {"format.dns1123Subdomain Fd -", named_format},
    {"format.dns1035Label F5 -", named_format},
    {"format.dns1123LabelPrefix FL -", named_format},
    {"format.dns1123SubdomainPrefix FS -", named_format},
    {"format.dns1035LabelPrefix F% -", named_format},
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

}  // namespace coracle::api
