// SPDX-License-Identifier: GPL-2.0-or-later
#include "controllers/read_ahead.h"

#include <algorithm>

#include "api/relations.h"
#include "base/limits.h"
#include "base/sort.h"
#include "controllers/controller.h"
#include "controllers/skim.h"

namespace coracle::controllers {
namespace {

// What was read for another selector is of no use. Those that match all and none have no text.
std::string id_of(const api::LabelSelector& selector) {
  return selector.empty() ? "*" : selector.text();
}

}  // namespace

void ReadAhead::add(const api::State& state, Group group) {
  for (const api::Related source : group.sources)
    first_pods_ += api::count_related(state, source, kPodsPerSlice + 1);
  groups_.push_back(std::move(group));
}

void ReadAhead::add_selected(const api::State& state,
                             std::string_view id,
                             std::string_view ns,
                             const api::LabelSelector& selector,
                             Omission omission) {
  add(state, {std::string(id),
              api::by_labels(state, api::Relation::kLabelledPod, api::kPod, ns, selector),
              {&api::kPod, std::string(ns), {}},
              selector,
              std::move(omission),
              {}});
}

void ReadAhead::add_controlled(const api::State& state,
                               const api::Object& owner,
                               Omission omission) {
  add(state, {std::string(owner.uid()),
              {api::related(api::Relation::kOwner, {owner.uid()})},
              {&api::kPod, std::string(owner.ns()), {}},
              {},
              std::move(omission),
              {}});
}

bool ReadAhead::is_done() const {
  return std::ranges::all_of(groups_, [](const Group& group) { return group.sources.empty(); });
}

void ReadAhead::read_slice(const api::State& state, PlanMemory& memory) {
  constexpr size_t kBytesPerSlice = 4 * limits::kSliceBytes;
  const size_t end = pods_read_ + kPodsPerSlice;
  size_t bytes = 0;
  const auto has_room = [&] { return pods_read_ < end && bytes < kBytesPerSlice; };
  for (Group& group : groups_) {
    const auto read = [&](const api::Key& key) {
      if (key.kind != &api::kPod || key.ns != group.after.ns) return false;
      group.after.name = key.name;
      ++pods_read_;
      const api::ObjectRef pod = state.get(api::kPod, key.ns, key.name);
      if (!pod) return has_room();
      bytes += pod->bytes();
      const Omission& omission = group.omission;
      const bool is_omitted = omission.applies != nullptr && omission.applies(*pod) &&
                              matches_labels(omission.selector, *pod);
      if (!is_omitted && (group.selector.empty() || matches_labels(group.selector, *pod)))
        memory.hold(summarize(*pod), group.pods);
      return has_room();
    };
    for (; !group.sources.empty(); group.sources.pop_back()) {
      const api::Key after = group.after;
      api::for_each_related_key(state, group.sources.back(), &after, read);
      if (!has_room()) return;
      group.after.name.clear();
    }
  }
}

std::optional<std::vector<Parsed>> ReadAhead::take(std::string_view id) {
  const auto group = std::ranges::find(groups_, id, &Group::id);
  if (group == groups_.end()) return std::nullopt;
  group->id.clear();
  std::vector<Parsed> pods = std::move(group->pods);
  const auto name = [](const Parsed& pod) { return pod.ref->name(); };
  if (!std::ranges::is_sorted(pods, {}, name))
    sort(pods, [](const Parsed& a, const Parsed& b) { return a.ref->name() < b.ref->name(); });
  const auto is_same = [&](const Parsed& a, const Parsed& b) { return name(a) == name(b); };
  pods.erase(std::unique(pods.begin(), pods.end(), is_same), pods.end());
  return pods;
}

void read_controlled_pods(const Now& now, const api::Key& key, ReadAhead& pods) {
  if (const api::ObjectRef owner = now.state.get(*key.kind, key.ns, key.name))
    pods.add_controlled(now.state, *owner);
}

void read_selected_pods(const Now& now,
                        std::string_view ns,
                        const api::LabelSelector& selector,
                        ReadAhead& pods,
                        ReadAhead::Omission omission) {
  pods.add_selected(now.state, id_of(selector), ns, selector, std::move(omission));
}

std::vector<Parsed> take_selected_pods(const Now& now,
                                       std::string_view ns,
                                       const api::LabelSelector& selector) {
  const std::string id = id_of(selector);
  if (std::optional<std::vector<Parsed>> read = take_read_ahead(now, id)) return std::move(*read);
  ReadAhead pods;
  pods.add_selected(now.state, id, ns, selector);
  PlanMemory unlimited(SIZE_MAX);
  PlanMemory& memory = now.memory != nullptr ? *now.memory : unlimited;
  while (!pods.is_done() && !memory.is_exceeded())
    pods.read_slice(now.state, memory);
  return std::move(*pods.take(id));
}

std::optional<std::vector<Parsed>> take_read_ahead(const Now& now, std::string_view id) {
  return now.read_ahead == nullptr ? std::nullopt : now.read_ahead->take(id);
}

}  // namespace coracle::controllers
