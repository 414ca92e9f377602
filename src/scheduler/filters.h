// SPDX-License-Identifier: GPL-2.0-or-later
// Filters and scores are rows, named as upstream's plugins.
#pragma once

#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "scheduler/survey.h"

namespace coracle::scheduler {

// What may let a pod in that a filter keeps out; changes are told in the same words.
enum Help : uint32_t {
  kNodeAdded = 1u << 0,
  kNodeRoom = 1u << 1,  // allocatable grew
  kNodeLabels = 1u << 2,
  kNodeTaints = 1u << 3,  // also unschedulable
  kPodGone = 1u << 4,
  kPodPlaced = 1u << 5,
  kPodRelabelled = 1u << 6,
  kOther = 1u << 7,    // namespaces' labels, budgets
  kVolumes = 1u << 8,  // claims, volumes, classes, attachments and their limits
  kNodeGone = 1u << 9,
  kPodEnding = 1u << 10,  // keeps its room, but counts no more when pods are spread
  kDevices = 1u << 11,    // ResourceClaims, ResourceSlices and DeviceClasses
  kAnyHelp = 0xffff'ffffu,
};

// "Insufficient " and "cpu": views of constants and of what the pod asks for, as thousands of nodes
// are refused for the same few reasons.
struct Reason {
  std::string_view text;
  std::string_view about = {};
  friend bool operator==(const Reason&, const Reason&) = default;
};

struct Refused {
  std::vector<Reason> reasons;
  bool for_good = false;   // no pod that goes would change it: preemption is not helpful
  uint32_t helped_by = 0;  // of all filters that ever refused
};

struct Filter {
  std::string_view name;
  void (*check)(const Survey& survey, const NodeOffer& node, Refused& refused);
  uint32_t helped_by;
};
// In upstream's order: the first that refuses a node gives its reasons.
std::span<const Filter> filters();
// True: `refused` holds the reasons of the first that does.
bool is_refused(const Survey& survey, const NodeOffer& node, Refused& refused);

using Nodes = std::span<const BoardNode* const>;
struct Score {
  std::string_view name;
  std::vector<int64_t> (*rate)(const Survey& survey, Nodes nodes);  // 0 to 100 each
  int64_t weight;
};
std::span<const Score> scores();

}  // namespace coracle::scheduler
