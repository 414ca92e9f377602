// SPDX-License-Identifier: GPL-2.0-or-later
#include "cel/checker.h"

#include <algorithm>
#include <cmath>
#include <new>

#include "base/bytes.h"
#include "cel/cost.h"
#include "cel/library.h"
#include "cel/schema.h"
#include "cel/words.h"

namespace coracle::cel {
namespace {

constexpr double kRequestBytes = 3 * 1024 * 1024;
constexpr size_t kShownMax = 8;  // operands that a message names

constexpr Declared kAnything;

bool is_number(Type type) {
  return type == Type::kInt || type == Type::kUint || type == Type::kDouble;
}

bool can_be(const Declared* type, Type wanted) {
  return type->type == wanted || type->type == Type::kAny;
}

std::string name_of(const Declared& type) {
  if (type.type == Type::kMap && (type.schema || type.message != nullptr)) return "object";
  if (type.type != Type::kList) return std::string(type_name(type.type));
  const Type inner = type.of != nullptr ? type.of->type : declared_type(type.schema["items"]);
  return join({"list(", type_name(inner), ")"});
}

bool operands_fit(Op op, Type a, Type b) {
  if (a == Type::kAny || b == Type::kAny) return true;
  const bool same = a == b;
  const bool numbers = is_number(a) && is_number(b);
  if (op == Op::kEqual || op == Op::kNotEqual)
    return same || a == Type::kNull || b == Type::kNull || numbers;
  if (op == Op::kIn) return b == Type::kList || b == Type::kMap;
  if (op >= Op::kLess) return numbers || (same && a != Type::kList && a != Type::kMap);
  if (same && numbers) return op != Op::kRemainder || a != Type::kDouble;
  const bool sum = op == Op::kAdd;
  if (!sum && op != Op::kSubtract) return false;
  if (a == Type::kTime) return b == Type::kDuration || (same && !sum);
  if (a == Type::kDuration) return same || (b == Type::kTime && sum);
  return sum && same && (a == Type::kString || a == Type::kBytes || a == Type::kList);
}

// apiserver pkg/cel/common/schemas.go
double serialized_size_min(json::Node schema) {
  const Type type = declared_type(schema);
  if (is_number(type) || type == Type::kAny) return 1;
  if (type == Type::kBool) return 4;
  if (type == Type::kDuration) return 3;
  if (type == Type::kTime) return schema["format"].string() == "date" ? 12 : 21;
  double size = 2;
  for (const json::Node property : schema["properties"]) {
    if (property["default"]) continue;
    for (const json::Node name : schema["required"]) {
      if (name.string() != property.key()) continue;
      size += static_cast<double>(property.key().size()) + 4 + serialized_size_min(property);
      break;
    }
  }
  return size;
}

// Upstream allows four bytes for each character.
double text_size_max(json::Node schema, Type type) {
  if (const json::Node length = schema["maxLength"]; length.is_number())
    return std::max(0.0, length.number()) * (type == Type::kBytes ? 1 : 4);
  if (type != Type::kString || !schema["enum"].first()) return kRequestBytes - 2;
  size_t longest = 0;
  for (const json::Node each : schema["enum"])
    longest = std::max(longest, each.string().size());
  return static_cast<double>(longest);
}

double constant_size(const Value& value) {
  if (value.type == Type::kBytes) return static_cast<double>(value.text().size());
  if (value.type != Type::kString) return 1;
  const auto begins_character = [](char c) { return (static_cast<uint8_t>(c) & 0xC0) != 0x80; };
  return static_cast<double>(std::ranges::count_if(value.text(), begins_character));
}

}  // namespace

double occurrences_max(json::Node schema) {
  return std::floor(kRequestBytes / (serialized_size_min(schema) + 1));
}

Declared declared(json::Node schema) {
  Declared out;
  out.type = declared_type(schema);
  out.schema = schema;
  out.resource = schema["x-kubernetes-embedded-resource"].boolean();
  if (out.type == Type::kString || out.type == Type::kBytes || schema[kIntOrString].boolean())
    out.most = text_size_max(schema, out.type);
  const bool list = out.type == Type::kList;
  if (!list && out.type != Type::kMap) return out;
  const json::Node inner = schema[list ? "items" : "additionalProperties"];
  if (!list && !inner.is_object()) return out;
  const double least = serialized_size_min(inner) + (list ? 1 : 6);  // with its comma and its key
  const json::Node most = schema[list ? "maxItems" : "maxProperties"];
  out.most = std::max(0.0, most.number(std::floor((kRequestBytes - 2) / least)));
  return out;
}

Checker::Checker(FindMember find_member) : find_member_(find_member) {}
Checker::~Checker() = default;

void Checker::declare(std::string_view name, const Declared& type) {
  names_.push_back({name, &type});
}

Result<Type> Checker::check(const Expression& expression) {
  source_ = expression.source();
  failed_ = false;
  cost_ = 0;
  const Type type = judge(expression.root())->type;
  if (failed_) return std::move(error_);
  return type;
}

Checker::Known Checker::complain(const Term& term, std::initializer_list<std::string_view> what) {
  if (!failed_) error_ = source_error(source_, term.at, join(what));
  failed_ = true;
  return &kAnything;
}

Checker::Known Checker::misfit(const Term& term, const Known* given) {
  std::string types;
  for (size_t i = 0; i < std::min<size_t>(term.count, kShownMax); ++i)
    types += join({i == 0 ? "" : ", ", name_of(*given[i])});
  const std::string_view around = term.op == Op::kCall ? "" : "_";
  return complain(
      term, {"found no matching overload for '", term.count == 1 ? "" : around, term.text, around,
             term.op == Op::kIndex ? "]" : "", "' applied to '(", types, ")'"});
}

Checker::Known Checker::keep(const Declared& type) {
  return new (arena_.allocate(sizeof(Declared))) Declared(type);
}

Checker::Known Checker::plain(Type type, Known of) {
  Declared out;
  out.type = type;
  out.of = of;
  return keep(out);
}

Checker::Known Checker::computed(Known type, double size) {
  Declared out = *type;
  const bool scalar = is_number(out.type) || out.type == Type::kBool;
  out.most = scalar ? 1 : size;
  out.computed = true;
  return keep(out);
}

// Upstream finds sizes by the path of a value, which calls and optional values interrupt.
Checker::Known Checker::part_of(Known whole, Known part) {
  if (!whole->computed && whole->type != Type::kOptional) return part;
  Declared out = *part;
  out.most = 0;
  out.computed = true;
  return keep(out);
}

Checker::Known Checker::judge(const Term& term) {
  if (failed_) return &kAnything;
  if (term.op == Op::kConstant) return computed(plain(term.value.type), constant_size(term.value));
  if (term.op == Op::kName) return cost_ += 1, name(term);
  if (term.op >= Op::kAll) return macro(term, judge(*term.first));
  // Pointers are what is kept here. NOLINTNEXTLINE(bugprone-sizeof-expression)
  auto* given = static_cast<Known*>(arena_.allocate((term.count + 1) * sizeof(Known)));
  size_t count = 0;
  double last_cost = 0;
  for (const Term* each = term.first; each != nullptr; each = each->next) {
    const double before = cost_;
    given[count] = judge(*each);
    if (each->if_present && !can_be(given[count], Type::kOptional))
      complain(*each, {"expected type 'optional_type' but found '", name_of(*given[count]), "'"});
    if (each->if_present) given[count] = element(given[count]);
    const double cost = cost_ - before;
    if (term.op == Op::kChoice && count == 2)
      cost_ -= std::min(cost, last_cost);  // one branch runs
    last_cost = cost;
    ++count;
  }
  if (failed_) return &kAnything;
  const Known result = apply(term, given);
  if (failed_) return &kAnything;
  const Estimate own = estimate(term, given);
  cost_ += own.cost;
  const bool selects = term.op == Op::kMember || term.op == Op::kIndex;
  return selects ? part_of(given[0], result) : computed(result, own.size);
}

Checker::Known Checker::apply(const Term& term, const Known* given) {
  switch (term.op) {
    case Op::kMember:
    case Op::kHas:
      return member(term, given[0]);
    case Op::kIndex:
      return index(term, given);
    case Op::kCall:
      return call(term, given);
    case Op::kList: {
      const auto is_like_first = [given](Known each) { return each->type == given[0]->type; };
      const bool alike = term.count > 0 && std::all_of(given, given + term.count, is_like_first);
      return plain(Type::kList, alike ? given[0] : &kAnything);
    }
    case Op::kMap:
      if (!term.text.empty()) name(term);  // of a message
      return plain(Type::kMap);
    default:
      return operate(term, given);
  }
}

Checker::Known Checker::name(const Term& term) {
  for (size_t i = names_.size(); i-- > 0;) {
    if (names_[i].name == term.text) return names_[i].type;
  }
  if (is_type_name(term.text)) return plain(Type::kType);
  return complain(term, {"undeclared reference to '", term.text, "' (in container '')"});
}

Checker::Known Checker::member(const Term& term, Known from) {
  const bool maybe = term.optional || from->type == Type::kOptional;
  if (from->type == Type::kOptional) from = element(from);
  Known found = from->of != nullptr ? from->of : &kAnything;
  bool there = from->type == Type::kAny || from->type == Type::kMap;
  if (!there)
    return complain(term, {"type '", name_of(*from), "' does not support field selection"});
  if (!from->names.empty()) {
    there = letter_of(from->names, term.text) != '\0';
  } else if (from->message != nullptr) {
    Declared member;
    there = find_member_(*from, term.text, member);
    found = keep(member);
  } else if (from->schema && from->type == Type::kMap) {
    json::Node schema = member_schema(from->schema, term.text);
    if (const std::string meant = unescaped(term.text); !schema && !meant.empty())
      schema = member_schema(from->schema, meant);
    const bool frame =
        from->resource && letter_of(" metadata=+ kind=+ apiVersion=+", term.text) != '\0';
    there = schema || frame || from->schema["additionalProperties"].boolean();
    if (schema) found = keep(declared(schema));
  }
  if (!there) return complain(term, {"undefined field '", term.text, "'"});
  if (term.op == Op::kHas) return plain(Type::kBool);
  return maybe ? plain(Type::kOptional, found) : found;
}

// What a loop meets, and what is inside of an optional value.
Checker::Known Checker::element(Known range) {
  const bool has_names = range->schema || range->message != nullptr;
  if (range->type == Type::kMap) return has_names ? plain(Type::kString) : &kAnything;
  if (range->of != nullptr) return range->of;
  if (range->message != nullptr) {
    Declared item;
    find_member_(*range, {}, item);
    return keep(item);
  }
  return range->type == Type::kList && range->schema ? keep(declared(range->schema["items"]))
                                                     : &kAnything;
}

Checker::Known Checker::macro(const Term& term, Known range) {
  const bool maps_optional = term.op == Op::kOptMap || term.op == Op::kOptFlatMap;
  if (!can_be(range, maps_optional ? Type::kOptional : Type::kList) &&
      (maps_optional || range->type != Type::kMap))
    return complain(term, {"expression of type '", name_of(*range),
                           "' cannot be range of a comprehension (must be list, map, or dynamic)"});
  const size_t depth = names_.size();
  const double before = cost_;
  const Known each = part_of(range, element(range));
  const bool pair = !term.second.empty();
  declare(term.text, pair ? kAnything : *each);
  if (pair) declare(term.second, range->type == Type::kList ? *each : kAnything);
  Known last = &kAnything;
  for (const Term* body = term.first->next; body != nullptr; body = body->next) {
    last = judge(*body);
    const bool condition = body->next != nullptr || term.op < Op::kMapTo || term.op == Op::kFilter;
    if (condition && !can_be(last, Type::kBool))
      complain(*body, {"expected type 'bool' but found '", name_of(*last), "'"});
  }
  names_.resize(depth);
  const MacroCost own = macro_cost(term.op);
  cost_ = before + own.once + (cost_ - before + own.each) * (maps_optional ? 1 : range->most);
  if (term.op == Op::kOptMap) return plain(Type::kOptional, last);
  if (term.op == Op::kOptFlatMap) return last;
  if (term.op < Op::kMapTo) return computed(plain(Type::kBool), 1);
  if (term.op == Op::kTransformMap || term.op == Op::kTransformMapEntry)
    return computed(plain(Type::kMap), range->most);
  const Known item = term.op == Op::kFilter || term.op == Op::kSortBy ? each : last;
  return computed(plain(Type::kList, item), term.op == Op::kSortBy ? 0 : range->most);
}

Checker::Known Checker::call(const Term& term, const Known* given) {
  std::string types(term.optional ? "." : "");
  for (size_t i = 0; i < term.count; ++i)
    types += static_cast<char>(given[i]->type);
  char result = '\0';
  for (const Function* row = term.function; row != nullptr; row = next_row(row)) {
    if (row->takes(types)) result = result == '\0' || result == row->result() ? row->result() : '*';
  }
  if (result == '\0') return misfit(term, given);
  check_literal(term);
  if (result == kSame) return given[0];
  return result == kElement ? element(given[0]) : plain(static_cast<Type>(result));
}

// Upstream compiles literal patterns and converts literal values with the expression.
void Checker::check_literal(const Term& term) {
  const std::string_view name = term.text;
  const Term* const last = term.count > 1 ? term.first->next : term.first;
  if (last == nullptr || last->op != Op::kConstant) return;
  Evaluation evaluation;
  Value tried;
  if (term.function->run == convert_row) {
    tried = term.function->run(evaluation, &last->value, term.function->which());
  } else if (term.function->run == match_text) {
    const Value match[] = {text(""), last->value, {}};
    tried = match_text(evaluation, match, 'm');
  }
  if (tried.failed()) complain(*last, {"invalid ", name, " argument: ", tried.text()});
}

Checker::Known Checker::index(const Term& term, const Known* given) {
  const Known from = given[0]->type == Type::kOptional ? element(given[0]) : given[0];
  const bool map = from->type == Type::kMap;
  if (!map && !can_be(from, Type::kList)) return misfit(term, given);
  Known found = map ? from->of : element(from);
  if (found == nullptr) found = &kAnything;
  if (from->schema && map) found = keep(declared(from->schema["additionalProperties"]));
  return term.optional || from != given[0] ? plain(Type::kOptional, found) : found;
}

Checker::Known Checker::operate(const Term& term, const Known* given) {
  const Type a = given[0]->type;
  if (term.op == Op::kNegate) {
    const bool can = is_number(a) || a == Type::kAny || a == Type::kDuration;
    return can ? given[0] : misfit(term, given);
  }
  if (term.op <= Op::kChoice) {  // !, && and ||
    const size_t conditions = term.op == Op::kChoice ? 1 : term.count;
    for (size_t i = 0; i < conditions; ++i) {
      if (!can_be(given[i], Type::kBool)) return misfit(term, given);
    }
    if (term.op != Op::kChoice) return plain(Type::kBool);
    return given[1]->type == given[2]->type ? given[1] : &kAnything;
  }
  const Type b = given[1]->type;
  if (!operands_fit(term.op, a, b)) return misfit(term, given);
  if (term.op >= Op::kEqual) return plain(Type::kBool);
  if (a == b) return a == Type::kTime ? plain(Type::kDuration) : given[0];
  return a == Type::kAny || b == Type::kAny ? &kAnything : plain(Type::kTime);
}

}  // namespace coracle::cel
