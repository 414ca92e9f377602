// SPDX-License-Identifier: GPL-2.0-or-later
// The operators + - * / %, with checked ranges.
#include <algorithm>

#include "cel/evaluation.h"
#include "cel/library.h"

namespace coracle::cel {
namespace {

Value of_integers(Op op, int64_t a, int64_t b, Type type) {
  int64_t out = 0;
  bool over = false;
  switch (op) {
    case Op::kAdd:
      over = __builtin_add_overflow(a, b, &out);
      break;
    case Op::kSubtract:
      over = __builtin_sub_overflow(a, b, &out);
      break;
    case Op::kMultiply:
      over = __builtin_mul_overflow(a, b, &out);
      break;
    default:
      if (b == 0) return error(op == Op::kDivide ? "division by zero" : "modulus by zero");
      over = a == INT64_MIN && b == -1;
      if (!over) out = op == Op::kDivide ? a / b : a % b;
  }
  if (over) return error(type == Type::kInt ? "integer overflow" : "duration overflow");
  return integer(out, type);
}

Value of_naturals(Op op, uint64_t a, uint64_t b) {
  uint64_t out = 0;
  bool over = false;
  switch (op) {
    case Op::kAdd:
      over = __builtin_add_overflow(a, b, &out);
      break;
    case Op::kSubtract:
      over = __builtin_sub_overflow(a, b, &out);
      break;
    case Op::kMultiply:
      over = __builtin_mul_overflow(a, b, &out);
      break;
    default:
      if (b == 0) return error(op == Op::kDivide ? "division by zero" : "modulus by zero");
      out = op == Op::kDivide ? a / b : a % b;
  }
  return over ? error("unsigned integer overflow") : natural(out);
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
