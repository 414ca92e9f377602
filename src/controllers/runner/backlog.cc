// SPDX-License-Identifier: GPL-2.0-or-later
#include "controllers/runner/backlog.h"

#include "api/key_codec.h"
#include "api/relations.h"

namespace coracle::controllers {
namespace {

constexpr size_t kKeysPerTake = 16;
constexpr size_t kResumePointsMax = 64;

}  // namespace

bool Backlog::add(const api::Key& key) {
  std::string bytes;
  api::encode_key(bytes, key);
  return keys_.insert(bytes);
}

void Backlog::add(const KeyGroup& group) {
  GroupCursor& cursor = groups_[group];
  cursor.is_repeated = cursor.after.has_value();
}

std::vector<api::Key> Backlog::take_some(const api::State& state) {
  std::vector<api::Key> keys;
  if (!keys_.empty()) take_of_namespace(keys);
  if (!groups_.empty()) take_of_group(state, keys);
  return keys;
}

void Backlog::take_of_namespace(std::vector<api::Key>& keys) {
  PackedSet::Cursor each = keys_.lower_bound(next_namespace_);
  if (!each) each = keys_.lower_bound({});
  const std::string prefix = each->substr(0, each->find('\0') + 1);
  if (const auto point = resume_at_.extract(prefix)) {
    if (auto later = keys_.lower_bound(point.mapped()); later && later->starts_with(prefix))
      each = std::move(later);
  }
  std::vector<std::string> taken;
  for (; each && each->starts_with(prefix) && taken.size() < kKeysPerTake; each.next())
    taken.push_back(*each);
  if (each && each->starts_with(prefix) && resume_at_.size() < kResumePointsMax)
    resume_at_[prefix] = *each;
  next_namespace_ = prefix;
  next_namespace_.back() = '\1';
  for (const std::string& bytes : taken) {
    keys.push_back(api::decode_key(bytes));
    keys_.erase(bytes);
  }
}

void Backlog::take_of_group(const api::State& state, std::vector<api::Key>& keys) {
  auto next = groups_.upper_bound(last_group_);
  if (next == groups_.end()) next = groups_.begin();
  auto& [group, cursor] = *next;
  last_group_ = group;
  const std::optional<api::Key> after = std::exchange(cursor.after, std::nullopt);
  size_t seen = 0;
  api::for_each_related_key(state, group.members, after ? &*after : nullptr,
                            [&](const api::Key& key) {
                              if (last_group_.includes(key)) keys.push_back(key);
                              if (++seen == kKeysPerTake) next->second.after = key;
                              return seen < kKeysPerTake;
                            });
  if (!cursor.after && !std::exchange(cursor.is_repeated, false)) groups_.erase(next);
}

size_t Backlog::bytes() const {
  constexpr size_t kEntryBytes = 256;
  return keys_.bytes() + (resume_at_.size() + groups_.size()) * kEntryBytes;
}

}  // namespace coracle::controllers
