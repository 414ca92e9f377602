// SPDX-License-Identifier: GPL-2.0-or-later
#include "backup/repository/json_reader.h"

#include "json/utf8.h"

namespace coracle::backup {
namespace {

constexpr size_t kStringBytesMax = 2 * 1024 * 1024;
constexpr int kSkippedDepthMax = 16;

Error invalid_json() {
  return fail(Code::kCorrupt, "it is not valid JSON");
}

bool is_json_space(char c) {
  return c == ' ' || c == '\n' || c == '\r' || c == '\t';
}

}  // namespace

Result<bool> JsonReader::fill() {
  if (!rest_.empty()) return true;
  const size_t got = TRY(source_.read(buffer_, sizeof buffer_));
  rest_ = {buffer_, got};
  return !rest_.empty();
}

// It is '\0' at the end of the stream.
Result<char> JsonReader::peek_token() {
  while (!rest_.empty() || TRY(fill())) {
    if (!is_json_space(rest_.front())) return rest_.front();
    rest_.remove_prefix(1);
  }
  return '\0';
}

Result<char> JsonReader::take() {
  if (!TRY(fill())) return invalid_json();
  const char c = rest_.front();
  rest_.remove_prefix(1);
  return c;
}

Result<> JsonReader::expect(char wanted) {
  if (TRY(peek_token()) != wanted) return invalid_json();
  rest_.remove_prefix(1);
  return {};
}

Result<bool> JsonReader::enter(char bracket) {
  if (TRY(peek_token()) != bracket) {
    if (TRY(read_word()) != "null") return invalid_json();
    return false;
  }
  rest_.remove_prefix(1);
  if (TRY(peek_token()) != (bracket == '{' ? '}' : ']')) return true;
  rest_.remove_prefix(1);
  return false;
}

Result<bool> JsonReader::has_next(char closing_bracket) {
  const bool is_closed = TRY(peek_token()) == closing_bracket;
  TRY(expect(is_closed ? closing_bracket : ','));
  return !is_closed;
}

Result<std::string_view> JsonReader::read_key() {
  const std::string_view key = TRY(read_string());
  TRY(expect(':'));
  return key;
}

// A number, true, false or null.
Result<std::string_view> JsonReader::read_word() {
  constexpr size_t kWordBytesMax = 64;
  text_.clear();
  TRY(peek_token());
  while ((!rest_.empty() || TRY(fill())) && text_.size() < kWordBytesMax) {
    const char c = rest_.front();
    if (c == ',' || c == '}' || c == ']' || is_json_space(c)) break;
    text_ += c;
    rest_.remove_prefix(1);
  }
  if (text_.empty()) return invalid_json();
  return std::string_view(text_);
}

Result<uint32_t> JsonReader::read_code_unit() {
  char digits[4];
  for (char& digit : digits)
    digit = TRY(take());
  const std::optional<std::string> bytes = from_hex(lower_case({digits, sizeof digits}));
  if (!bytes) return invalid_json();
  return uint32_t{static_cast<uint8_t>((*bytes)[0])} << 8 | static_cast<uint8_t>((*bytes)[1]);
}

Result<> JsonReader::read_escape() {
  constexpr std::string_view kLetters = "\"\\/bfnrt";
  constexpr std::string_view kMeanings = "\"\\/\b\f\n\r\t";
  const char letter = TRY(take());
  if (const size_t at = kLetters.find(letter); at != std::string_view::npos) {
    text_ += kMeanings[at];
    return {};
  }
  if (letter != 'u') return invalid_json();
  uint32_t code = TRY(read_code_unit());
  if (code >> 10 == 0xd800 >> 10) {
    if (TRY(take()) != '\\' || TRY(take()) != 'u') return invalid_json();
    code = 0x10000 + ((code & 0x3ff) << 10 | (TRY(read_code_unit()) & 0x3ff));
  }
  char bytes[4];
  text_.append(bytes, json::utf8_put(bytes, code));
  return {};
}

Result<std::string_view> JsonReader::read_string() {
  if (TRY(peek_token()) != '"') {
    if (TRY(read_word()) != "null") return invalid_json();
    return std::string_view();
  }
  rest_.remove_prefix(1);
  text_.clear();
  while ((!rest_.empty() || TRY(fill())) && text_.size() < kStringBytesMax) {
    std::string_view plain = rest_.substr(0, rest_.find('"'));
    plain = plain.substr(0, plain.find('\\'));
    text_ += plain;
    rest_.remove_prefix(plain.size());
    if (rest_.empty()) continue;
    if (TRY(take()) == '"') return std::string_view(text_);
    TRY(read_escape());
  }
  return invalid_json();
}

Result<uint64_t> JsonReader::read_number() {
  const std::optional<uint64_t> number = parse_unsigned(TRY(read_word()));
  if (!number) return invalid_json();
  return *number;
}

Result<bool> JsonReader::read_boolean() {
  return TRY(read_word()) == "true";
}

Result<Id> JsonReader::read_id() {
  const std::string_view text = TRY(read_string());
  const std::optional<Id> id = text.empty() ? Id() : Id::parse(text);
  if (!id) return invalid_json();
  return *id;
}

Result<std::string> JsonReader::read_base64() {
  std::optional<std::string> bytes = from_base64(TRY(read_string()));
  if (!bytes) return invalid_json();
  return std::move(*bytes);
}

Result<> JsonReader::skip_value() {
  const char first = TRY(peek_token());
  if (first != '{' && first != '[') {
    TRY(first == '"' ? read_string() : read_word());
    return {};
  }
  if (++depth_ > kSkippedDepthMax) return invalid_json();
  TRY(first == '{' ? read_object([this](std::string_view) { return skip_value(); })
                   : read_array([this] { return skip_value(); }));
  --depth_;
  return {};
}

Result<> JsonReader::read_end() {
  if (TRY(peek_token()) != '\0' || !rest_.empty()) return invalid_json();
  return {};
}

}  // namespace coracle::backup
