// SPDX-License-Identifier: GPL-2.0-or-later
#include "json/scanner.h"

#include <algorithm>
#include <bit>
#include <charconv>
#include <cmath>
#include <cstdlib>
#include <cstring>
#include <utility>

#include "base/bytes.h"
#include "json/lookup.h"
#include "json/utf8.h"
#include "json/words.h"

namespace coracle::json {

namespace {

static_assert(limits::kJsonDepthMax == 256 && limits::kJsonNodesMax == 262'144 &&
                  limits::kJsonKeysMax == 131'072,
              "the messages of this module name the limits");

static_assert(limits::kJsonBytesMax - 1 <= Item::kKeyBytesMax);

constexpr size_t kNotesMax = 100;        // as upstream's strict decoder
constexpr size_t kEchoMax = 20;          // bytes of the input an error may repeat
constexpr size_t kNumberBytesMax = 400;  // strtod is handed nothing longer
constexpr size_t kSafeDigits = 16;       // 2^53 has sixteen
constexpr uint64_t kIntegerMax = uint64_t{1} << 53;

bool is_digit(char c) {
  return c >= '0' && c <= '9';
}
// The first byte that a string does not hold as it is. Reads up to seven bytes behind it.
[[gnu::always_inline]] inline char* skip_plain(char* at) {
  for (;; at += 8) {
    if (const uint64_t found = special_bytes(load_word(at)))
      return at + std::countr_zero(found) / 8;
  }
}
// Keys with different marks differ. Objects are small: most have a mark for each key, and nobody
// needs to compare them pair by pair.
uint64_t mark_of(const Item* child) {
  if (child->key_size == 0) return 1;
  const auto byte = [child](size_t at) { return static_cast<unsigned char>(child->name[at]); };
  return uint64_t{1} << ((byte(0) + 7u * byte(child->key_size - 1) + 3u * child->key_size) % 64);
}

}  // namespace

std::string Trail::path_of(std::string_view name) const {
  std::string path;
  for (size_t i = 0; i + 1 < depth_; i++) {
    const Step& step = steps_[i];
    if (step.container->is(Type::kArray)) {
      path += join({"[", std::to_string(step.index - 1), "]"});
    } else {
      path += join({path.empty() ? "" : ".", {step.name, step.name_size}});
    }
  }
  return join({path, path.empty() ? "" : ".", name});
}

void note_duplicates(Item* object, size_t children, const Trail& trail, ParseNotes* notes) {
  struct Context {
    const Trail& trail;
    ParseNotes* notes;
  } context{trail, notes};
  const auto found = [](void* opaque, std::string_view name) {
    auto* at = static_cast<Context*>(opaque);
    if (at->notes == nullptr || at->notes->duplicates.size() >= kNotesMax) return;
    std::string path = at->trail.path_of(name);
    auto& list = at->notes->duplicates;
    if (std::ranges::find(list, path) == list.end()) list.push_back(std::move(path));
  };
  drop_duplicates(object, children, found, &context);
}

Scanner::Scanner(Arena& arena, std::string_view text, ParseNotes* notes)
    : arena_(arena),
      original_(text),
      notes_(notes) {
  if (text.size() > limits::kJsonBytesMax) text = {};
  start_ = at_ = static_cast<char*>(arena.allocate(text.size() + 8));
  if (!text.empty()) std::memcpy(start_, text.data(), text.size());
  std::memset(start_ + text.size(), 0, 8);
  end_ = start_ + text.size();
}

Result<Item*> Scanner::document() {
  if (original_.size() > limits::kJsonBytesMax) {
    return fail(Code::kBadRequest, "JSON document is too large");
  }
  skip_space();
  Item* root = value();
  if (root == nullptr) return error();
  skip_space();
  if (at_ != end_) {
    refuse("trailing bytes after the document");
    return error();
  }
  return root;
}

Item* Scanner::value() {
  if (++nodes_ > limits::kJsonNodesMax)
    return refuse("too many values in one document (the limit is 262144)");
  switch (*at_) {
    case '{':
      return object();
    case '[':
      return array();
    case '"':
      return string_value();
    case 't':
      return literal("true", Type::kTrue);
    case 'f':
      return literal("false", Type::kFalse);
    case 'n':
      return literal("null", Type::kNull);
    default:
      return number();
  }
}

bool Scanner::enter(const Item* container) {
  if (trail_.depth() == limits::kJsonDepthMax) {
    refuse("nested too deeply (the limit is 256 levels)");
    return false;
  }
  trail_.enter(container);
  at_++;
  skip_space();
  return true;
}

Item* Scanner::object() {
  Item* object = new_item(arena_, Type::kObject);
  if (!enter(object)) return nullptr;
  size_t children = 0;
  uint64_t marks = 0;
  bool alike = false;
  if (*at_ != '}') {
    for (;; at_++, skip_space()) {
      if (++children > limits::kJsonKeysMax && !is_stored_)
        return refuse("too many keys in one object (the limit is 131072)");
      const Item* child = member(object);
      if (child == nullptr) return nullptr;
      const uint64_t mark = mark_of(child);
      alike = alike || (marks & mark) != 0;
      marks |= mark;
      skip_space();
      if (*at_ == '}') break;
      if (*at_ != ',') return refuse_unexpected("expected ',' or '}'");
    }
  }
  at_++;
  if (alike && !is_stored_) note_duplicates(object, children, trail_, notes_);
  trail_.leave();
  return object;
}

Item* Scanner::member(Item* object) {
  if (*at_ != '"') return refuse_unexpected("expected a key in double quotes");
  char* name = nullptr;
  uint32_t size = 0;
  if (!text(name, size)) return nullptr;
  if (saw_nul_) return refuse("NUL in a key");
  skip_space();
  if (*at_ != ':') return refuse_unexpected("expected ':'");
  at_++;
  skip_space();
  trail_.at({name, size});
  Item* child = value();
  if (child == nullptr) return nullptr;
  share_name(child, {name, size});
  link_last(object, child);
  return child;
}

Item* Scanner::array() {
  Item* array = new_item(arena_, Type::kArray);
  if (!enter(array)) return nullptr;
  if (*at_ != ']') {
    for (;; at_++, skip_space()) {
      trail_.at({});
      Item* child = value();
      if (child == nullptr) return nullptr;
      link_last(array, child);
      skip_space();
      if (*at_ == ']') break;
      if (*at_ != ',') return refuse_unexpected("expected ',' or ']'");
    }
  }
  at_++;
  trail_.leave();
  return array;
}

Item* Scanner::literal(std::string_view word, Type type) {
  const auto left = static_cast<size_t>(end_ - at_);
  if (left < word.size() || std::memcmp(at_, word.data(), word.size()) != 0) {
    return refuse_unexpected("expected a value");
  }
  at_ += word.size();
  return new_item(arena_, type);
}

Item* Scanner::number() {
  const char* begin = at_;
  const bool negative = *at_ == '-';
  if (negative) at_++;
  if (!is_digit(*at_)) return refuse_unexpected(negative ? "expected a digit" : "expected a value");
  const char* digits = at_;
  uint64_t whole = 0;
  while (is_digit(*at_)) {
    if (at_ - digits < 17) whole = whole * 10 + static_cast<uint64_t>(*at_ - '0');
    at_++;
  }
  const auto count = static_cast<size_t>(at_ - digits);
  if (*digits == '0' && count > 1) return refuse("number with a leading zero");
  const bool integer = *at_ != '.' && *at_ != 'e' && *at_ != 'E';
  if (integer) {
    if (count > kSafeDigits || whole > kIntegerMax) return long_integer(begin);
    const auto exact = static_cast<double>(whole);
    return new_number(arena_, negative && whole != 0 ? -exact : exact);
  }
  if (*at_ == '.') {
    if (!is_digit(*++at_)) return refuse_unexpected("expected a digit after '.'");
    while (is_digit(*at_))
      at_++;
  }
  if (*at_ == 'e' || *at_ == 'E') {
    at_++;
    if (*at_ == '+' || *at_ == '-') at_++;
    if (!is_digit(*at_)) return refuse_unexpected("expected a digit in the exponent");
    while (is_digit(*at_))
      at_++;
  }
  return floating(begin);
}

Item* Scanner::floating(const char* begin) {
  if (static_cast<size_t>(at_ - begin) > kNumberBytesMax) return refuse("number too long");
  // The process never calls setlocale, so strtod reads '.'.
  const double value = std::strtod(begin, nullptr);
  if (!std::isfinite(value)) return refuse("number out of range");
  return new_double(arena_, value);
}

Item* Scanner::long_integer(const char* begin) {
  int64_t value = 0;
  if (std::from_chars(begin, at_, value).ec != std::errc()) return floating(begin);
  return new_integer(arena_, value);
}

Item* Scanner::string_value() {
  Item* item = new_item(arena_, Type::kString);
  char* characters = nullptr;
  if (!text(characters, item->size)) return nullptr;
  item->value.characters = characters;
  if (std::exchange(saw_nul_, false)) item->flag = true;
  return item;
}

// At the opening quote; afterwards behind the closing one, which has become the string's NUL.
inline bool Scanner::text(char*& begin, uint32_t& size) {
  char* const first = at_ + 1;
  char* const end = skip_plain(first);
  begin = first;
  at_ = end;
  if (*end != '"') return escaped_text(first, size);
  size = static_cast<uint32_t>(end - first);
  at_ = end + 1;
  *end = '\0';
  return true;
}

// The rest of a string that is plain from `begin` up to here.
[[gnu::noinline]] bool Scanner::escaped_text(char* begin, uint32_t& size) {
  char* to = at_;
  for (;;) {
    const char* run = at_;
    at_ = skip_plain(at_);
    const auto plain = static_cast<size_t>(at_ - run);
    if (to != run) std::memmove(to, run, plain);
    to += plain;
    if (*at_ == '"') break;
    if (*at_ == '\\') {
      if (!escape(to)) return false;
      continue;
    }
    if (at_ == end_) return refuse("unterminated string") != nullptr;
    if (static_cast<unsigned char>(*at_) < 0x20) {
      return refuse("control character in a string") != nullptr;
    }
    const size_t length = utf8_length({at_, static_cast<size_t>(end_ - at_)});
    if (length == 0) return refuse("string is not valid UTF-8") != nullptr;
    if (to != at_) std::memmove(to, at_, length);
    to += length;
    at_ += length;
  }
  at_++;
  *to = '\0';
  size = static_cast<uint32_t>(to - begin);
  return true;
}

// At the backslash. What an escape decodes to is never longer than the escape.
bool Scanner::escape(char*& to) {
  at_++;
  constexpr std::string_view kFrom = "\"\\/bfnrt";
  constexpr std::string_view kTo = "\"\\/\b\f\n\r\t";
  const size_t simple = *at_ == '\0' ? std::string_view::npos : kFrom.find(*at_);
  if (simple != std::string_view::npos) {
    at_++;
    *to++ = kTo[simple];
    return true;
  }
  uint32_t code = 0;
  if (*at_ != 'u') return refuse("unknown escape in a string") != nullptr;
  if (!code_unit(code)) return false;
  if (code == 0) saw_nul_ = true;
  if (code >= 0xD800 && code <= 0xDFFF) {
    char* const behind = at_;
    uint32_t low = 0;
    if (code < 0xDC00 && *at_ == '\\' && at_[1] == 'u') {
      at_++;
      if (!code_unit(low)) return false;
    }
    const bool paired = low >= 0xDC00 && low <= 0xDFFF;
    if (!paired) at_ = behind;
    code = paired ? 0x10000 + ((code - 0xD800) << 10) + (low - 0xDC00) : 0xFFFD;
  }
  to += utf8_put(to, code);
  return true;
}

// At the 'u' of \uXXXX.
bool Scanner::code_unit(uint32_t& unit) {
  at_++;
  unit = 0;
  for (int i = 0; i < 4; i++, at_++) {
    const char c = *at_;
    const char lower = static_cast<char>(c | 0x20);
    if (is_digit(c)) {
      unit = unit * 16 + static_cast<uint32_t>(c - '0');
    } else if (lower >= 'a' && lower <= 'f') {
      unit = unit * 16 + static_cast<uint32_t>(lower - 'a' + 10);
    } else {
      return refuse_unexpected("expected four hexadecimal digits") != nullptr;
    }
  }
  return true;
}

inline void Scanner::skip_space() {
  if (*at_ > ' ') return;  // as nearly always
  while (*at_ == ' ' || *at_ == '\n' || *at_ == '\r' || *at_ == '\t')
    at_++;
}

std::nullptr_t Scanner::refuse(const char* why) {
  if (why_ == nullptr) why_ = why;
  return nullptr;
}

std::nullptr_t Scanner::refuse_unexpected(const char* expectation) {
  return refuse(at_ == end_ ? "unexpected end of document" : expectation);
}

Error Scanner::error() const {
  const auto offset = static_cast<size_t>(at_ - start_);
  const auto lines =
      std::count(original_.begin(), original_.begin() + static_cast<std::ptrdiff_t>(offset), '\n');
  std::string near;
  for (const char c : original_.substr(offset, kEchoMax)) {
    if (c < 0x20 || c > 0x7E) break;
    near += c;
  }
  std::string message = join({"invalid JSON at line ", std::to_string(lines + 1), ", offset ",
                              std::to_string(offset), ": ", why_});
  if (!near.empty()) message += join({" near `", near, "`"});
  return fail(Code::kBadRequest, std::move(message));
}

}  // namespace coracle::json
