// SPDX-License-Identifier: GPL-2.0-or-later
#include "controllers/read_ahead.h"

#include <algorithm>

#include "base/limits.h"
#include "controllers/census.h"
#include "controllers/controller.h"
#include "controllers/skim.h"

namespace coracle::controllers {
namespace {

// What was read for another selector is of no use. Those that match all and none have no text.
std::string id_of(const api::LabelSelector& selector) {
  return selector.empty() ? "*" : selector.text();
}

}  // namespace

void ReadAhead::add(std::string_view id,
                    std::string_view ns,
                    const std::vector<std::string_view>& names,
                    Omission omission) {
  groups_.push_back({std::string(id),
                     std::string(ns),
                     {names.rbegin(), names.rend()},
                     std::move(omission),
                     {},
                     {}});
  unread_ += names.size();
}

void ReadAhead::add_controlled(const Census& census, const api::Object& owner, Omission omission) {
  add(owner.uid(), owner.ns(), census.names_controlled_by(owner), std::move(omission));
}

void ReadAhead::accumulate(std::string_view id,
                           std::string_view ns,
                           const std::vector<std::string_view>& names,
                           std::unique_ptr<PodAccumulator> accumulator) {
  add(id, ns, names);
  groups_.back().accumulator = std::move(accumulator);
}

void ReadAhead::read_slice(const api::State& state, PlanMemory& memory) {
  constexpr size_t kBytesPerSlice = 4 * limits::kSliceBytes;
  size_t pods = 0;
  size_t bytes = 0;
  for (Group& group : groups_) {
    const Omission& omission = group.omission;
    while (!group.unread.empty() && pods < kPodsPerSlice && bytes < kBytesPerSlice) {
      const api::ObjectRef pod = state.get(api::kPod, group.ns, group.unread.back());
      group.unread.pop_back();
      ++pods;
      if (!pod) continue;
      bytes += pod->bytes();
      if (group.accumulator) {
        group.accumulator->add(*pod);
        continue;
      }
      const bool is_omitted = omission.applies != nullptr && omission.applies(*pod) &&
                              matches_labels(omission.selector, *pod);
      if (!is_omitted) memory.hold(summarize(*pod), group.pods);
    }
  }
  unread_ -= pods;
}

std::optional<std::vector<Parsed>> ReadAhead::take(std::string_view id) {
  const auto group = std::ranges::find(groups_, id, &Group::id);
  if (group == groups_.end()) return std::nullopt;
  group->id.clear();
  return std::move(group->pods);
}

std::unique_ptr<PodAccumulator> ReadAhead::take_accumulator(std::string_view id) {
  const auto group = std::ranges::find(groups_, id, &Group::id);
  return group == groups_.end() ? nullptr : std::move(group->accumulator);
}

void read_controlled_pods(const Now& now, const api::Key& key, ReadAhead& pods) {
  if (const api::ObjectRef owner = now.state.get(*key.kind, key.ns, key.name))
    pods.add_controlled(now.census, *owner);
}

void read_selected_pods(const Now& now,
                        std::string_view ns,
                        const api::LabelSelector& selector,
                        ReadAhead& pods,
                        ReadAhead::Omission omission) {
  pods.add(id_of(selector), ns, now.census.names_with(ns, selector), std::move(omission));
}

std::vector<Parsed> take_selected_pods(const Now& now,
                                       std::string_view ns,
                                       const api::LabelSelector& selector) {
  std::optional<std::vector<Parsed>> read = take_read_ahead(now, id_of(selector));
  return read ? std::move(*read) : selected_pods(now, ns, selector);
}

bool wake_many_pods(const Census& census, const api::Object& owner, Keys& keys) {
  const std::vector<std::string_view> names = census.names_controlled_by(owner);
  if (names.size() <= ReadAhead::kPodsPerSlice) return false;
  for (const std::string_view name : names)
    keys.insert({&api::kPod, std::string(owner.ns()), std::string(name)});
  return true;
}

std::optional<std::vector<Parsed>> take_read_ahead(const Now& now, std::string_view id) {
  return now.read_ahead == nullptr ? std::nullopt : now.read_ahead->take(id);
}

}  // namespace coracle::controllers
