// SPDX-License-Identifier: GPL-2.0-or-later
// Lists as Kubernetes extends them, and sets.
#include <algorithm>
#include <span>

#include "base/bytes.h"
#include "base/sort.h"
#include "cel/library.h"

namespace coracle::cel {

namespace {

constexpr uint32_t kEmptySumMark = 1;  // in `size`, which an int does not use

Value empty_sum() {
  Value zero = integer(0);
  zero.size = kEmptySumMark;
  return zero;
}

}  // namespace

void type_empty_sum(Value& value, Type other) {
  const bool adds = other == Type::kDouble || other == Type::kUint || other == Type::kDuration;
  if (adds && value.type == Type::kInt && value.size == kEmptySumMark) value = integer(0, other);
}

Value end_of_list(Evaluation& evaluation, const Value* arguments, char which) {
  Elements elements(evaluation, arguments[0]);
  if (!elements.next()) return optional(nullptr);
  while (which == 'l' && elements.next()) {
  }
  return evaluation.some(elements.value);
}

Value unwrap_list(Evaluation& evaluation, const Value* arguments, char) {
  Elements elements(evaluation, arguments[0]);
  Value* const items = evaluation.make(elements.size());
  if (items == nullptr) return error(kCostExceeded);
  size_t count = 0;
  while (elements.next()) {
    if (elements.value.type != Type::kOptional) return error(kNoOverload);
    if (elements.value.items != nullptr) items[count++] = *elements.value.items;
  }
  return list(items, count);
}

Value sort_by_keys(Evaluation& evaluation, Value* pairs, size_t count) {
  std::vector<const Value*> order;
  for (size_t at = 0; at < count; ++at) {
    int unused = 0;
    const Value& key = pairs[2 * at];
    if (key.type != pairs[0].type || !compare(key, key, unused)) return error(kNoOverload);
    order.push_back(&key);
  }
  sort(order, [](const Value* a, const Value* b) {
    int sign = 0;
    return compare(*a, *b, sign) && sign < 0;
  });
  evaluation.charge(count);
  Value* const items = evaluation.make(count);
  if (items == nullptr) return error(kCostExceeded);
  for (size_t at = 0; at < count; ++at)
    items[at] = order[at][1];
  return list(items, count);
}

Value unite_maps(Evaluation& evaluation, const Value& maps) {
  size_t size = 0;
  for (const Value& each : std::span(maps.items, maps.size)) {
    if (each.type != Type::kMap) return error(kNoOverload);
    size += size_of(each);
  }
  Value* const items = evaluation.make(2 * size);
  if (items == nullptr) return error(kCostExceeded);
  Value united = list(items, 0);
  united.type = Type::kMap;
  for (const Value& each : std::span(maps.items, maps.size)) {
    for (Elements entries(evaluation, each); entries.next() && !evaluation.exhausted();) {
      evaluation.charge(united.size / 20);
      if (contains(evaluation, united, entries.key)) {
        return evaluation.fail(
            {"insert failed: key ", to_text(evaluation, entries.key), " already exists"});
      }
      items[united.size++] = entries.key;
      items[united.size++] = entries.value;
    }
  }
  return united;
}

// o: whether it is sorted, +: the sum, <: the least, >: the greatest item
Value fold_list(Evaluation& evaluation, const Value* arguments, char which) {
  Elements elements(evaluation, arguments[0]);
  if (!elements.next()) {
    if (which == 'o') return boolean(true);
    if (which == '+') return empty_sum();
    return error(which == '<' ? "min called on empty list" : "max called on empty list");
  }
  Value so_far = elements.value;
  while (elements.next() && !evaluation.exhausted()) {
    if (which == '+') {
      so_far = arithmetic(evaluation, Op::kAdd, so_far, elements.value);
      if (so_far.failed()) return so_far;
      continue;
    }
    int order = 0;
    if (!compare(so_far, elements.value, order)) return error(kNoOverload);
    if (which == 'o' && order > 0) return boolean(false);
    if (which == 'o' || (which == '<' ? order > 0 : order < 0)) so_far = elements.value;
  }
  return which == 'o' ? boolean(true) : so_far;
}

Value find_item(Evaluation& evaluation, const Value* arguments, char which) {
  Elements elements(evaluation, arguments[0]);
  Value found = integer(-1);
  while (elements.next() && !evaluation.exhausted()) {
    if (!equal(evaluation, elements.value, arguments[1])) continue;
    found = elements.key;
    if (which == 'i') break;
  }
  return found;
}

// s: sorted, r: the last first, d: each item once
Value arrange_list(Evaluation& evaluation, const Value* arguments, char which) {
  Elements elements(evaluation, arguments[0]);
  Value* const items = evaluation.make(elements.size());
  if (items == nullptr) return error(kCostExceeded);
  size_t count = 0;
  while (elements.next() && !evaluation.exhausted()) {
    if (which == 'd' && contains(evaluation, list(items, count), elements.value)) continue;
    size_t at = count++;
    for (int order = 1; at > 0 && which != 'd'; --at) {
      if (which == 's' && !compare(items[at - 1], elements.value, order)) return error(kNoOverload);
      if (order <= 0) break;
      items[at] = items[at - 1];
    }
    items[at] = elements.value;
    evaluation.charge(count - at);
  }
  return list(items, count);
}

Value slice_list(Evaluation& evaluation, const Value* arguments, char) {
  const int64_t from = arguments[1].integer;
  const int64_t to = arguments[2].integer;
  Elements elements(evaluation, arguments[0]);
  if (from < 0 || to < from || to > static_cast<int64_t>(elements.size()))
    return evaluation.fail({"cannot slice(", std::to_string(from), ", ", std::to_string(to),
                            "), list is length ", std::to_string(elements.size())});
  Value* const items = evaluation.make(static_cast<size_t>(to - from));
  if (items == nullptr) return error(kCostExceeded);
  for (int64_t at = 0; at < to && elements.next(); ++at) {
    if (at >= from) items[at - from] = elements.value;
  }
  return list(items, static_cast<size_t>(to - from));
}

// A level at a time, until none is left or wanted.
Value flatten_list(Evaluation& evaluation, const Value* arguments, char) {
  int64_t levels = arguments[1].type == Type::kInt ? arguments[1].integer : 1;
  if (levels < 0) return error("level must be non-negative");
  Value flat = arguments[0];
  for (bool nested = true; levels > 0 && !evaluation.exhausted(); --levels) {
    size_t size = 0;
    nested = false;
    for (Elements outer(evaluation, flat); outer.next();) {
      const bool is_list = outer.value.type == Type::kList;
      nested = nested || is_list;
      size += is_list ? size_of(outer.value) : 1;
    }
    if (!nested) break;
    Value* const items = evaluation.make(size);
    if (items == nullptr) return error(kCostExceeded);
    size = 0;
    for (Elements outer(evaluation, flat); outer.next();) {
      if (outer.value.type != Type::kList) items[size++] = outer.value;
      if (outer.value.type != Type::kList) continue;
      for (Elements inner(evaluation, outer.value); inner.next();)
        items[size++] = inner.value;
    }
    flat = list(items, size);
  }
  return flat;
}

Value make_range(Evaluation& evaluation, const Value* arguments, char) {
  const auto size =
      static_cast<size_t>(std::clamp<int64_t>(arguments[0].integer, 0, kMemoryBytesMax));
  Value* const items = evaluation.make(size);
  if (items == nullptr) return error(kCostExceeded);
  for (size_t at = 0; at < size; ++at)
    items[at] = integer(static_cast<int64_t>(at));
  return list(items, size);
}

Value compare_sets(Evaluation& evaluation, const Value* arguments, char which) {
  const auto holds = [&](const Value& whole, const Value& part, bool any) {
    Elements elements(evaluation, part);
    while (elements.next() && !evaluation.exhausted()) {
      if (contains(evaluation, whole, elements.value) == any) return any;
    }
    return !any;
  };
  if (which == 'i') return boolean(holds(arguments[0], arguments[1], true));
  if (!holds(arguments[0], arguments[1], false)) return boolean(false);
  return boolean(which == 'c' || holds(arguments[1], arguments[0], false));
}

}  // namespace coracle::cel
