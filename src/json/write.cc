// SPDX-License-Identifier: GPL-2.0-or-later
// Text of a tree. Escapes and numbers look as Go's encoding/json writes them, so stored objects and
// golden files compare byte for byte with upstream.
#include <array>
#include <cfloat>
#include <charconv>
#include <cmath>
#include <cstdio>
#include <cstdlib>
#include <cstring>

#include "json/item.h"
#include "json/utf8.h"
#include "json/words.h"

namespace coracle::json {

namespace {

constexpr double kIntegerMax = 9007199254740992.0;  // 2^53
constexpr char kHex[] = "0123456789abcdef";

// Bytes that are written as they are.
constexpr auto kPlain = [] {
  std::array<bool, 256> plain{};
  for (size_t byte = 0x20; byte < 0x80; ++byte)
    plain[byte] =
        std::string_view("\"\\&<>").find(static_cast<char>(byte)) == std::string_view::npos;
  return plain;
}();

// JSON consists of short pieces. They are put together here, and the string grows once for many.
class Pieces {
 public:
  explicit Pieces(std::string& out) : out_(out) {}
  ~Pieces() { pass_on(); }
  Pieces(const Pieces&) = delete;
  Pieces& operator=(const Pieces&) = delete;

  void operator+=(char c) {
    if (used_ == sizeof held_) pass_on();
    held_[used_++] = c;
  }
  [[gnu::noinline]] void operator+=(std::string_view text) {
    if (text.size() > sizeof held_ - used_) pass_on();
    if (text.size() > sizeof held_) {
      out_ += text;
    } else {
      std::memcpy(held_ + used_, text.data(), text.size());
      used_ += text.size();
    }
  }
  // Room for so many bytes, if that is few: `filled` says up to where they were written.
  char* room(size_t bytes) {
    if (bytes > sizeof held_) return nullptr;
    if (bytes > sizeof held_ - used_) pass_on();
    return held_ + used_;
  }
  void filled(const char* end) { used_ = static_cast<size_t>(end - held_); }
  void indent(size_t spaces) {
    while (spaces-- > 0)
      *this += ' ';
  }

 private:
  [[gnu::noinline]] void pass_on() {
    out_.append(held_, used_);
    used_ = 0;
  }

  std::string& out_;
  size_t used_ = 0;
  char held_[1024];
};

void write_ascii_escape(Pieces& out, char c, bool keeps_nul) {
  switch (c) {
    case '"':
      out += "\\\"";
      return;
    case '\\':
      out += "\\\\";
      return;
    case '\b':
      out += "\\b";
      return;
    case '\f':
      out += "\\f";
      return;
    case '\n':
      out += "\\n";
      return;
    case '\r':
      out += "\\r";
      return;
    case '\t':
      out += "\\t";
      return;
    case '\0':
      out += keeps_nul ? "\\u0000" : "\\ufffd";
      return;
    default:
      break;
  }
  out += "\\u00";
  out += kHex[(c >> 4) & 0xF];
  out += kHex[c & 0xF];
}

// One character beyond ASCII, or one byte of what is none; returns the bytes consumed.
size_t write_wide(Pieces& out, std::string_view text) {
  const size_t length = utf8_length(text);
  if (length == 0) {
    out += "\\ufffd";
    return 1;
  }
  const std::string_view one = text.substr(0, length);
  if (one == "\u2028") {
    out += "\\u2028";  // legal JSON, but ends a line in JavaScript
  } else if (one == "\u2029") {
    out += "\\u2029";
  } else {
    out += one;
  }
  return length;
}

void write_integer(Pieces& out, double value) {
  char text[24];
  const auto done = std::to_chars(text, text + sizeof text, static_cast<int64_t>(value));
  out += std::string_view(text, done.ptr);
}

// Finds the fewest significant digits that read back as the same double.
void write_fraction(Pieces& out, double value) {
  char text[40];
  int digits = std::fabs(value) < DBL_MIN ? 1 : 15;  // subnormals have fewer than fifteen
  do {
    std::snprintf(text, sizeof text, "%.*e", digits - 1, value);
  } while (std::strtod(text, nullptr) != value && ++digits <= 17);
  const std::string_view shown(text);
  const size_t mark = shown.find('e');
  std::string mantissa(shown.substr(0, mark));
  while (mantissa.back() == '0')
    mantissa.pop_back();
  const int exponent = static_cast<int>(std::strtol(text + mark + 1, nullptr, 10));
  if (std::fabs(value) < kIntegerMax && exponent >= -6) {
    const auto significant =
        static_cast<int>(mantissa.size()) - (value < 0 ? 1 : 0) - 1;  // without sign and point
    std::snprintf(text, sizeof text, "%.*f", significant - 1 - exponent, value);
    out += text;
    return;
  }
  if (exponent > 0 && exponent < 21) {  // whole, and Go writes it without an exponent
    std::erase(mantissa, '.');
    mantissa.resize(static_cast<size_t>(exponent) + (value < 0 ? 2 : 1), '0');
    out += mantissa;
    return;
  }
  if (mantissa.back() == '.') mantissa.pop_back();
  out += mantissa;
  std::snprintf(text, sizeof text, "e%c%d", exponent < 0 ? '-' : '+', std::abs(exponent));
  out += text;
}

void put_number(Pieces& out, double value) {
  if (!std::isfinite(value)) {
    out += "null";  // cannot come from a document
  } else if (std::fabs(value) <= kIntegerMax && std::trunc(value) == value) {
    write_integer(out, value);
  } else {
    write_fraction(out, value);
  }
}

[[gnu::noinline]] void put_escaped(Pieces& out, std::string_view text, bool keeps_nul) {
  const char* at = text.data();
  const char* const end = at + text.size();
  // Many are short and have no escapes but those of quotes: copied while they are looked at.
  if (char* to = out.room(2 * text.size() + 2); to != nullptr) {
    *to++ = '"';
    for (; at != end; ++at) {
      const char byte = *at;
      if (!kPlain[static_cast<unsigned char>(byte)]) {
        if (byte != '"') break;
        *to++ = '\\';
      }
      *to++ = byte;
    }
    if (at == end) *to++ = '"';
    out.filled(to);
    if (at == end) return;
  } else {
    out += '"';
  }
  while (at != end) {
    const char* const run = at;
    while (end - at >= 8 && escaped_bytes(load_word(at)) == 0)
      at += 8;
    while (at != end && kPlain[static_cast<unsigned char>(*at)])
      at++;
    if (at != run) out += std::string_view(run, at);
    if (at == end) break;
    if (static_cast<unsigned char>(*at) < 0x80) {
      write_ascii_escape(out, *at++, keeps_nul);
    } else {
      at += write_wide(out, {at, end});
    }
  }
  out += '"';
}

// Copies the text, and says whether it can stand as it is. The last word overlaps the one before.
[[gnu::always_inline]] inline bool copy_if_plain(char* to, std::string_view text) {
  const char* const from = text.data();
  const size_t size = text.size();
  if (size >= 8) {
    for (size_t at = 0; at < size - 8; at += 8) {
      if (escaped_bytes(load_word(from + at)) != 0) return false;
      std::memcpy(to + at, from + at, 8);
    }
    std::memcpy(to + size - 8, from + size - 8, 8);
    return escaped_bytes(load_word(from + size - 8)) == 0;
  }
  if (size >= 4) {
    uint32_t first = 0;
    uint32_t last = 0;
    std::memcpy(&first, from, 4);
    std::memcpy(&last, from + size - 4, 4);
    std::memcpy(to, &first, 4);
    std::memcpy(to + size - 4, &last, 4);
    return escaped_bytes(uint64_t{first} << 32 | last) == 0;
  }
  for (const char byte : text) {
    if (!kPlain[static_cast<unsigned char>(byte)]) return false;
    *to++ = byte;
  }
  return true;
}

void put_string(Pieces& out, std::string_view text, bool keeps_nul = false) {
  char* const to = out.room(text.size() + 2);
  if (to == nullptr || !copy_if_plain(to + 1, text)) return put_escaped(out, text, keeps_nul);
  to[0] = to[text.size() + 1] = '"';
  out.filled(to + text.size() + 2);
}

void write_scalar(Pieces& out, const Item* item) {
  switch (item->type) {
    case Type::kTrue:
      out += "true";
      return;
    case Type::kFalse:
      out += "false";
      return;
    case Type::kNumber:
      if (item->is_long_integer()) {
        out += std::to_string(item->value.whole);
      } else {
        put_number(out, item->number());
      }
      return;
    case Type::kString:
      put_string(out, item->text(), item->holds_nul());
      return;
    default:
      out += "null";
      return;
  }
}

void write_item(Pieces& out, const Item* item) {
  if (!item->is_container()) return write_scalar(out, item);
  const bool object = item->is(Type::kObject);
  out += object ? '{' : '[';
  for (const Item* child = item->first(); child != nullptr; child = child->following()) {
    if (child != item->first()) out += ',';
    if (object) {
      put_string(out, child->key());
      out += ':';
    }
    if (child->is(Type::kString)) {
      put_string(out, child->text(), child->holds_nul());
    } else if (child->is(Type::kObject) && child->first() == nullptr) {  // most of managedFields
      out += '{';
      out += '}';
    } else {
      write_item(out, child);
    }
  }
  out += object ? '}' : ']';
}

void write_indented(Pieces& out, const Item* item, size_t indent) {
  if (!item->is_container() || item->first() == nullptr) return write_item(out, item);
  const bool object = item->is(Type::kObject);
  out += object ? '{' : '[';
  for (const Item* child = item->first(); child != nullptr; child = child->following()) {
    out += child == item->first() ? "\n" : ",\n";
    out.indent(indent + 2);
    if (object) {
      put_string(out, child->key());
      out += ": ";
    }
    write_indented(out, child, indent + 2);
  }
  out += '\n';
  out.indent(indent);
  out += object ? '}' : ']';
}

}  // namespace

void write_string(std::string& out, std::string_view text) {
  Pieces pieces(out);
  put_string(pieces, text);
}

void write_number(std::string& out, double value) {
  Pieces pieces(out);
  put_number(pieces, value);
}

void write_to(std::string& out, Node node) {
  const Item* item = Inside::item(node);
  if (item == nullptr) return;
  Pieces pieces(out);
  write_item(pieces, item);
}

std::string write(Node node) {
  std::string out;
  write_to(out, node);
  return out;
}

std::string write_pretty(Node node) {
  std::string out;
  if (const Item* item = Inside::item(node); item != nullptr) {
    Pieces pieces(out);
    write_indented(pieces, item, 0);
  }
  return out;
}

}  // namespace coracle::json
