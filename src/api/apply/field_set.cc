// SPDX-License-Identifier: GPL-2.0-or-later
#include "api/apply/field_set.h"

#include <algorithm>
#include <vector>

#include "base/bytes.h"
#include "base/limits.h"
#include "base/sort.h"
#include "json/append.h"

namespace coracle::api {
namespace {

constexpr std::string_view kSelf = ".";

bool is_before(const FieldStep& a, const FieldStep& b) {
  return a.element < b.element;
}

// Nearly all are a few: these are put into their places one by one.
void sort_steps(std::span<FieldStep> steps) {
  constexpr size_t kFew = 16;
  if (steps.size() > kFew) return sort(steps, is_before);
  for (size_t at = 1; at < steps.size(); ++at) {
    const FieldStep step = steps[at];
    size_t to = at;
    for (; to > 0 && is_before(step, steps[to - 1]); --to)
      steps[to] = steps[to - 1];
    steps[to] = step;
  }
}

// The first step that is not before `element`. It is nearly always one of the next two. Otherwise a
// binary search keeps the cost of many small sets against a large one low.
const FieldStep* seek(const FieldStep* at, const FieldStep* end, std::string_view element) {
  for (int tries = 0; tries < 2; ++tries, ++at) {
    if (at == end || at->element >= element) return at;
  }
  return std::lower_bound(at, end, FieldStep{element, {}}, is_before);
}

FieldSet read_set(Arena& arena, json::Node fields, size_t depth) {
  if (!fields.first()) return {.member = true};  // as most are
  bool member = false;
  FieldSteps steps(arena, fields.size());
  for (const json::Node child : fields) {
    if (child.key() == kSelf) {
      member = true;
    } else if (depth < limits::kJsonDepthMax) {
      steps.add(arena.copy(child.key()), read_set(arena, child, depth + 1));
    }
  }
  FieldSet set = steps.set(member);
  if (set.count == 0) set.member = true;
  return set;
}

}  // namespace

const FieldSet* FieldSet::find(std::string_view element) const {
  const std::span<const FieldStep> all = steps();
  const auto at = std::lower_bound(all.begin(), all.end(), FieldStep{element, {}}, is_before);
  return at == all.end() || at->element != element ? nullptr : &at->below;
}

bool operator==(const FieldSet& a, const FieldSet& b) {
  if (a.is(b)) return true;
  if (a.member != b.member || a.count != b.count) return false;
  for (uint32_t at = 0; at < a.count; ++at) {
    const FieldStep& step = a.first[at];
    if (step.element != b.first[at].element || !(step.below == b.first[at].below)) return false;
  }
  return true;
}

bool FieldSet::has(const FieldSet& other) const {
  if (is(other)) return true;
  if ((other.member && !member) || other.count > count) return false;
  const FieldStep* at = first;
  const FieldStep* const end = first + count;
  for (const FieldStep& step : other.steps()) {
    at = seek(at, end, step.element);
    if (at == end || at->element != step.element || !at->below.has(step.below)) return false;
  }
  return true;
}

FieldSet unite(Arena& arena, const FieldSet& a, const FieldSet& b) {
  if (a.has(b)) return a;
  if (b.has(a)) return b;
  FieldSteps steps(arena, size_t{a.count} + b.count);
  const FieldStep* x = a.first;
  const FieldStep* y = b.first;
  while (x != a.first + a.count || y != b.first + b.count) {
    const bool no_x = x == a.first + a.count;
    const bool no_y = y == b.first + b.count;
    const int order = no_x ? 1 : no_y ? -1 : x->element.compare(y->element);
    const FieldSet below = order < 0   ? x->below
                           : order > 0 ? y->below
                                       : unite(arena, x->below, y->below);
    steps.add(order > 0 ? y->element : x->element, below);
    if (order <= 0) ++x;
    if (order >= 0) ++y;
  }
  return steps.set(a.member || b.member);
}

FieldSet unite_all(Arena& arena, std::span<const FieldSet> sets) {
  if (sets.size() <= 1) return sets.empty() ? FieldSet() : sets.front();
  const size_t half = sets.size() / 2;
  return unite(arena, unite_all(arena, sets.first(half)), unite_all(arena, sets.subspan(half)));
}

FieldSet subtract(Arena& arena, const FieldSet& from, const FieldSet& what) {
  FieldSet left = from;
  if (what.member) left.member = false;
  FieldStep* steps = nullptr;  // a copy from the first difference on
  const FieldStep* other = what.first;
  const FieldStep* const end = what.first + what.count;
  for (uint32_t at = 0; at < from.count; ++at) {
    const FieldStep& step = from.first[at];
    other = seek(other, end, step.element);
    const bool shared = other != end && other->element == step.element;
    const FieldSet below = shared ? subtract(arena, step.below, other->below) : step.below;
    if (steps == nullptr) {
      if (below.is(step.below)) continue;
      steps = static_cast<FieldStep*>(arena.allocate(from.count * sizeof(FieldStep)));
      std::copy_n(from.first, at, steps);
      left.first = steps;
      left.count = at;
    }
    if (!below.empty()) steps[left.count++] = {step.element, below};
  }
  return left;
}

void add_size(const FieldSet& set, FieldSetSize& size) {
  size.values += set.count + (set.member && set.count > 0 ? 1 : 0);
  for (const FieldStep& step : set.steps()) {
    size.bytes += step.element.size() + std::string_view(R"("":{})").size();
    add_size(step.below, size);
  }
}

FieldSet read_fields(Arena& arena, json::Node fields) {
  FieldSet set = read_set(arena, fields, 0);
  if (set.count == 0) set.member = false;  // {} is the empty set
  return set;
}

void write_fields(json::Node out, const FieldSet& set) {
  if (set.member && set.count > 0) json::append_object_member(out, kSelf);
  for (const FieldStep& step : set.steps())
    write_fields(json::append_object_member(out, step.element), step.below);
}

FieldSteps::FieldSteps(Arena& arena, size_t most)
    : arena_(arena),
      steps_(static_cast<FieldStep*>(arena.allocate(most * sizeof(FieldStep)))) {}

void FieldSteps::add(std::string_view element, const FieldSet& below) {
  if (below.empty()) return;
  if (count_ > 0 && element <= steps_[count_ - 1].element) sorted_ = false;
  steps_[count_++] = {element, below};
}

void FieldSteps::add_member(std::string_view name, const FieldSet& below) {
  if (below.empty()) return;
  char* const text = static_cast<char*>(arena_.allocate(name.size() + 2));
  text[0] = 'f';
  text[1] = ':';
  std::copy(name.begin(), name.end(), text + 2);
  add({text, name.size() + 2}, below);
}

FieldSet FieldSteps::set(bool member) {
  if (!sorted_) {
    sort_steps(std::span(steps_, count_));
    uint32_t kept = 0;
    for (uint32_t at = 0; at < count_;) {
      FieldStep step = steps_[at++];
      if (at < count_ && steps_[at].element == step.element) {
        std::vector<FieldSet> repeats = {step.below};
        while (at < count_ && steps_[at].element == step.element)
          repeats.push_back(steps_[at++].below);
        repeated_ = step.element;
        step.below = unite_all(arena_, repeats);
      }
      steps_[kept++] = step;
    }
    count_ = kept;
  }
  return {count_ == 0 ? nullptr : steps_, count_, member};
}

std::string path_step(std::string_view element) {
  if (element.starts_with("f:")) return join({".", element.substr(2)});
  if (element.starts_with("v:")) return join({"[=", element.substr(2), "]"});
  if (element.starts_with("i:")) return join({"[", element.substr(2), "]"});
  json::Tree tree;
  const Result<json::Node> keys = tree.parse(element.substr(element.starts_with("k:") ? 2 : 0));
  std::string text;
  if (keys) {
    for (const json::Node key : *keys)
      text += join({text.empty() ? "" : ",", key.key(), "=", json::write(key)});
  }
  return join({"[", text, "]"});
}

}  // namespace coracle::api
