// SPDX-License-Identifier: GPL-2.0-or-later
// libyaml's events to items, as sigs.k8s.io/yaml reads them. Depth and sizes are bounded as for
// JSON. What an alias expands to counts towards those bounds, so a small text cannot become a large
// tree.
#include <algorithm>
#include <map>
#include <string>
#include <vector>

#include <yaml.h>

#include "base/bytes.h"
#include "json/item.h"
#include "json/lookup.h"
#include "json/scanner.h"
#include "json/utf8.h"
#include "json/yaml_scalar.h"
#include "json/yaml_stream.h"

namespace coracle::json {

class YamlEvents {
 public:
  explicit YamlEvents(std::string_view text) : text_(text) {
    if (yaml_parser_initialize(&parser_) == 0) return;
    ready_ = true;
    // With no encoding set, libyaml takes it from a byte order mark and skips the mark.
    yaml_parser_set_input_string(&parser_, reinterpret_cast<const unsigned char*>(text.data()),
                                 text.size());
  }
  ~YamlEvents() {
    drop();
    if (ready_) yaml_parser_delete(&parser_);
  }
  YamlEvents(const YamlEvents&) = delete;
  YamlEvents& operator=(const YamlEvents&) = delete;

  // The event is valid until the next call. Null if the text is not YAML.
  const yaml_event_t* next() {
    drop();
    held_ = ready_ && yaml_parser_parse(&parser_, &event_) != 0;
    return held_ ? &event_ : nullptr;
  }
  std::string problem() const {
    const char* cause = parser_.problem != nullptr ? parser_.problem : "not YAML";
    return is_undecodable() ? join({cause, "; save it as UTF-8 text"}) : cause;
  }
  size_t line() const {
    if (is_undecodable())  // libyaml has only the offset then.
      return static_cast<size_t>(
                 std::ranges::count(text_.substr(0, parser_.problem_offset), '\n')) +
             1;
    return (held_ ? event_.start_mark.line : parser_.problem_mark.line) + 1;
  }
  std::string_view text() const { return text_; }
  yaml_encoding_t encoding() const { return parser_.encoding; }  // known after the first event

 private:
  bool is_undecodable() const { return parser_.error == YAML_READER_ERROR; }
  void drop() {
    if (held_) yaml_event_delete(&event_);
    held_ = false;
  }
  std::string_view text_;
  yaml_parser_t parser_{};
  yaml_event_t event_{};
  bool ready_ = false;
  bool held_ = false;
};

namespace {

std::string_view view(const yaml_event_t& event) {
  return {reinterpret_cast<const char*>(event.data.scalar.value), event.data.scalar.length};
}

std::string_view view(const yaml_char_t* text) {
  return text != nullptr ? reinterpret_cast<const char*>(text) : "";
}

// The type that a tag asks for: "int" for `!!int`. Any other tag makes a scalar a string.
std::string_view tag_type(std::string_view tag) {
  constexpr std::string_view kStandard = "tag:yaml.org,2002:";
  return tag.starts_with(kStandard) ? tag.substr(kStandard.size()) : "str";
}

bool has_type(const YamlScalar& value, std::string_view type) {
  using Kind = YamlScalar::Kind;
  if (type == "null") return value.kind == Kind::kNull;
  if (type == "bool") return value.kind == Kind::kBoolean;
  return value.kind == Kind::kInteger || (type == "float" && value.kind == Kind::kNumber);
}

// Starts the placeholder name of a merge key. No key of a document does: it is not UTF-8.
constexpr char kMergeMark = '\xff';

class Builder {
 public:
  Builder(Arena& arena, YamlEvents& events, ParseNotes* notes)
      : arena_(arena),
        events_(events),
        notes_(notes) {}
  // Reads up to the event `last`, or to the end of the stream. Null: there was no value.
  Result<Item*> read(yaml_event_type_t last);
  Result<Item*> only_document();
  size_t root_line() const { return root_line_; }
  bool is_at_end() const { return is_at_end_; }
  void keep_scalars_as_text() { as_text_ = true; }

 private:
  struct Level {
    Item* container;
    std::string_view name = {};  // the key that waits for its value, if it has data
    size_t children = 0;
    bool merges = false;
  };

  bool take(const yaml_event_t& event);
  bool scalar(const yaml_event_t& event);
  Item* scalar_value(const yaml_event_t& event);
  Item* binary(std::string_view text);
  bool alias(std::string_view name);
  bool charge(const Item* item, size_t depth);
  bool key(const Item* value);
  bool name_next(std::string_view name);
  bool start(Type type, std::string_view anchor);
  bool end();
  bool merge(Item* object);
  bool merge_from(const Item* source, Item* object, Item* before);
  bool attach(Item* item);
  bool count_node() {
    return ++nodes_ <= limits::kJsonNodesMax ||
           refuse("too many values in one document (the limit is 262144)");
  }
  bool expects_key() const {
    return !levels_.empty() && levels_.back().container->is(Type::kObject) &&
           levels_.back().name.data() == nullptr;
  }
  bool refuse(const char* why) {
    if (why_ == nullptr) why_ = why;
    return false;
  }

  Arena& arena_;
  YamlEvents& events_;
  ParseNotes* notes_;
  std::vector<Level> levels_;
  std::map<std::string, const Item*, std::less<>> anchors_;
  Trail trail_;
  Item* root_ = nullptr;
  size_t root_line_ = 0;
  size_t nodes_ = 0;
  size_t alias_bytes_ = 0;
  bool as_text_ = false;
  bool is_at_end_ = false;
  const char* why_ = nullptr;
};

Result<Item*> Builder::read(yaml_event_type_t last) {
  for (;;) {
    const yaml_event_t* event = events_.next();
    if (event == nullptr) return fail(Code::kBadRequest, events_.problem());
    if (!take(*event)) return fail(Code::kBadRequest, std::string(why_));
    is_at_end_ = event->type == YAML_STREAM_END_EVENT;
    if (is_at_end_ || event->type == last) return root_;
  }
}

Result<Item*> Builder::only_document() {
  Result<Item*> root = read(YAML_STREAM_END_EVENT);
  if (!root) return std::move(root).with("invalid YAML at line " + std::to_string(events_.line()));
  return *root != nullptr ? *root : new_item(arena_, Type::kNull);
}

bool Builder::take(const yaml_event_t& event) {
  switch (event.type) {
    case YAML_ALIAS_EVENT:
      return alias(view(event.data.alias.anchor));
    case YAML_SCALAR_EVENT:
      return scalar(event);
    case YAML_SEQUENCE_START_EVENT:
      return start(Type::kArray, view(event.data.sequence_start.anchor));
    case YAML_MAPPING_START_EVENT:
      return start(Type::kObject, view(event.data.mapping_start.anchor));
    case YAML_SEQUENCE_END_EVENT:
    case YAML_MAPPING_END_EVENT:
      return end();
    default:
      return true;
  }
}

bool Builder::scalar(const yaml_event_t& event) {
  const auto& scalar = event.data.scalar;
  if (expects_key() && view(event) == "<<" &&
      (scalar.plain_implicit != 0 || tag_type(view(scalar.tag)) == "merge")) {
    levels_.back().merges = true;
    return name_next(kMergeMark + std::to_string(levels_.back().children));
  }
  Item* value = scalar_value(event);
  if (value == nullptr) return false;
  if (value->text().find('\0') != std::string_view::npos) {
    if (as_text_) return refuse("NUL in a string");
    value->flag = true;
  }
  if (scalar.anchor != nullptr) anchors_[std::string(view(scalar.anchor))] = value;
  if (!expects_key()) return attach(value);
  return as_text_ && value->is(Type::kNull) ? name_next(view(event)) : key(value);
}

// Null if it is refused.
Item* Builder::scalar_value(const yaml_event_t& event) {
  using Kind = YamlScalar::Kind;
  const std::string_view text = view(event);
  const bool tagged = event.data.scalar.tag != nullptr;
  const std::string_view type = tag_type(view(event.data.scalar.tag));
  if (type == "binary") return binary(text);
  const bool resolves = tagged
                            ? type == "null" || type == "bool" || type == "int" || type == "float"
                            : event.data.scalar.style == YAML_PLAIN_SCALAR_STYLE;
  if (!resolves) return new_text(arena_, text);
  const YamlScalar value = resolve_yaml(text);
  if (tagged && value.kind != Kind::kRefused && !has_type(value, type)) {
    refuse("the value does not have the type that its tag names");
    return nullptr;
  }
  if (as_text_ && value.kind != Kind::kNull) return new_text(arena_, text);
  switch (value.kind) {
    case Kind::kNull:
      return new_item(arena_, Type::kNull);
    case Kind::kInteger:
      return new_integer(arena_, value.whole);
    case Kind::kNumber:
      return new_double(arena_, value.number);
    case Kind::kString:
      return new_text(arena_, text);
    case Kind::kRefused:
      refuse(value.why);
      return nullptr;
    case Kind::kBoolean:
      break;
  }
  return new_item(arena_, value.boolean ? Type::kTrue : Type::kFalse);
}

Item* Builder::binary(std::string_view text) {
  std::string packed(text);
  std::erase_if(packed, [](char c) { return c == '\n' || c == '\r'; });
  const auto bytes = from_base64(packed);
  if (bytes) return new_text(arena_, repair_utf8(*bytes));
  refuse("a !!binary value is not base64");
  return nullptr;
}

bool Builder::alias(std::string_view name) {
  const auto found = anchors_.find(name);
  if (found == anchors_.end()) return refuse("an alias names no earlier anchor");
  const Item* target = found->second;
  if (std::ranges::find(levels_, target, &Level::container) != levels_.end()) {
    return refuse("an anchor's value contains itself");
  }
  if (!charge(target, trail_.depth())) return false;
  return expects_key() ? key(target) : attach(copy_item(arena_, target));
}

// Counts a copy of `item` at `depth` towards the bounds, before it is made.
bool Builder::charge(const Item* item, size_t depth) {
  alias_bytes_ += item->text().size() + item->key_size;
  if (alias_bytes_ > limits::kBodyBytesMax) return refuse("aliases expand to too much text");
  if (item->is_container() && depth == limits::kJsonDepthMax)
    return refuse("nested too deeply (the limit is 256 levels)");
  for (const Item* child = item->first(); child != nullptr; child = child->following()) {
    if (!count_node() || !charge(child, depth + 1)) return false;
  }
  return true;
}

// Keys that are not strings become the text of their value, as sigs.k8s.io/yaml has it: `on: 1` is
// {"true":1}.
bool Builder::key(const Item* value) {
  if (value->is_container()) return refuse("a key must be a scalar");
  if (value->is(Type::kNull)) return refuse("a key must not be null");
  if (value->is(Type::kString)) return name_next(value->text());
  return name_next(write(Inside::node(const_cast<Item*>(value), nullptr)));
}

bool Builder::name_next(std::string_view name) {
  if (++levels_.back().children > limits::kJsonKeysMax) {
    return refuse("too many keys in one object (the limit is 131072)");
  }
  if (name.find('\0') != std::string_view::npos) return refuse("NUL in a key");
  if (name.size() > Item::kKeyBytesMax) return refuse("a key is too long (the limit is 16 MiB)");
  levels_.back().name = arena_.copy(name);
  trail_.at(name.starts_with(kMergeMark) ? "<<" : levels_.back().name);
  return true;
}

// Takes over the key that waits for this value.
bool Builder::attach(Item* item) {
  if (!count_node()) return false;
  if (levels_.empty()) {
    if (item->is(Type::kNull)) return true;  // an empty document, as behind a closing `---`
    if (root_ != nullptr) return refuse("more than one document");
    root_ = item;
    root_line_ = events_.line();
    return true;
  }
  Level& level = levels_.back();
  if (level.container->is(Type::kObject)) {
    share_name(item, level.name);
    level.name = {};
  } else {
    trail_.at({});
  }
  link_last(level.container, item);
  return true;
}

bool Builder::start(Type type, std::string_view anchor) {
  if (expects_key()) return refuse("a key must be a scalar");
  if (trail_.depth() == limits::kJsonDepthMax)
    return refuse("nested too deeply (the limit is 256 levels)");
  Item* container = new_item(arena_, type);
  if (!attach(container)) return false;
  if (!anchor.empty()) anchors_[std::string(anchor)] = container;
  trail_.enter(container);
  levels_.push_back({container});
  return true;
}

bool Builder::end() {
  const Level& level = levels_.back();
  if (level.children > 1) note_duplicates(level.container, level.children, trail_, notes_);
  if (level.merges && !merge(level.container)) return false;
  levels_.pop_back();
  trail_.leave();
  return true;
}

// Replaces each `<<` by the members of its value. As in go-yaml v2, they override the keys above
// it, and the first mapping of a list overrides the later ones.
bool Builder::merge(Item* object) {
  for (Item *child = object->first(), *next = nullptr; child != nullptr; child = next) {
    next = child->following();
    if (!child->key().starts_with(kMergeMark)) continue;
    std::vector<const Item*> sources;
    if (!child->is(Type::kArray)) sources.push_back(child);
    for (const Item* item = child->first(); child->is(Type::kArray) && item != nullptr;
         item = item->following()) {
      sources.push_back(item);
    }
    for (; !sources.empty(); sources.pop_back()) {
      if (!merge_from(sources.back(), object, child)) return false;
    }
    unlink(object, child);
  }
  const size_t size = object->size;
  if (size > limits::kJsonKeysMax)
    return refuse("too many keys in one object (the limit is 131072)");
  drop_duplicates(
      object, size, [](void*, std::string_view) {}, nullptr);
  return true;
}

// The source leaves the tree, so its values are shared and not copied.
bool Builder::merge_from(const Item* source, Item* object, Item* before) {
  if (!source->is(Type::kObject)) return refuse("`<<` needs a mapping or a list of mappings");
  for (const Item* member = source->first(); member != nullptr; member = member->following()) {
    if (!count_node()) return false;
    Item* made = new_item(arena_, Type::kNull);
    take_value(made, member);
    share_name(made, member->key());
    link_before(object, before, made);
  }
  return true;
}

}  // namespace

Result<Node> Tree::parse_yaml(std::string_view text, ParseNotes* notes) {
  root_ = nullptr;
  arena_ = Arena();
  if (text.size() > limits::kJsonBytesMax) {
    return fail(Code::kBadRequest, "YAML document is too large");
  }
  YamlEvents events(text);
  root_ = TRY(Builder(arena_, events, notes).only_document());
  return root();
}

Result<Node> Tree::parse_yaml_as_text(std::string_view text, ParseNotes* notes) {
  root_ = nullptr;
  arena_ = Arena();
  YamlEvents events(text);
  Builder builder(arena_, events, notes);
  builder.keep_scalars_as_text();
  root_ = TRY(builder.only_document());
  return root();
}

YamlStream::YamlStream(std::string_view bytes) : events_(std::make_unique<YamlEvents>(bytes)) {}

YamlStream::~YamlStream() = default;

Result<bool> YamlStream::next(Tree& tree, ParseNotes* notes) {
  for (tree.clear(); !is_at_end_;) {
    Builder builder(tree.arena_, *events_, notes);
    Result<Item*> root = builder.read(YAML_DOCUMENT_END_EVENT);
    line_ = root ? builder.root_line() : events_->line();
    tree.root_ = TRY(std::move(root).with("invalid YAML"));
    is_at_end_ = builder.is_at_end();
    if (tree.root_ != nullptr) return true;
  }
  return false;
}

// libyaml has no events for comments. In UTF-16, an ASCII character is its byte and a zero.
std::map<size_t, std::string> YamlStream::comments(std::string_view prefix) const {
  const std::string_view bytes = events_->text();
  const size_t width = events_->encoding() == YAML_UTF8_ENCODING ? 1 : 2;
  const size_t low = events_->encoding() == YAML_UTF16BE_ENCODING ? 1 : 0;
  std::map<size_t, std::string> found;
  std::string line;
  size_t number = 1;
  for (size_t at = 0; at + width <= bytes.size(); at += width) {
    const char c = bytes[at + low];
    if (static_cast<unsigned char>(c) >= 0x80 || (width == 2 && bytes[at + 1 - low] != 0)) continue;
    if (c != '\n' && c != '\r') {
      line += c;
      continue;
    }
    if (line.starts_with(prefix))
      found[number] = trim(std::string_view(line).substr(prefix.size()));
    line.clear();
    if (c == '\n' && at >= width && bytes[at - width + low] == '\r') continue;
    ++number;
  }
  return found;
}

}  // namespace coracle::json
