// SPDX-License-Identifier: GPL-2.0-or-later
#include "client/pod_needs.h"

namespace coracle::client {

bool PodNeeds::set(const Name& pod, std::set<api::Key> needs) {
  bool has_changed = false;
  for (const api::Key& key : needs)
    has_changed |= users_[key]++ == 0;
  has_changed |= erase(pod);
  by_pod_.emplace(pod, std::move(needs));
  return has_changed;
}

bool PodNeeds::erase(const Name& pod) {
  const auto former = by_pod_.extract(pod);
  if (!former) return false;
  const size_t before = users_.size();
  for (const api::Key& key : former.mapped()) {
    if (--users_[key] == 0) users_.erase(key);
  }
  return users_.size() != before;
}

std::set<api::Key> PodNeeds::all() const {
  std::set<api::Key> keys;
  for (const auto& [key, count] : users_)
    keys.insert(keys.end(), key);
  return keys;
}

}  // namespace coracle::client
