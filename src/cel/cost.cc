// SPDX-License-Identifier: GPL-2.0-or-later
#include "cel/cost.h"

#include <algorithm>
#include <cmath>

#include "cel/words.h"

namespace coracle::cel {
namespace {

constexpr double kListLiteralCost = 10;
constexpr double kMapLiteralCost = 30;
constexpr double kPatternFactor = 0.25;  // for each character of a pattern
constexpr double kFormatPatternSize = 128;

// Functions by how they are estimated; all others cost 1.
constexpr std::string_view kCostClasses =
    " lowerAscii=c upperAscii=c substring=c trim=c url=c strings.quote=c format=p cidr=p ip=p "
    "isIP=p isCIDR=p quantity=p isQuantity=p semver=p isSemver=p ip.isCanonical=2 bytes=b string=b "
    "startsWith=a endsWith=a contains=x matches=m find=f findAll=f replace=r split=s join=j "
    "isSorted=l sum=l max=l min=l indexOf=l lastIndexOf=l sets.contains=S sets.intersects=S "
    "sets.equivalent=E validate=v";

double traversal_cost(double size) {
  return std::ceil(size * 0.1);
}

bool is_text(const Declared& type) {
  return type.type == Type::kString || type.type == Type::kBytes;
}

double item_size(const Declared& list) {
  if (list.computed || list.type != Type::kList || !list.schema) return 0;
  const Declared item = declared(list.schema["items"]);
  return is_text(item) ? item.most : 0;
}

double search_cost(double text, double pattern) {
  return traversal_cost(text + 1) * std::ceil(pattern * kPatternFactor);
}

double replaced_size(const Term& term, const Declared* const* given) {
  const double size = given[0]->most;
  const double shortest = term.first->next->op == Op::kConstant ? given[1]->most : 0;
  if (shortest == 0) return (size + 1) * given[2]->most + size;
  return given[2]->most <= shortest ? size : std::ceil(size / shortest) * given[2]->most;
}

Estimate estimate_call(const Term& term, const Declared* const* given) {
  if (term.count == 0) return {};
  const double first = given[0]->most;
  const double second = term.count > 1 ? given[1]->most : 0;
  switch (letter_of(kCostClasses, term.function->name())) {
    case 'c':  // copies its text
      return {traversal_cost(first), first};
    case 'p':  // parses it
      return {given[0]->type == Type::kCidr ? 1 : traversal_cost(first)};
    case '2':
      return {traversal_cost(2 * first)};
    case 'b': {
      const Type from = term.function->name() == "bytes" ? Type::kString : Type::kBytes;
      if (given[0]->type != from) return {};
      return {traversal_cost(first), from == Type::kString ? 4 * first : first};
    }
    case 'a':
      return {traversal_cost(second)};
    case 'x':
      return {traversal_cost(first) * traversal_cost(second)};
    case 'm':
      return {term.optional ? search_cost(first, second) : 1};  // only as a method
    case 'f':
      return {search_cost(first, second), first};
    case 'r':
      return {traversal_cost(2 * first), term.count > 2 ? replaced_size(term, given) : 0};
    case 's':
      return {traversal_cost(2 * first), term.count > 2 ? 0 : first};
    case 'j': {
      const double size = first * item_size(*given[0]) + second * std::max(0.0, first - 1);
      return {traversal_cost(size), size};
    }
    case 'l':
      if (given[0]->type != Type::kList) return {traversal_cost(first)};
      return {first * (1 + traversal_cost(item_size(*given[0])))};
    case 'S':
      return {1 + first * second};
    case 'E':
      return {1 + 2 * first * second};
    case 'v':
      return {traversal_cost(second) * kFormatPatternSize * kPatternFactor};
    default:
      return {};
  }
}

}  // namespace

Estimate estimate(const Term& term, const Declared* const* given) {
  switch (term.op) {
    case Op::kCall:
      return estimate_call(term, given);
    case Op::kHas:
    case Op::kAnd:
    case Op::kOr:
      return {0};
    case Op::kChoice:
      return {0, std::max(given[1]->most, given[2]->most)};
    case Op::kMember:
      return {term.optional || given[0]->type == Type::kMap ? 1.0 : 0.0};
    case Op::kList:
      return {kListLiteralCost, static_cast<double>(term.count)};
    case Op::kMap:
      return {kMapLiteralCost, term.count / 2.0};
    case Op::kIn:
      return {given[1]->type == Type::kList ? given[1]->most : 1};
    case Op::kAdd: {
      const double size = given[0]->most + given[1]->most;
      return {is_text(*given[0]) ? traversal_cost(size) : 1, size};
    }
    case Op::kLess:
    case Op::kLessEqual:
    case Op::kGreater:
    case Op::kGreaterEqual:
      if (!is_text(*given[0]) && !is_text(*given[1])) return {};
      [[fallthrough]];
    case Op::kEqual:
    case Op::kNotEqual:
      return {traversal_cost(std::min(given[0]->most, given[1]->most))};
    default:
      return {};
  }
}

MacroCost macro_cost(Op op) {
  switch (op) {
    case Op::kAll:
      return {1, 3};
    case Op::kExists:
      return {1, 4};
    case Op::kExistsOne:
      return {2, 2};
    case Op::kMapTo:
    case Op::kSortBy:
      return {kListLiteralCost + 1, kListLiteralCost + 2};
    case Op::kFilter:
      return {kListLiteralCost + 1, kListLiteralCost + 3};
    case Op::kTransformMap:
      return {kMapLiteralCost + 1, 3};
    case Op::kTransformMapEntry:
      return {kMapLiteralCost + 1, 2};
    default:
      return {2, 0};
  }
}

}  // namespace coracle::cel
