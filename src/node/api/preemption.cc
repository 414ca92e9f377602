// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/api/preemption.h"

#include <algorithm>
#include <tuple>

#include "api/pod/allocated.h"
#include "node/api/spec.h"

namespace coracle::node {
namespace {

struct Preemptable {
  std::string_view uid;
  Qos qos;
  int64_t memory;
  int64_t cpu;
  std::vector<int64_t> frees;  // by shortfall
  bool is_chosen = false;
};

std::vector<Preemptable> preemptable_pods(json::Node critical,
                                          const std::vector<api::ObjectRef>& others,
                                          const std::vector<Shortfall>& shortfalls) {
  std::vector<Preemptable> all;
  for (const api::ObjectRef& other : others) {
    json::Tree tree;
    json::Tree copy;
    const json::Node pod = api::as_allocated(other->parse(tree), api::Deferred::kWaits, copy);
    const json::Node own = critical["spec"]["priority"];
    const json::Node its = pod["spec"]["priority"];
    if (is_critical_pod(pod) && !(own && its && own.integer() > its.integer())) continue;
    all.push_back(
        {other->uid(), qos_of(pod), request_of(pod, "memory"), request_of(pod, "cpu"), {}});
    for (const Shortfall& shortfall : shortfalls)
      all.back().frees.push_back(
          shortfall.resource == "pods" ? 1 : request_of(pod, shortfall.resource));
  }
  return all;
}

// 0 if `pod` frees all that is missing.
double distance_from(const std::vector<int64_t>& missing, const Preemptable& pod) {
  double sum = 0;
  for (size_t i = 0; i < missing.size(); ++i) {
    if (missing[i] <= pod.frees[i]) continue;
    const double share =
        static_cast<double>(missing[i] - pod.frees[i]) / static_cast<double>(missing[i]);
    sum += share * share;
  }
  return sum;
}

// Chooses of one class, assuming that all Pods of the lower classes go. False if that is not
// enough.
bool choose_victims(std::vector<Preemptable>& pods,
                    Qos qos,
                    const std::vector<Shortfall>& shortfalls) {
  for (;;) {
    std::vector<int64_t> missing(shortfalls.size());
    for (size_t i = 0; i < missing.size(); ++i) {
      missing[i] = shortfalls[i].amount;
      for (const Preemptable& pod : pods) {
        if (pod.is_chosen || pod.qos > qos) missing[i] -= std::min(missing[i], pod.frees[i]);
      }
    }
    if (std::ranges::all_of(missing, [](int64_t amount) { return amount == 0; })) return true;
    const auto order = [&](const Preemptable& pod) {
      return std::tuple(distance_from(missing, pod), pod.memory, pod.cpu);
    };
    Preemptable* best = nullptr;
    for (Preemptable& pod : pods) {
      if (!pod.is_chosen && pod.qos == qos && (best == nullptr || order(pod) < order(*best)))
        best = &pod;
    }
    if (best == nullptr) return false;
    best->is_chosen = true;
  }
}

}  // namespace

std::vector<std::string> preemption_victims(json::Node critical,
                                            const std::vector<api::ObjectRef>& others,
                                            const std::vector<Shortfall>& shortfalls) {
  std::vector<Preemptable> pods = preemptable_pods(critical, others, shortfalls);
  std::vector<std::string> uids;
  for (const Qos qos : {Qos::kGuaranteed, Qos::kBurstable, Qos::kBestEffort}) {
    if (!choose_victims(pods, qos, shortfalls)) return uids;
  }
  for (const Preemptable& pod : pods) {
    if (pod.is_chosen) uids.emplace_back(pod.uid);
  }
  return uids;
}

}  // namespace coracle::node
