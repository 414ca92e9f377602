// SPDX-License-Identifier: GPL-2.0-or-later
#include "scheduler/pod_backlog.h"

#include <algorithm>

#include "api/key_codec.h"
#include "api/skim.h"
#include "base/bytes.h"

namespace coracle::scheduler {
namespace {

constexpr size_t kPriorityBytes = 4;
constexpr size_t kTimeBytes = 5;

}  // namespace

PodRank PodRank::of(const api::Object& pod) {
  return {{std::string(pod.ns()), std::string(pod.name())},
          parse_signed(api::skim_value(pod.text(), {"spec", "priority"})).value_or(0),
          parse_rfc3339(api::skim(pod.text(), {"metadata", "creationTimestamp"})).value_or(Wall())};
}

std::string PodBacklog::encode(const PodRank& rank) {
  std::string bytes;
  api::encode_number(
      bytes,
      static_cast<uint64_t>(INT32_MAX - std::clamp<int64_t>(rank.priority, INT32_MIN, INT32_MAX)),
      kPriorityBytes);
  bytes.append(rank.pod.ns).push_back('\0');
  api::encode_number(bytes, static_cast<uint64_t>(std::max<int64_t>(rank.created.seconds(), 0)),
                     kTimeBytes);
  return bytes + rank.pod.name;
}

bool PodBacklog::has_priority_above(int64_t priority) const {
  if (empty()) return false;
  const uint64_t first = api::decode_number(entries_.lower_bound({})->substr(0, kPriorityBytes));
  return INT32_MAX - static_cast<int64_t>(first) > priority;
}

std::optional<PodName> PodBacklog::take() {
  if (empty()) return std::nullopt;
  std::string entry = *entries_.lower_bound({});
  const std::string priority = entry.substr(0, kPriorityBytes);
  if (const auto next = entries_.lower_bound(priority + next_namespace_);
      next && next->starts_with(priority))
    entry = *next;
  entries_.erase(entry);
  const size_t end = entry.find('\0', kPriorityBytes);
  PodName name{entry.substr(kPriorityBytes, end - kPriorityBytes),
               entry.substr(end + 1 + kTimeBytes)};
  next_namespace_ = name.ns + '\1';
  return name;
}

}  // namespace coracle::scheduler
