// SPDX-License-Identifier: GPL-2.0-or-later
#include "controllers/runner/delayed_tasks.h"

#include "api/key_codec.h"

namespace coracle::controllers {
namespace {

constexpr size_t kTimeBytes = 8;

}  // namespace

void DelayedTasks::add(const Task& task, Mono at) {
  const std::string name = encode_task(task);
  std::string time;
  api::encode_number(time, static_cast<uint64_t>(std::max<int64_t>(at.ns, 0)), kTimeBytes);
  if (const std::optional<std::string> known = by_task_.find_after(name)) {
    if (*known <= time) return;
    erase(name, *known);
  }
  by_task_.insert(name + time);
  by_time_.insert(time + name);
}

void DelayedTasks::remove(const Task& task) {
  if (by_task_.empty()) return;
  const std::string name = encode_task(task);
  if (const std::optional<std::string> known = by_task_.find_after(name)) erase(name, *known);
}

void DelayedTasks::erase(const std::string& task, const std::string& time) {
  by_task_.erase(task + time);
  by_time_.erase(time + task);
}

std::optional<Mono> DelayedTasks::earliest() const {
  const PackedSet::Cursor first = by_time_.lower_bound({});
  if (!first) return std::nullopt;
  return Mono{static_cast<int64_t>(api::decode_number(first->substr(0, kTimeBytes)))};
}

std::optional<Task> DelayedTasks::take_due(Mono now) {
  if (const std::optional<Mono> at = earliest(); !at || *at > now) return std::nullopt;
  const std::string first = *by_time_.lower_bound({});
  erase(first.substr(kTimeBytes), first.substr(0, kTimeBytes));
  return decode_task(first.substr(kTimeBytes));
}

}  // namespace coracle::controllers
