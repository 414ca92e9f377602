// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/api/resize_room.h"

#include <array>
#include <tuple>

#include "api/conditions.h"
#include "api/pod/allocated.h"
#include "api/pod/pod_phase.h"
#include "base/bytes.h"
#include "base/sort.h"
#include "node/api/spec.h"

namespace coracle::node {
namespace {

constexpr std::array<std::string_view, 2> kResizable = {"cpu", "memory"};
using Requests = std::array<int64_t, kResizable.size()>;
using ResizeRank = std::tuple<int64_t, bool, std::string>;  // the smaller one goes first

struct DeferredResize {
  ResizeRank rank;
  Requests growth;
};

Requests resizable_requests(json::Node pod) {
  return {request_of(pod, kResizable[0]), request_of(pod, kResizable[1])};
}

ResizeRank resize_rank(json::Node pod) {
  const json::Node pending = api::find_condition(pod["status"], api::kResizePending);
  return {-pod["spec"]["priority"].integer(), qos_of(pod) != Qos::kGuaranteed,
          std::string(pending["lastTransitionTime"].string("9999"))};
}

// What the other Pods have, with the deferred resizes that go before this Pod's and fit. `own`
// counts only for whether they fit.
Requests taken_by_others(const api::State& state,
                         json::Node pod,
                         const Requests& own,
                         const Place& place) {
  const ResizeRank rank = resize_rank(pod);
  Requests used{};
  std::vector<DeferredResize> ahead;
  api::for_each(state, api::kPod, {}, [&](const api::ObjectRef& object) {
    if (object->uid() == pod["metadata"]["uid"].string()) return;
    json::Tree tree;
    const json::Node other = object->parse(tree);
    if (other["spec"]["nodeName"].string() != place.node_name || api::has_ended(other)) return;
    json::Tree allocated;
    const Requests has =
        resizable_requests(api::as_allocated(other, api::Deferred::kWaits, allocated));
    used = {used[0] + has[0], used[1] + has[1]};
    const json::Node pending = api::find_condition(other["status"], api::kResizePending);
    if (pending["reason"].string() != "Deferred" || !(resize_rank(other) < rank)) return;
    const Requests wants = resizable_requests(other);
    ahead.push_back({resize_rank(other), {wants[0] - has[0], wants[1] - has[1]}});
  });
  sort(ahead, [](const DeferredResize& a, const DeferredResize& b) { return a.rank < b.rank; });
  for (const DeferredResize& resize : ahead) {
    const Requests then = {used[0] + resize.growth[0], used[1] + resize.growth[1]};
    if (then[0] + own[0] <= place.cpu_millis && then[1] + own[1] <= place.memory_bytes) used = then;
  }
  return used;
}

}  // namespace

ResizeState room_for_resize(const api::State& state,
                            json::Node pod,
                            json::Node before,
                            const Place& place) {
  const Requests capacity = {place.cpu_millis, place.memory_bytes};
  const Requests wanted = resizable_requests(pod);
  const Requests has = resizable_requests(before);
  if (wanted[0] <= has[0] && wanted[1] <= has[1]) return {};
  const auto lack = [&](size_t i, std::string_view reason, std::string_view what,
                        const std::string& used) {
    return ResizeState{api::kResizePending, reason,
                       join({"Node didn't have enough ", what, ": ", kResizable[i],
                             ", requested: ", std::to_string(wanted[i]), used,
                             ", capacity: ", std::to_string(capacity[i])})};
  };
  for (size_t i = 0; i < kResizable.size(); ++i) {
    if (wanted[i] > capacity[i]) return lack(i, "Infeasible", "capacity", {});
  }
  const Requests used = taken_by_others(state, pod, has, place);
  for (size_t i = 0; i < kResizable.size(); ++i) {
    if (used[i] + wanted[i] > capacity[i])
      return lack(i, "Deferred", "resource", join({", used: ", std::to_string(used[i])}));
  }
  return {};
}

}  // namespace coracle::node
