// SPDX-License-Identifier: GPL-2.0-or-later
// The Pods of a plan that needs many, read over several turns of the loop before it runs. They may
// have changed by then, as they may before any plan is applied: the change wakes the key again.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "api/client.h"
#include "api/selector.h"
#include "controllers/summary.h"

namespace coracle::controllers {

class ReadAhead {
 public:
  // A plan with no more Pods than this reads them itself.
  static constexpr size_t kPodsPerSlice = 128;

  // Pods for which `applies` is true and that `selector` matches are left out.
  struct Omission {
    bool (*applies)(const api::Object& pod);
    api::LabelSelector selector;
  };

  // Asks for the Pods of a namespace that the selector matches. The plan takes them by `id`.
  void add_selected(const api::State& state,
                    std::string_view id,
                    std::string_view ns,
                    const api::LabelSelector& selector,
                    Omission omission = {});
  // Asks for the Pods that `owner` owns. Their id is its uid.
  void add_controlled(const api::State& state, const api::Object& owner, Omission omission = {});
  bool needs_slices() const { return first_pods_ > kPodsPerSlice; }
  bool is_done() const;
  size_t pods_read() const { return pods_read_; }
  void read_slice(const api::State& state, PlanMemory& memory);
  // The summaries, in the order of their names. Unset if they were not asked for or are taken.
  std::optional<std::vector<Parsed>> take(std::string_view id);

 private:
  struct Group {
    std::string id;
    std::vector<api::Related> sources;  // that remain; the last is being read
    api::Key after;
    api::LabelSelector selector;
    Omission omission;
    std::vector<Parsed> pods;
  };
  void add(const api::State& state, Group group);

  std::vector<Group> groups_;
  size_t first_pods_ = 0;  // counted only until they are more than a slice
  size_t pods_read_ = 0;
};

// For Controller::read_ahead: the Pods that the key's object controls.
void read_controlled_pods(const Now& now, const api::Key& key, ReadAhead& pods);
// The Pods that a selector matches, for Controller::read_ahead and for the plan.
void read_selected_pods(const Now& now,
                        std::string_view ns,
                        const api::LabelSelector& selector,
                        ReadAhead& pods,
                        ReadAhead::Omission omission = {});
std::vector<Parsed> take_selected_pods(const Now& now,
                                       std::string_view ns,
                                       const api::LabelSelector& selector);
// What was read ahead for this plan under `id`, if anything.
std::optional<std::vector<Parsed>> take_read_ahead(const Now& now, std::string_view id);

}  // namespace coracle::controllers
