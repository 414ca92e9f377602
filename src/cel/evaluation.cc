// SPDX-License-Identifier: GPL-2.0-or-later
#include "cel/evaluation.h"

#include <algorithm>
#include <new>

#include "base/bytes.h"
#include "cel/library.h"
#include "cel/schema.h"

namespace coracle::cel {
namespace {

constexpr size_t kArgumentsMax = 5;

// Of entries with equal keys the last one counts. Returns how many keys and values remain.
uint32_t merge_equal_keys(Evaluation& evaluation, Value* items, uint32_t size) {
  uint32_t kept = 0;
  for (uint32_t at = 0; at < size && !evaluation.exhausted(); at += 2) {
    uint32_t place = 0;
    while (place < kept && !equal(evaluation, items[place], items[at]))
      place += 2;
    evaluation.charge(place / 20);
    items[place] = items[at];
    items[place + 1] = items[at + 1];
    kept = std::max(kept, place + 2);
  }
  return kept;
}

}  // namespace

Evaluation::Evaluation(int64_t cost_max, void* context) : cost_left_(cost_max), context_(context) {}
Evaluation::~Evaluation() = default;

void Evaluation::bind(std::string_view name, Value value) {
  variables_.push_back({name, value});
}

Value Evaluation::keep(std::string_view value, Type type) {
  charge(value.size() / 10);
  return text(arena_.copy(value), type);
}

Value Evaluation::fail(std::initializer_list<std::string_view> message) {
  return keep(join(message), Type::kError);
}

Value* Evaluation::make(size_t count) {
  charge(count / 4);
  if (arena_.bytes_used() + count * sizeof(Value) > kMemoryBytesMax) cost_left_ = -1;
  if (exhausted()) return nullptr;
  auto* made = static_cast<Value*>(arena_.allocate(count * sizeof(Value)));
  for (size_t i = 0; i < count; ++i)
    new (made + i) Value;
  return made;
}

Value Evaluation::some(Value content) {
  Value* kept = make(1);
  if (kept == nullptr) return error(kCostExceeded);
  *kept = content;
  return optional(kept);
}

void Evaluation::charge(size_t steps) {
  cost_left_ -= static_cast<int64_t>(steps);
  if (arena_.bytes_used() > kMemoryBytesMax) cost_left_ = -1;
}

Value Evaluation::run(const Expression& expression) {
  const Value value = evaluate(expression.root());
  return exhausted() ? error(kCostExceeded) : value;
}

Value Evaluation::evaluate(const Term& term) {
  if (term.op == Op::kConstant) return term.value;
  charge(1);
  if (exhausted()) return error(kCostExceeded);
  switch (term.op) {
    case Op::kName:
      return name(term);
    case Op::kMember:
    case Op::kHas:
      return member(term);
    case Op::kIndex:
      return index(term);
    case Op::kList:
    case Op::kMap:
      return literal(term);
    case Op::kCall:
      return call(term);
    case Op::kAnd:
    case Op::kOr:
      return junction(term);
    case Op::kAll:
    case Op::kExists:
    case Op::kExistsOne:
      return judge(term);
    case Op::kMapTo:
    case Op::kFilter:
    case Op::kSortBy:
    case Op::kTransformMap:
    case Op::kTransformMapEntry:
      return collect(term);
    case Op::kOptMap:
    case Op::kOptFlatMap:
      return opt_map(term);
    default:
      return operate(term);
  }
}

Value Evaluation::name(const Term& term) {
  for (size_t i = variables_.size(); i-- > 0;) {
    if (variables_[i].name == term.text) return variables_[i].value;
  }
  if (is_type_name(term.text)) return text(term.text, Type::kType);
  return fail({"no such attribute(s): ", term.text});
}

Value Evaluation::member(const Term& term) {
  Value from = evaluate(*term.first);
  if (from.failed()) return from;
  const bool maybe = term.optional || (from.type == Type::kOptional && term.op == Op::kMember);
  if (from.type == Type::kOptional) {
    if (from.items == nullptr) return term.op == Op::kHas ? boolean(false) : from;
    from = *from.items;
  }
  if (from.type != Type::kMap) {
    if (from.type == Type::kList || (!maybe && term.op != Op::kHas)) return error(kNoOverload);
    return term.op == Op::kHas ? boolean(false) : optional(nullptr);
  }
  Value found;
  bool there = find(*this, from, text(term.text), found);
  if (!there) {
    const std::string meant = unescaped(term.text);
    there = !meant.empty() && find(*this, from, text(meant), found);
  }
  if (term.op == Op::kHas) return boolean(there);
  if (maybe) return there ? some(found) : optional(nullptr);
  return there ? found : fail({"no such key: ", term.text});
}

Value Evaluation::index(const Term& term) {
  Value from = evaluate(*term.first);
  if (from.failed()) return from;
  const Value key = evaluate(*term.first->next);
  if (key.failed()) return key;
  const bool maybe = term.optional || from.type == Type::kOptional;
  if (from.type == Type::kOptional) {
    if (from.items == nullptr) return from;
    from = *from.items;
  }
  Value found;
  bool there = false;
  if (from.type == Type::kMap) {
    there = find(*this, from, key, found);
  } else if (from.type == Type::kList && key.is_number()) {
    // Lists of documents are chains: what comes before is walked.
    const Value exact = convert(*this, Type::kInt, key);
    if (key.type == Type::kDouble && (exact.failed() || as_double(exact) != key.number))
      return fail({"unsupported index value ", to_text(*this, key), " in list"});
    const size_t size = size_of(from);
    there = exact.type == Type::kInt && static_cast<uint64_t>(exact.integer) < size;
    if (there && from.in_document) {
      charge(static_cast<size_t>(exact.integer) / 10);
      found = read(from.branch->node.at(static_cast<size_t>(exact.integer)),
                   from.branch->schema["items"]);
    } else if (there) {
      found = from.items[exact.integer];
    }
  } else if (!maybe || from.type == Type::kList) {
    return error(kNoOverload);
  }
  if (maybe) return there ? some(found) : optional(nullptr);
  if (there) return found;
  if (from.type == Type::kMap && from.form == kDefaultsToEmptyMap) {
    found = list(nullptr, 0);
    found.type = Type::kMap;
    return found;
  }
  return fail(
      {from.type == Type::kMap ? "no such key: " : "index out of bounds: ", to_text(*this, key)});
}

Value Evaluation::literal(const Term& term) {
  Value* items = make(term.count);
  if (items == nullptr) return error(kCostExceeded);
  Value* to = items;
  for (const Term* each = term.first; each != nullptr; each = each->next) {
    const Value value = evaluate(*each);
    if (value.failed()) return value;
    if (!each->if_present) {
      *to++ = value;
    } else if (value.type != Type::kOptional) {
      return error(kNoOverload);
    } else if (value.items != nullptr) {
      *to++ = *value.items;
    } else if (term.op == Op::kMap) {
      --to;  // its key
    }
  }
  Value made = list(items, static_cast<size_t>(to - items));
  if (term.op == Op::kMap && !term.distinct) made.size = merge_equal_keys(*this, items, made.size);
  if (term.op == Op::kMap) made.type = Type::kMap;
  return made;
}

Value Evaluation::call(const Term& term) {
  Value arguments[kArgumentsMax + 1];
  char types[kArgumentsMax + 1];
  size_t count = 0;
  size_t letters = 0;
  if (term.count > kArgumentsMax) return error(kNoOverload);
  if (term.optional) types[letters++] = '.';
  for (const Term* each = term.first; each != nullptr; each = each->next) {
    const Value value = evaluate(*each);
    if (value.failed()) return value;
    const bool decided = count == 0 && value.type == Type::kOptional && value.items != nullptr;
    if (decided && term.text == "or") return value;
    if (decided && term.text == "orValue") return *value.items;
    arguments[count++] = value;
    types[letters++] = static_cast<char>(value.type);
  }
  for (const Function* row = term.function; row != nullptr; row = next_row(row)) {
    if (!row->takes({types, letters})) continue;
    if (arguments[0].type == Type::kString) charge(arguments[0].size / 10);
    return row->run(*this, arguments, row->which());
  }
  return error(kNoOverload);
}

// An error counts only if nothing else decides.
Value Evaluation::junction(const Term& term) {
  const bool decides = term.op == Op::kOr;
  Value outcome = boolean(!decides);
  for (const Term* each = term.first; each != nullptr; each = each->next) {
    const Value value = evaluate(*each);
    if (value.type == Type::kBool) {
      if (value.is_true() == decides) return value;
    } else if (!outcome.failed()) {
      outcome = value.failed() ? value : error(kNoOverload);
    }
  }
  return outcome;
}

Value Evaluation::operate(const Term& term) {
  Value a = evaluate(*term.first);
  if (a.failed()) return a;
  if (term.op == Op::kChoice) {
    if (a.type != Type::kBool) return error(kNoOverload);
    return evaluate(a.is_true() ? *term.first->next : *term.first->next->next);
  }
  if (term.op == Op::kNot)
    return a.type == Type::kBool ? boolean(!a.is_true()) : error(kNoOverload);
  if (term.op == Op::kNegate) {
    if (a.type == Type::kDouble) return real(-a.number);
    if (a.type == Type::kInt || a.type == Type::kDuration)
      return arithmetic(*this, Op::kSubtract, integer(0, a.type), a);
    return error(kNoOverload);
  }
  Value b = evaluate(*term.first->next);
  if (b.failed()) return b;
  type_empty_sum(a, b.type);
  type_empty_sum(b, a.type);
  if (term.op == Op::kEqual || term.op == Op::kNotEqual)
    return boolean(equal(*this, a, b) == (term.op == Op::kEqual));
  if (term.op == Op::kIn) {
    if (b.type != Type::kList && b.type != Type::kMap) return error(kNoOverload);
    return boolean(contains(*this, b, a));
  }
  if (term.op < Op::kEqual) return arithmetic(*this, term.op, a, b);
  int order = 0;
  if (!compare(a, b, order)) return error(kNoOverload);
  const bool less = term.op == Op::kLess || term.op == Op::kLessEqual;
  const bool or_equal = term.op == Op::kLessEqual || term.op == Op::kGreaterEqual;
  return boolean(order == 0 ? or_equal : (order < 0) == less);
}

Value Evaluation::judge(const Term& term) {
  const Value range = evaluate(*term.first);
  if (range.failed()) return range;
  if (range.type != Type::kList && range.type != Type::kMap) return error(kNoOverload);
  const size_t depth = variables_.size();
  const bool decides = term.op == Op::kExists;
  Value outcome = boolean(!decides);
  size_t holding = 0;
  Elements elements(*this, range);
  while (elements.next() && !exhausted()) {
    const bool by_key = !term.second.empty() || range.type == Type::kMap;
    bind(term.text, by_key ? elements.key : elements.value);
    if (!term.second.empty()) bind(term.second, elements.value);
    const Value value = evaluate(*term.first->next);
    variables_.resize(depth);
    if (value.type != Type::kBool) {
      const Value why = value.failed() ? value : error(kNoOverload);
      if (term.op == Op::kExistsOne) return why;
      if (!outcome.failed()) outcome = why;
    } else if (term.op == Op::kExistsOne) {
      holding += value.is_true() ? 1 : 0;
    } else if (value.is_true() == decides) {
      return value;
    }
  }
  return term.op == Op::kExistsOne ? boolean(holding == 1) : outcome;
}

Value Evaluation::collect(const Term& term) {
  const Value range = evaluate(*term.first);
  if (range.failed()) return range;
  if (range.type != Type::kList && range.type != Type::kMap) return error(kNoOverload);
  const size_t depth = variables_.size();
  const Term& first = *term.first->next;
  const bool filters = term.op == Op::kFilter || first.next != nullptr;
  const Term* makes = term.op == Op::kFilter ? nullptr : filters ? first.next : &first;
  Elements elements(*this, range);
  // Pairs: a key of the map or of the order, then its value.
  const bool pairs = term.op == Op::kSortBy || term.op == Op::kTransformMap;
  Value* items = make(elements.size() * (pairs ? 2 : 1));
  if (items == nullptr) return error(kCostExceeded);
  size_t count = 0;
  while (!exhausted() && elements.next()) {
    const bool by_key = !term.second.empty() || range.type == Type::kMap;
    const Value& element = by_key ? elements.key : elements.value;
    bind(term.text, element);
    if (!term.second.empty()) bind(term.second, elements.value);
    const Value taken = filters ? evaluate(first) : boolean(true);
    const Value value = makes != nullptr && taken.is_true() ? evaluate(*makes) : element;
    variables_.resize(depth);
    if (taken.failed()) return taken;
    if (taken.type != Type::kBool) return error(kNoOverload);
    if (value.failed()) return value;
    if (!taken.is_true()) continue;
    if (term.op == Op::kTransformMap) items[count++] = element;
    items[count++] = value;
    if (term.op == Op::kSortBy) items[count++] = element;
  }
  if (term.op == Op::kSortBy) return sort_by_keys(*this, items, count / 2);
  Value made = list(items, count);
  if (term.op == Op::kTransformMap) made.type = Type::kMap;
  return term.op == Op::kTransformMapEntry ? unite_maps(*this, made) : made;
}

Value Evaluation::opt_map(const Term& term) {
  const Value range = evaluate(*term.first);
  if (range.failed()) return range;
  if (range.type != Type::kOptional) return error(kNoOverload);
  if (range.items == nullptr) return range;
  bind(term.text, *range.items);
  const Value value = evaluate(*term.first->next);
  variables_.pop_back();
  if (value.failed() || term.op == Op::kOptFlatMap) return value;
  return some(value);
}

}  // namespace coracle::cel
