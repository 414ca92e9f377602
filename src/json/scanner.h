// SPDX-License-Identifier: GPL-2.0-or-later
// Strict RFC 8259 text to items, in one pass. Only for src/json.
//
// The text is copied into the arena once and its strings are decoded there, in place: a string
// costs no allocation, and the copy's final NUL is the sentinel that ends every loop.
#pragma once

#include <string_view>

#include "base/limits.h"
#include "base/result.h"
#include "json/item.h"

namespace coracle::json {

// Where the reader is in the document, to name duplicate keys as upstream does:
// `spec.containers[0].name`.
class Trail {
 public:
  void enter(const Item* container) { steps_[depth_++] = {container, "", 0, 0}; }
  void leave() { depth_--; }
  size_t depth() const { return depth_; }
  void at(std::string_view name) {  // of the child that is read next; empty in an array
    steps_[depth_ - 1].name = name.data();
    steps_[depth_ - 1].name_size = name.size();
    steps_[depth_ - 1].index++;
  }
  [[gnu::cold]] std::string path_of(
      std::string_view name) const;  // of a member of the innermost container

 private:
  // Trivial, so that a parse does not begin by clearing all of them.
  struct Step {
    const Item* container;
    const char* name;
    size_t name_size;
    size_t index;  // of the child, from 1
  };
  Step steps_[limits::kJsonDepthMax];
  size_t depth_ = 0;
};

// Drops duplicates of a finished object and lists their paths.
[[gnu::cold]] void note_duplicates(Item* object,
                                   size_t children,
                                   const Trail& trail,
                                   ParseNotes* notes);

class Scanner {
 public:
  Scanner(Arena& arena, std::string_view text, ParseNotes* notes);
  Result<Item*> document();
  void read_as_stored() { is_stored_ = true; }  // stored.h

 private:
  Item* value();
  Item* object();
  Item* array();
  Item* literal(std::string_view word, Type type);
  Item* number();
  [[gnu::cold]] Item* long_integer(const char* begin);  // beyond 2^53
  Item* floating(const char* begin);
  Item* string_value();
  Item* member(Item* object);
  bool text(char*& begin, uint32_t& size);
  bool escaped_text(char* begin, uint32_t& size);
  bool escape(char*& to);
  bool code_unit(uint32_t& unit);
  bool enter(const Item* container);
  void skip_space();
  std::nullptr_t refuse(const char* why);
  std::nullptr_t refuse_unexpected(const char* expectation);
  [[gnu::cold]] Error error() const;

  Arena& arena_;
  std::string_view original_;
  ParseNotes* notes_;
  char* start_;
  char* at_;
  const char* end_;
  size_t nodes_ = 0;
  bool saw_nul_ = false;  // in the string that was read last
  bool is_stored_ = false;
  const char* why_ = nullptr;
  Trail trail_;
};

}  // namespace coracle::json
