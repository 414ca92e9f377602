// SPDX-License-Identifier: GPL-2.0-or-later
// Reads JSON from a stream, value by value. The list of a directory or an index can be larger than
// the device's memory, so json::Tree cannot hold it. Errors of the syntax are kCorrupt.
#pragma once

#include <string>

#include "archive/source.h"
#include "backup/repository/id.h"

namespace coracle::backup {

class JsonReader {
 public:
  explicit JsonReader(node::ByteSource& source) : source_(source) {}

  // `member` gets each key, must read or skip the value, and returns a Result<>.
  template <class Member>
  Result<> read_object(Member member) {
    std::string key;
    for (bool more = TRY(enter('{')); more; more = TRY(has_next('}'))) {
      key = TRY(read_key());
      TRY(member(std::string_view(key)));
    }
    return {};
  }
  template <class Element>
  Result<> read_array(Element element) {
    for (bool more = TRY(enter('[')); more; more = TRY(has_next(']')))
      TRY(element());
    return {};
  }

  // The steps of those two. enter() is false for an empty object or array, and for null.
  Result<bool> enter(char bracket);
  Result<bool> has_next(char closing_bracket);
  Result<std::string_view> read_key();

  Result<std::string_view> read_string();  // valid until the next call; null is empty
  Result<uint64_t> read_number();          // a whole number that is not negative
  Result<bool> read_boolean();
  Result<Id> read_id();
  Result<std::string> read_base64();
  Result<> skip_value();
  Result<> read_end();  // Only white space may follow.

 private:
  Result<bool> fill();  // false at the end of the stream
  Result<char> peek_token();
  Result<char> take();
  Result<> expect(char wanted);
  Result<> read_escape();
  Result<uint32_t> read_code_unit();
  Result<std::string_view> read_word();

  node::ByteSource& source_;
  char buffer_[4096];
  std::string_view rest_;
  std::string text_;
  int depth_ = 0;  // of skipped values
};

}  // namespace coracle::backup
