// SPDX-License-Identifier: GPL-2.0-or-later
#include "json/tree.h"

#include <cmath>

#include "json/append.h"
#include "json/item.h"
#include "json/lookup.h"
#include "json/member_index.h"
#include "json/scanner.h"
#include "json/utf8.h"

namespace coracle::json {

namespace {

constexpr double kIntegerMax = 9007199254740992.0;  // 2^53

// The member `name` of `object`, ready to be given a value; null if `object` is none.
Item* slot(Node object, std::string_view name) {
  Item* parent = Inside::item(object);
  if (parent == nullptr || !parent->is(Type::kObject)) return nullptr;
  Arena& arena = Inside::arena(Inside::tree(object));
  if (Item* found = find_member(arena, parent, name)) return found;
  Item* made = new_member(arena, Type::kNull, name);
  link_last(parent, made);
  return made;
}

Node fill(Node object, std::string_view name, const Item* value) {
  Item* to = slot(object, name);
  if (to != nullptr) take_value(to, value);
  return Inside::node(to, Inside::tree(object));
}

Item* array_of(Node node) {
  Item* item = Inside::item(node);
  return item != nullptr && item->is(Type::kArray) ? item : nullptr;
}

Node push(Node array, Item* value) {
  link_last(Inside::item(array), value);
  return Inside::node(value, Inside::tree(array));
}

Arena& arena_of(Node node) {
  return Inside::arena(Inside::tree(node));
}

bool equal_objects(const Item* a, const Item* b);

bool equal_items(const Item* a, const Item* b) {
  if (a->type != b->type) return false;
  if (a->is_long_integer()) return b->is_long_integer() && a->value.whole == b->value.whole;
  if (a->is(Type::kNumber)) return !b->is_long_integer() && a->number() == b->number();
  if (a->is(Type::kString)) return a->text() == b->text();
  if (a->is(Type::kObject)) return equal_objects(a, b);
  const Item* x = a->first();
  const Item* y = b->first();
  for (; x != nullptr && y != nullptr; x = x->following(), y = y->following()) {
    if (!equal_items(x, y)) return false;
  }
  return x == y;
}

// Most pairs have the same members in the same order; only from the first difference on are names
// looked up.
bool equal_objects(const Item* a, const Item* b) {
  const Item* x = a->first();
  const Item* y = b->first();
  for (; x != nullptr && y != nullptr && x->key() == y->key();
       x = x->following(), y = y->following()) {
    if (!equal_items(x, y)) return false;
  }
  if (x == nullptr || y == nullptr) return x == y;
  if (a->size != b->size) return false;
  const Lookup members(b);
  for (; x != nullptr; x = x->following()) {
    const Item* other = members[x->key()];
    if (other == nullptr || !equal_items(x, other)) return false;
  }
  return true;
}

}  // namespace

bool Node::is_number() const {
  return item_ != nullptr && Inside::item(*this)->is(Type::kNumber);
}
bool Node::is_boolean() const {
  return item_ != nullptr && (item_->is(Type::kTrue) || item_->is(Type::kFalse));
}
bool Node::is_null() const {
  return item_ != nullptr && Inside::item(*this)->is(Type::kNull);
}

bool Node::is_integer() const {
  if (!is_number()) return false;
  return item_->is_long_integer() || (std::fabs(item_->number()) <= kIntegerMax &&
                                      std::trunc(item_->number()) == item_->number());
}

Node Node::operator[](std::string_view name) const {
  if (!is_object()) return {};
  return Inside::node(find_member(Inside::arena(tree_), Inside::item(*this), name), tree_);
}

Node Node::at(size_t index) const {
  if (!is_array()) return {};
  const Item* child = Inside::item(*this)->first();
  while (child != nullptr && index-- > 0)
    child = child->following();
  return Inside::node(const_cast<Item*>(child), tree_);
}

size_t Node::size() const {
  return item_ != nullptr && item_->is_container() ? item_->size : 0;
}

int64_t Node::integer(int64_t otherwise) const {
  if (!is_number()) return otherwise;
  if (item_->is_long_integer()) return item_->value.whole;
  const double value = item_->number();
  if (value >= 9223372036854775807.0) return INT64_MAX;
  if (value <= -9223372036854775808.0) return INT64_MIN;
  return static_cast<int64_t>(value);
}

double Node::number(double otherwise) const {
  return is_number() ? item_->number() : otherwise;
}

bool Node::boolean(bool otherwise) const {
  return is_boolean() ? item_->is(Type::kTrue) : otherwise;
}

// --- Changing objects

Node Node::set(std::string_view name, std::string_view value) const {
  return is_object() ? fill(*this, name, new_text(arena_of(*this), value)) : Node();
}

Node Node::set(std::string_view name, int64_t value) const {
  return is_object() ? fill(*this, name, new_integer(arena_of(*this), value)) : Node();
}

Node Node::set(std::string_view name, bool value) const {
  Item item{};
  item.type = value ? Type::kTrue : Type::kFalse;
  return fill(*this, name, &item);
}

Node Node::set_number(std::string_view name, double value) const {
  Item item{};
  item.type = Type::kNumber;
  item.value.real = value;
  return fill(*this, name, &item);
}

Node Node::set_null(std::string_view name) const {
  Item item{};
  item.type = Type::kNull;
  return fill(*this, name, &item);
}

Node Node::set(std::string_view name, Node value) const {
  if (!is_object()) return {};
  if (!value) {
    remove(name);
    return {};
  }
  return fill(*this, name, copy_item(arena_of(*this), Inside::item(value)));
}

Node Node::object(std::string_view name) const {
  const Node child = (*this)[name];
  if (child.is_object()) return child;
  Item item{};
  item.type = Type::kObject;
  return fill(*this, name, &item);
}

Node append_object_member(Node object, std::string_view name) {
  if (!object.is_object()) return {};
  return push(object, new_member(arena_of(object), Type::kObject, name));
}

Node Node::array(std::string_view name) const {
  const Node child = (*this)[name];
  if (child.is_array()) return child;
  Item item{};
  item.type = Type::kArray;
  return fill(*this, name, &item);
}

void Node::remove(std::string_view name) const {
  remove_child((*this)[name]);
}

void Node::prepend(std::string_view name, Node value) const {
  if (!is_object() || !value) return;
  Item* made = copy_item(arena_of(*this), Inside::item(value));
  name_item(arena_of(*this), made, name);
  remove(name);
  Item* parent = Inside::item(*this);
  link_before(parent, parent->first(), made);
}

// --- Changing arrays

Node Node::append(std::string_view value) const {
  return is_array() ? push(*this, new_text(arena_of(*this), value)) : Node();
}

Node Node::append(int64_t value) const {
  return is_array() ? push(*this, new_integer(arena_of(*this), value)) : Node();
}

Node Node::append(Node value) const {
  if (!is_array() || !value) return {};
  return push(*this, copy_item(arena_of(*this), Inside::item(value)));
}

Node Node::append_object() const {
  return is_array() ? push(*this, new_item(arena_of(*this), Type::kObject)) : Node();
}

void Node::insert(size_t index, Node value) const {
  Item* parent = array_of(*this);
  if (parent == nullptr || !value) return;
  link_before(parent, Inside::item(at(index)), copy_item(arena_of(*this), Inside::item(value)));
}

void Node::move_to_end(Node child) const {
  if (!is_array() || !child) return;
  unlink(item_, child.item_);
  link_last(item_, child.item_);
}

// --- Changing any node

void Node::remove_child(Node child) const {
  if (item_ == nullptr || !child) return;
  ASSERT(Inside::item(*this)->is_container());
  unlink(Inside::item(*this), Inside::item(child));
}

void Node::replace_with(Node value) const {
  if (item_ == nullptr || !value) return;
  take_value(Inside::item(*this), copy_item(arena_of(*this), Inside::item(value)));
}

void Node::clear() const {
  if (is_object() || is_array()) unlink_all(item_);
}

// --- Tree

Tree::Tree() = default;
Tree::~Tree() = default;

void Tree::clear() {
  root_ = nullptr;
  arena_ = Arena();
}

Result<Node> Tree::parse(std::string_view text, ParseNotes* notes) {
  clear();
  Result<Item*> read = Scanner(arena_, text, notes).document();
  // Go reads bytes that are not UTF-8 as U+FFFD, which is too long to be decoded in place.
  if (!read && text.size() <= limits::kJsonBytesMax && text.find('\0') == std::string_view::npos &&
      !is_utf8(text))
    return parse(repair_utf8(text), notes);
  root_ = TRY(std::move(read));
  return root();
}

Node Tree::make_object() {
  root_ = new_item(arena_, Type::kObject);
  return root();
}

Node Tree::make_root(Node value) {
  root_ = value ? copy_item(arena_, Inside::item(value)) : nullptr;
  return root();
}

Node Tree::detached(Node value) {
  return value ? Inside::node(copy_item(arena_, Inside::item(value)), this) : Node();
}

Node Tree::detached_object() {
  return Inside::node(new_item(arena_, Type::kObject), this);
}
Node Tree::detached_array() {
  return Inside::node(new_item(arena_, Type::kArray), this);
}

bool equal(Node a, Node b) {
  if (!a || !b) return !a && !b;
  return equal_items(Inside::item(a), Inside::item(b));
}

}  // namespace coracle::json
