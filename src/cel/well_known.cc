// SPDX-License-Identifier: GPL-2.0-or-later
// The well-known types of protobuf, which CEL turns into plain values as soon as they are made:
// google.protobuf.Int64Value{value: 3} is 3.
#include <cmath>
#include <limits>

#include "cel/library.h"

namespace coracle::cel {
namespace {

Value zero_of(Type type) {
  Value zero;
  zero.type = type;
  return type == Type::kString || type == Type::kBytes ? text("", type) : zero;
}

// The message's only field, which must be of this type.
Value only_field(Evaluation& evaluation, const Value& fields, std::string_view name, Type type) {
  Value value;
  if (size_of(fields) == 0) return zero_of(type);
  if (size_of(fields) > 1 || !find(evaluation, fields, text(name), value))
    return evaluation.fail({"the message has only the field '", name, "'"});
  return value.type == type ? value : error(kNoOverload);
}

Value from_seconds_and_nanos(Evaluation& evaluation, const Value& fields, Type type) {
  Value seconds = integer(0);
  Value nanos = integer(0);
  for (Elements each(evaluation, fields); each.next();) {
    const std::string_view name = each.key.text();
    if ((name != "seconds" && name != "nanos") || each.value.type != Type::kInt)
      return error("the message has only the integer fields 'seconds' and 'nanos'");
    (name == "seconds" ? seconds : nanos) = each.value;
  }
  if (type == Type::kTime) return make_time(seconds.integer, nanos.integer);
  int64_t ns = 0;
  const bool over = __builtin_mul_overflow(seconds.integer, 1'000'000'000, &ns) ||
                    __builtin_add_overflow(ns, nanos.integer, &ns);
  return over ? error("duration overflow") : integer(ns, type);
}

Value from_json_value(Evaluation& evaluation, const Value& fields) {
  constexpr std::pair<std::string_view, Type> kKinds[] = {{"bool_value", Type::kBool},
                                                          {"number_value", Type::kDouble},
                                                          {"string_value", Type::kString},
                                                          {"list_value", Type::kList},
                                                          {"struct_value", Type::kMap}};
  for (const auto& [name, type] : kKinds) {
    if (contains(evaluation, fields, text(name))) return only_field(evaluation, fields, name, type);
  }
  const Value null = only_field(evaluation, fields, "null_value", Type::kInt);
  return null.failed() ? null : Value();
}

}  // namespace

// `which` is the letter of the result's type, in upper case for the wrappers of 32 bits.
Value make_well_known(Evaluation& evaluation, const Value* arguments, char which) {
  const Value& fields = arguments[0];
  const auto type = static_cast<Type>(which | 0x20);
  if (type == Type::kAny) return from_json_value(evaluation, fields);
  if (type == Type::kTime || type == Type::kDuration)
    return from_seconds_and_nanos(evaluation, fields, type);
  const char* const name = type == Type::kList ? "values" : type == Type::kMap ? "fields" : "value";
  const Value value = only_field(evaluation, fields, name, type);
  if (value.failed()) return value;
  if ((which == 'I' && (value.integer < INT32_MIN || value.integer > INT32_MAX)) ||
      (which == 'U' && value.natural > UINT32_MAX))
    return error("integer overflow");
  if (which != 'D') return value;
  return real(std::fabs(value.number) > std::numeric_limits<float>::max()
                  ? value.number * HUGE_VAL
                  : static_cast<double>(static_cast<float>(value.number)));
}

}  // namespace coracle::cel
