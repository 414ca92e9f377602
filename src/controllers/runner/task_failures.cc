// SPDX-License-Identifier: GPL-2.0-or-later
#include "controllers/runner/task_failures.h"

#include <algorithm>

namespace coracle::controllers {
namespace {

constexpr size_t kTasksMax = 1200;
constexpr size_t kReservedTasks = 300;
constexpr size_t kReservedPerNamespace = 16;
constexpr size_t kRefusalBytesMax = size_t{256} << 10;
constexpr size_t kMessageBytesMax = size_t{32} << 10;

size_t bytes_of(const Task& task, const Refusal& refusal) {
  constexpr size_t kNodeBytes = 200;
  return kNodeBytes + task.key.ns.size() + task.key.name.size() + refusal.message.size();
}

}  // namespace

uint32_t TaskFailures::add(const Task& task, std::optional<Refusal> refusal) {
  const std::string name = encode_task(task);
  const auto before = static_cast<uint8_t>(counts_.find_after(name).value_or("")[0]);
  const uint32_t times = std::min<uint32_t>(before + 1u, UINT8_MAX);
  clear(task);
  counts_.insert(name + static_cast<char>(times));
  if (!refusal) return times;
  if (refusal->message.size() > kMessageBytesMax)
    refusal->message = "the refusal is too long to keep";
  refusal_bytes_ += bytes_of(task, *refusal);
  // The next key is displaced, so a task that has just begun to fail always has its refusal.
  auto next = std::next(refusals_.emplace(task, std::move(*refusal)).first);
  while (refusal_bytes_ > kRefusalBytesMax) {
    if (next == refusals_.end()) next = refusals_.begin();
    refusal_bytes_ -= bytes_of(next->first, next->second);
    next = refusals_.erase(next);
  }
  return times;
}

void TaskFailures::clear(const Task& task) {
  if (counts_.empty()) return;
  counts_.erase_with_prefix(encode_task(task));
  if (const auto known = refusals_.extract(task)) refusal_bytes_ -= bytes_of(task, known.mapped());
}

bool TaskFailures::contains(const Task& task) const {
  return counts_.find_after(encode_task(task)).has_value();
}

bool TaskFailures::has_room_for(const Task& task, size_t bytes_max) const {
  if (contains(task) || (counts_.size() < kTasksMax && bytes() <= bytes_max)) return true;
  return counts_.size() < kTasksMax + kReservedTasks && !is_among_many(task);
}

bool TaskFailures::is_among_many(const Task& task) const {
  const std::string name = encode_task(task);
  const std::string_view prefix = std::string_view(name).substr(0, name.find('\0', 1) + 1);
  size_t neighbours = 0;
  for (auto each = counts_.lower_bound(prefix);
       each && each->starts_with(prefix) && neighbours < kReservedPerNamespace; each.next())
    ++neighbours;
  return neighbours == kReservedPerNamespace;
}

const Refusal* TaskFailures::refusal_of(const Task& task) const {
  const auto found = refusals_.find(task);
  return found == refusals_.end() ? nullptr : &found->second;
}

}  // namespace coracle::controllers
