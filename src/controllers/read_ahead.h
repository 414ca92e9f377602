// SPDX-License-Identifier: GPL-2.0-or-later
// The Pods of a plan that needs many, read over several turns of the loop before it runs. They may
// have changed by then, as they may before any plan is applied: the change wakes the key again.
#pragma once

#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "api/client.h"
#include "api/selector.h"
#include "controllers/summary.h"

namespace coracle::controllers {

class Census;

// For a plan that needs whole Pods, but keeps only a sum of them.
class PodAccumulator {
 public:
  virtual ~PodAccumulator() = default;
  virtual void add(const api::Object& pod) = 0;
};

class ReadAhead {
 public:
  // A plan with no more Pods than this reads them itself.
  static constexpr size_t kPodsPerSlice = 128;

  // Pods for which `applies` is true and that `selector` matches are left out.
  struct Omission {
    bool (*applies)(const api::Object& pod);
    api::LabelSelector selector;
  };

  // Asks for these Pods. The plan takes them by `id`.
  void add(std::string_view id,
           std::string_view ns,
           const std::vector<std::string_view>& names,
           Omission omission = {});
  // Asks for the Pods that `owner` controls. Their id is its uid.
  void add_controlled(const Census& census, const api::Object& owner, Omission omission = {});
  // Asks that these Pods be passed to `accumulator`. The plan takes that by `id`.
  void accumulate(std::string_view id,
                  std::string_view ns,
                  const std::vector<std::string_view>& names,
                  std::unique_ptr<PodAccumulator> accumulator);
  size_t unread() const { return unread_; }
  void read_slice(const api::State& state, PlanMemory& memory);
  // The summaries, in the order of their names. Unset if they were not asked for or are taken.
  std::optional<std::vector<Parsed>> take(std::string_view id);
  std::unique_ptr<PodAccumulator> take_accumulator(std::string_view id);  // likewise, or null

 private:
  struct Group {
    std::string id;
    std::string ns;
    std::vector<std::string> unread;  // The last is read next.
    Omission omission;
    std::vector<Parsed> pods;
    std::unique_ptr<PodAccumulator> accumulator;  // if set, it gets the Pods instead
  };

  std::vector<Group> groups_;
  size_t unread_ = 0;
};

// For Controller::read_ahead: the Pods that the key's object controls.
void read_controlled_pods(const Now& now, const api::Key& key, ReadAhead& pods);
// The two halves of selected_pods(), for Controller::read_ahead and for the plan.
void read_selected_pods(const Now& now,
                        std::string_view ns,
                        const api::LabelSelector& selector,
                        ReadAhead& pods,
                        ReadAhead::Omission omission = {});
std::vector<Parsed> take_selected_pods(const Now& now,
                                       std::string_view ns,
                                       const api::LabelSelector& selector);
// If the owner controls more Pods than one turn should read, adds their keys and returns true.
bool wake_many_pods(const Census& census, const api::Object& owner, std::set<api::Key>& keys);
// What was read ahead for this plan under `id`, if anything.
std::optional<std::vector<Parsed>> take_read_ahead(const Now& now, std::string_view id);

}  // namespace coracle::controllers
