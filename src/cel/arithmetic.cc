// SPDX-License-Identifier: GPL-2.0-or-later
// The operators + - * / %, with checked ranges.
#include <utility>

#include "cel/evaluation.h"
#include "cel/library.h"

namespace coracle::cel {
namespace {

Value zero_divisor_error(Op op) {
  return error(op == Op::kDivide ? "division by zero" : "modulus by zero");
}

// False if the type has no such result.
template <typename Integer>
bool calculate(Op op, Integer a, Integer b, Integer& out) {
  if (op == Op::kAdd) return !__builtin_add_overflow(a, b, &out);
  if (op == Op::kSubtract) return !__builtin_sub_overflow(a, b, &out);
  if (op == Op::kMultiply) return !__builtin_mul_overflow(a, b, &out);
  if (b == 0 || (std::cmp_equal(a, INT64_MIN) && std::cmp_equal(b, -1))) return false;
  out = op == Op::kDivide ? a / b : a % b;
  return true;
}

Value of_integers(Op op, int64_t a, int64_t b, Type type) {
  if (int64_t out = 0; calculate(op, a, b, out)) return integer(out, type);
  if (b == 0) return zero_divisor_error(op);
  return error(type == Type::kInt ? "integer overflow" : "duration overflow");
}

Value of_naturals(Op op, uint64_t a, uint64_t b) {
  if (uint64_t out = 0; calculate(op, a, b, out)) return natural(out);
  return b == 0 ? zero_divisor_error(op) : error("unsigned integer overflow");
}

Value of_doubles(Op op, double a, double b) {
  if (op == Op::kAdd) return real(a + b);
  if (op == Op::kSubtract) return real(a - b);
  if (op == Op::kMultiply) return real(a * b);
  return op == Op::kDivide ? real(a / b) : error(kNoOverload);
}

bool is_same_item(Evaluation& evaluation, json::Node schema, const Value& a, const Value& b) {
  evaluation.charge(1);
  const json::Node keys = schema["x-kubernetes-list-map-keys"];
  if (!keys || a.type != Type::kMap || b.type != Type::kMap) return equal(evaluation, a, b);
  for (const json::Node key : keys) {
    Value x;
    Value y;
    const bool there = find(evaluation, a, text(key.string()), x);
    if (there != find(evaluation, b, text(key.string()), y)) return false;
    if (there && !equal(evaluation, x, y)) return false;
  }
  return true;
}

Value joined(Evaluation& evaluation, const Value& a, const Value& b) {
  if (a.type != Type::kList) {
    std::string both(a.text());
    both += b.text();
    return evaluation.keep(both, a.type);
  }
  Elements left(evaluation, a);
  Elements right(evaluation, b);
  const size_t size = left.size() + right.size();
  Value* items = evaluation.make(size);
  if (items == nullptr) return error(kCostExceeded);
  size_t at = 0;
  while (left.next())
    items[at++] = left.value;
  // A list that its schema calls a set or a map takes each item once; the later one counts.
  const json::Node schema = a.in_document ? a.branch->schema : json::Node();
  const std::string_view type = schema["x-kubernetes-list-type"].string();
  const bool merges = type == "set" || type == "map";
  while (right.next() && !evaluation.exhausted()) {
    size_t place = merges ? 0 : at;
    while (place < at && !is_same_item(evaluation, schema, items[place], right.value))
      ++place;
    items[place] = right.value;
    if (place == at) ++at;
  }
  return list(items, at);
}

}  // namespace

Value arithmetic(Evaluation& evaluation, Op op, const Value& a, const Value& b) {
  if (a.type == Type::kTime || b.type == Type::kTime) return time_arithmetic(op, a, b);
  const bool sum = op == Op::kAdd;
  const bool times = sum || op == Op::kSubtract;
  if (a.type == b.type) {
    switch (a.type) {
      case Type::kInt:
        return of_integers(op, a.integer, b.integer, Type::kInt);
      case Type::kUint:
        return of_naturals(op, a.natural, b.natural);
      case Type::kDouble:
        return of_doubles(op, a.number, b.number);
      case Type::kDuration:
        return times ? of_integers(op, a.integer, b.integer, a.type) : error(kNoOverload);
      case Type::kString:
      case Type::kBytes:
      case Type::kList:
        return sum ? joined(evaluation, a, b) : error(kNoOverload);
      default:
        return error(kNoOverload);
    }
  }
  return error(kNoOverload);
}

}  // namespace coracle::cel
