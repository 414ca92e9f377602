// SPDX-License-Identifier: GPL-2.0-or-later
// Values of documents, and the comparison of values.
#include "cel/value.h"

#include "base/bytes.h"
#include "base/time.h"
#include "cel/evaluation.h"
#include "cel/library.h"
#include "cel/schema.h"
#include "cel/words.h"

namespace coracle::cel {
namespace {

constexpr std::string_view kNames =
    " null_type=n bool=b int=i uint=u double=d string=s bytes=y list=l map=m type=T dyn=*"
    " google.protobuf.Timestamp=t google.protobuf.Duration=r optional_type=o"
    " kubernetes.URL=U net.IP=I net.CIDR=C kubernetes.Quantity=Q kubernetes.Semver=V"
    " kubernetes.NamedFormat=F";

// Lists that a schema calls a set or a map have no order.
bool is_unordered(const Value& value) {
  if (value.type != Type::kList || !value.in_document) return false;
  const std::string_view type = value.branch->schema["x-kubernetes-list-type"].string();
  return type == "set" || type == "map";
}

bool equal_lists(Evaluation& evaluation, const Value& a, const Value& b) {
  Elements left(evaluation, a);
  if (left.size() != size_of(b)) return false;
  if (is_unordered(a) || is_unordered(b)) {
    while (left.next()) {
      if (!contains(evaluation, b, left.value)) return false;
    }
    return true;
  }
  Elements right(evaluation, b);
  while (left.next() && right.next()) {
    if (!equal(evaluation, left.value, right.value)) return false;
  }
  return true;
}

// Also a member that is null.
bool find_member(Evaluation& evaluation, const Value& map, const Value& key, Value& found) {
  if (map.in_document) {
    if (key.type != Type::kString) return false;
    const json::Node node = map.branch->node[key.text()];
    if (node) found = evaluation.read(node, member_schema(map.branch->schema, node.key()));
    return static_cast<bool>(node);
  }
  for (size_t i = 0; i < map.size; i += 2) {
    found = map.items[i + 1];
    if (equal(evaluation, map.items[i], key)) return true;
  }
  return false;
}

bool equal_maps(Evaluation& evaluation, const Value& a, const Value& b) {
  Elements left(evaluation, a);
  if (left.size() != size_of(b)) return false;
  while (left.next()) {
    Value other;
    if (!find_member(evaluation, b, left.key, other) || !equal(evaluation, left.value, other))
      return false;
  }
  return true;
}

}  // namespace

double as_double(const Value& value) {
  if (value.type == Type::kInt) return static_cast<double>(value.integer);
  return value.type == Type::kUint ? static_cast<double>(value.natural) : value.number;
}

std::string_view type_name(Type type) {
  return word_of(kNames, static_cast<char>(type));
}

bool is_type_name(std::string_view name) {
  return letter_of(kNames, name) != '\0';
}

Value Evaluation::read(json::Node node, json::Node schema) {
  if (node.is_boolean()) return boolean(node.boolean());
  const Type type = declared_type(schema);
  if (node.is_number()) {
    if (type == Type::kDouble || !node.is_integer()) return real(node.number());
    return integer(node.integer());
  }
  if (node.is_string()) {
    const Value plain = text(node.string());
    if (type == Type::kString || type == Type::kAny) return plain;
    if (type == Type::kBytes) {
      const std::optional<std::string> bytes = from_base64(plain.text());
      return bytes ? keep(*bytes, type) : plain;
    }
    if (int64_t ns = 0; type == Type::kDuration && parse_schema_duration(plain.text(), ns))
      return integer(ns, type);
    const Value made = convert(*this, type, plain);
    return made.failed() ? plain : made;
  }
  if (!node.is_object() && !node.is_array()) return {};
  Value out;
  out.type = node.is_object() ? Type::kMap : Type::kList;
  out.in_document = true;
  auto* branch = static_cast<Branch*>(arena_.allocate(sizeof(Branch)));
  *branch = {node, schema};
  out.branch = branch;
  return out;
}

Elements::Elements(Evaluation& evaluation, const Value& of)
    : evaluation_(evaluation),
      of_(of),
      size_(size_of(of)) {
  if (of.in_document) node_ = of.branch->node.first();
}

bool Elements::next() {
  if (at_ == size_) return false;
  evaluation_.charge(1);
  const bool map = of_.type == Type::kMap;
  key = integer(static_cast<int64_t>(at_));
  if (of_.in_document) {
    const json::Node schema = of_.branch->schema;
    value = evaluation_.read(node_, map ? member_schema(schema, node_.key()) : schema["items"]);
    if (map) key = text(node_.key());
    node_ = node_.next();
  } else {
    if (map) key = of_.items[2 * at_];
    value = of_.items[map ? 2 * at_ + 1 : at_];
  }
  ++at_;
  return true;
}

size_t size_of(const Value& value) {
  if (value.in_document) return value.branch->node.size();
  return value.type == Type::kMap ? value.size / 2 : value.size;
}

// In an object with declared properties a null is absent. In a map it is a value.
bool find(Evaluation& evaluation, const Value& map, const Value& key, Value& found) {
  if (!find_member(evaluation, map, key, found)) return false;
  return found.type != Type::kNull || !map.in_document || !map.branch->schema["properties"];
}

bool contains(Evaluation& evaluation, const Value& where, const Value& what) {
  Value found;
  if (where.type == Type::kMap) return find(evaluation, where, what, found);
  Elements elements(evaluation, where);
  while (elements.next() && !evaluation.exhausted()) {
    if (equal(evaluation, elements.value, what)) return true;
  }
  return false;
}

bool equal(Evaluation& evaluation, const Value& a, const Value& b) {
  if (a.is_number() && b.is_number()) {
    int order = 0;
    return compare(a, b, order) && order == 0;
  }
  if (a.type != b.type) return false;
  switch (a.type) {
    case Type::kNull:
      return true;
    case Type::kBool:
    case Type::kDuration:
      return a.integer == b.integer;
    case Type::kTime:
      return a.integer == b.integer && a.size == b.size;
    case Type::kList:
      return equal_lists(evaluation, a, b);
    case Type::kMap:
      return equal_maps(evaluation, a, b);
    case Type::kOptional:
      if (a.items == nullptr || b.items == nullptr) return a.items == b.items;
      return equal(evaluation, *a.items, *b.items);
    default:
      evaluation.charge(a.size / 10);
      return a.text() == b.text();
  }
}

bool compare(const Value& a, const Value& b, int& order) {
  const auto of = [&order](auto x, auto y) { order = x < y ? -1 : x > y ? 1 : 0; };
  if (a.is_number() && b.is_number()) {
    if (a.type == Type::kUint && b.type == Type::kUint) {
      of(a.natural, b.natural);
    } else if (a.type == Type::kInt && b.type == Type::kInt) {
      of(a.integer, b.integer);
    } else if (a.type != Type::kDouble && b.type != Type::kDouble) {
      const bool negative = (a.type == Type::kInt ? a : b).integer < 0;
      of(a.natural, b.natural);
      if (negative) order = a.type == Type::kInt ? -1 : 1;
    } else {
      const double x = as_double(a);
      const double y = as_double(b);
      of(x, y);
      if (x != x || y != y) return false;  // not a number
    }
    return true;
  }
  if (a.type != b.type) return false;
  if (a.type == Type::kString || a.type == Type::kBytes) {
    of(a.text(), b.text());
    return true;
  }
  of(a.integer, b.integer);
  if (a.type == Type::kTime && order == 0) of(a.size, b.size);
  return a.type == Type::kBool || a.type == Type::kTime || a.type == Type::kDuration;
}

}  // namespace coracle::cel
