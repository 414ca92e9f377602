// SPDX-License-Identifier: GPL-2.0-or-later
// RFC 6902 as evanphx/json-patch v4 has it, which upstream's API server uses. It departs from the
// RFC: an absent member of an object reads as null, so `replace` sets it and `test` for null
// passes; negative indices count from the end; an absent `value` is null.
#include <algorithm>
#include <charconv>

#include "base/bytes.h"
#include "base/error_reason.h"
#include "base/limits.h"
#include "json/item.h"
#include "json/member_index.h"
#include "json/merge.h"

namespace coracle::json {

namespace {

constexpr size_t kStepsMax = 20'000'000;  // siblings visited; about a tenth of a second
constexpr size_t kEchoMax = 64;

struct Size {
  size_t nodes = 0;
  size_t bytes = 0;
};

// False if `item` is nested deeper than `depth`; never descends further than that.
bool measure(const Item* item, size_t depth, Size& size) {
  size.nodes++;
  size.bytes += item->text().size() + item->key_size;
  if (item->is_container() && depth == 0) return false;
  for (const Item* child = item->first(); child != nullptr; child = child->following()) {
    if (!measure(child, depth - 1, size)) return false;
  }
  return true;
}

using Tokens = std::vector<std::string>;

// Unlike in RFC 6901, a `~` that starts no escape is itself.
Result<Tokens> tokens_of(Node operation, std::string_view member) {
  const Node pointer = operation[member];
  if (!pointer.is_string()) return fail(Code::kInvalid, join({"missing \"", member, "\""}));
  Tokens tokens;
  const std::string_view text = pointer.string();
  if (!text.empty() && text[0] != '/') return fail(Code::kInvalid, "a path must start with '/'");
  if (static_cast<size_t>(std::ranges::count(text, '/')) > limits::kJsonDepthMax)
    return fail(Code::kInvalid, "a path is deeper than the limit of 256 levels");
  if (text.find('\0') != std::string_view::npos) return fail(Code::kInvalid, "NUL in a path");
  for (size_t i = 0; i < text.size(); i++) {
    const std::string_view pair = text.substr(i, 2);
    if (text[i] == '/') {
      tokens.emplace_back();
    } else if (pair == "~0" || pair == "~1") {
      tokens.back() += text[++i] == '0' ? '~' : '/';
    } else {
      tokens.back() += text[i];
    }
  }
  return tokens;
}

// The position that a token names among `size` positions. Go's Atoi takes a sign and leading zeros.
Result<size_t> position(std::string_view token, size_t size) {
  if (token.starts_with('+') && !token.starts_with("+-")) token.remove_prefix(1);
  int64_t index = 0;
  const char* const end = token.data() + token.size();
  const auto read = std::from_chars(token.data(), end, index);
  if (read.ec != std::errc() || read.ptr != end) return fail(Code::kInvalid, "not an array index");
  if (index < 0) index += static_cast<int64_t>(size);
  if (index < 0 || index >= static_cast<int64_t>(size)) {
    return fail(Code::kInvalid, "array index out of bounds");
  }
  return static_cast<size_t>(index);
}

class Patch {
 public:
  explicit Patch(Node target)
      : root_(Inside::item(target)),
        arena_(Inside::arena(Inside::tree(target))) {}

  Result<> apply(Node operation);
  Result<> finish() const;

 private:
  Result<> add(const Tokens& path, Item* value);
  Result<Item*> take(const Tokens& path);
  Result<> replace(const Tokens& path, Item* value);
  Result<> move(const Tokens& from, const Tokens& path);
  Result<> copy(const Tokens& from, const Tokens& path);
  Result<> test(const Tokens& path, Node value);

  Result<Item*> walk(const Tokens& path,
                     size_t count);  // the node named by the first `count` tokens
  // Null if absent. `spare` positions behind the end of an array are valid, too.
  Result<Item*> child(Item* parent, const std::string& token, size_t spare = 0);
  Result<Item*> find(const Tokens& path);  // null if only the last member is absent
  Error missing() const { return fail(Code::kInvalid, "the path does not exist"); }

  Item* root_;
  Arena& arena_;
  size_t steps_ = 0;
  Size copied_;
};

Result<Item*> Patch::child(Item* parent, const std::string& token, size_t spare) {
  Item* at = parent->first();
  if (parent->is(Type::kObject)) {
    at = find_member(arena_, parent, token);
  } else if (parent->is(Type::kArray)) {
    const size_t size = parent->size;
    for (size_t index = TRY(position(token, size + spare)); index > 0; index--, steps_++)
      at = at->following();
  } else {
    return missing();
  }
  if (++steps_ > kStepsMax)
    return fail(Code::kTooLarge, "the patch is too expensive to apply: the limit is " +
                                     std::to_string(kStepsMax) + " steps");
  return at;
}

Result<Item*> Patch::walk(const Tokens& path, size_t count) {
  Item* at = root_;
  for (size_t i = 0; i < count; i++) {
    at = TRY(child(at, path[i]));
    if (at == nullptr) return missing();
  }
  return at;
}

Result<Item*> Patch::find(const Tokens& path) {
  if (path.empty()) return root_;
  Item* parent = TRY(walk(path, path.size() - 1));
  return child(parent, path.back());
}

Result<> Patch::add(const Tokens& path, Item* value) {
  if (path.empty()) {
    take_value(root_, value);
    return {};
  }
  Item* parent = TRY(walk(path, path.size() - 1));
  const std::string& last = path.back();
  if (parent->is(Type::kArray) && last == "-") {
    link_last(parent, value);
    return {};
  }
  Item* at = TRY(child(parent, last, 1));
  if (parent->is(Type::kObject)) {
    if (at != nullptr) {
      take_value(at, value);
    } else {
      name_item(arena_, value, last);
      link_last(parent, value);
    }
    return {};
  }
  link_before(parent, at, value);
  return {};
}

// Unlinks what `path` names and strips its key.
Result<Item*> Patch::take(const Tokens& path) {
  if (path.empty()) return fail(Code::kInvalid, "the whole document cannot be removed");
  Item* parent = TRY(walk(path, path.size() - 1));
  Item* at = TRY(child(parent, path.back()));
  if (at == nullptr) return missing();
  unlink(parent, at);
  share_name(at, {});
  return at;
}

Result<> Patch::replace(const Tokens& path, Item* value) {
  Item* at = TRY(find(path));
  if (at == nullptr) return add(path, value);
  take_value(at, value);
  return {};
}

Result<> Patch::move(const Tokens& from, const Tokens& path) {
  TRY(walk(from, from.size()));
  if (from == path) return {};
  const bool inside =
      from.size() < path.size() && std::equal(from.begin(), from.end(), path.begin());
  if (inside) return fail(Code::kInvalid, "a value cannot be moved into itself");
  Item* item = TRY(take(from));
  return add(path, item);
}

// Copies are the only operation whose result may be larger than the patch.
Result<> Patch::copy(const Tokens& from, const Tokens& path) {
  const Item* item = TRY(find(from));
  if (item == nullptr) return add(path, new_item(arena_, Type::kNull));
  if (!measure(item, limits::kJsonDepthMax, copied_)) {
    return fail(Code::kInvalid, "the result is nested too deeply (the limit is 256 levels)");
  }
  if (copied_.nodes > limits::kJsonNodesMax || copied_.bytes > limits::kBodyBytesMax) {
    return fail(Code::kTooLarge, "the copy operations exceed the size limit");
  }
  return add(path, copy_item(arena_, item));
}

Result<> Patch::test(const Tokens& path, Node value) {
  const Item* at = TRY(find(path));
  if ((at == nullptr || at->is(Type::kNull)) && (!value || value.is_null())) return {};
  if (at == nullptr) return missing();
  if (!equal(Inside::node(const_cast<Item*>(at), nullptr), value)) {
    return with_reason(fail(Code::kInvalid, "the test failed"), kPatchTestFailed);
  }
  return {};
}

Result<> Patch::apply(Node operation) {
  const std::string_view op = operation["op"].string();
  const Node value = operation["value"];
  const Tokens path = TRY(tokens_of(operation, "path"));
  if (op == "remove") {
    TRY(take(path));
    return {};
  }
  if (op == "move" || op == "copy") {
    const Tokens from = TRY(tokens_of(operation, "from"));
    return op == "move" ? move(from, path) : copy(from, path);
  }
  if (op == "test") return test(path, value);
  if (op != "add" && op != "replace") {
    return fail(Code::kInvalid, "op must be add, remove, replace, move, copy or test");
  }
  Item* item = value ? copy_item(arena_, Inside::item(value)) : new_item(arena_, Type::kNull);
  return op == "add" ? add(path, item) : replace(path, item);
}

Result<> Patch::finish() const {
  Size size;
  if (!measure(root_, limits::kJsonDepthMax, size)) {
    return fail(Code::kInvalid,
                "the patched object is nested too deeply (the limit is 256 levels)");
  }
  return {};
}

}  // namespace

Result<> json_patch(Node target, Node operations) {
  if (!target) return fail(Code::kBadRequest, "nothing to patch");
  if (!operations.is_array()) return fail(Code::kBadRequest, "JSON patch must be an array");
  if (operations.size() > limits::kPatchOperationsMax) {
    return fail(Code::kTooLarge, join({"the allowed maximum operations in a JSON patch is ",
                                       std::to_string(limits::kPatchOperationsMax), ", got ",
                                       std::to_string(operations.size())}));
  }
  Patch patch(target);
  size_t number = 0;
  for (const Node operation : operations) {
    if (!operation.is_object() && !operation.is_null()) {
      return fail(Code::kBadRequest, "JSON patch must be an array of objects");
    }
    auto done = patch.apply(operation);
    if (!done) {
      const std::string_view path = operation["path"].string().substr(0, kEchoMax);
      return std::move(done).with(
          join({"JSON patch operation ", std::to_string(number), " at \"", path, "\""}));
    }
    number++;
  }
  return patch.finish();
}

}  // namespace coracle::json
