// SPDX-License-Identifier: GPL-2.0-or-later
// A set of field paths, as metadata.managedFields holds them (FieldsV1): "f:spec" for a member,
// k:{"name":"web"} for an item of a list that has keys, v:"x" for one of a set. "." marks a path
// that is in the set although longer ones are too.
//
// Sets never change: what is made of two shares all steps that stay as they were. They live as long
// as the arena that they were made in.
#pragma once

#include <cstdint>
#include <span>
#include <string>
#include <string_view>

#include "base/arena.h"
#include "json/tree.h"
#include "json/writer.h"

namespace coracle::api {

struct FieldStep;

struct FieldSet {
  const FieldStep* first = nullptr;
  uint32_t count = 0;
  bool member = false;  // the path that leads here is in the set

  bool empty() const { return !member && count == 0; }
  std::span<const FieldStep> steps() const;  // each element once, in their order, none empty
  const FieldSet* find(std::string_view element) const;
  bool has(const FieldSet& other) const;  // all of it
  // Made of the very same steps: of a set and what was made of it that nothing changed.
  bool is(const FieldSet& other) const {
    return first == other.first && count == other.count && member == other.member;
  }
  friend bool operator==(const FieldSet& a, const FieldSet& b);
};

struct FieldStep {
  std::string_view element;
  FieldSet below;
};

inline std::span<const FieldStep> FieldSet::steps() const {
  return {first, count};
}

FieldSet unite(Arena& arena, const FieldSet& a, const FieldSet& b);
// Unlike unite() in a loop, this does not copy the growing result for each set.
FieldSet unite_all(Arena& arena, std::span<const FieldSet> sets);
FieldSet subtract(Arena& arena, const FieldSet& from, const FieldSet& what);

// What write_fields() would make of a set: its JSON values, and a lower bound for its text.
struct FieldSetSize {
  size_t values = 0;
  size_t bytes = 0;
};
void add_size(const FieldSet& set, FieldSetSize& size);

FieldSet read_fields(Arena& arena, json::Node fields);   // unknown elements are kept as they are
void write_fields(json::Node out, const FieldSet& set);  // into an empty object

// Takes the steps of a new set in any order.
class FieldSteps {
 public:
  FieldSteps(Arena& arena, size_t most);
  void add(std::string_view element, const FieldSet& below);  // nothing, if that is empty
  void add_member(std::string_view name, const FieldSet& below);
  FieldSet set(bool member = false);                       // once, at the end
  std::string_view repeated() const { return repeated_; }  // then: an element that came twice

 private:
  Arena& arena_;
  FieldStep* const steps_;
  uint32_t count_ = 0;
  bool sorted_ = true;
  std::string_view repeated_;
};

// ".spec.containers[name=\"web\"].image", as upstream prints paths in conflicts.
std::string path_step(std::string_view element);

}  // namespace coracle::api
