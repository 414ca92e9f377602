// SPDX-License-Identifier: GPL-2.0-or-later
// What each Pod of an agent needs (needs.h), and what they need together.
#pragma once

#include <map>
#include <set>
#include <string>
#include <utility>

#include "api/client.h"

namespace coracle::client {

class PodNeeds {
 public:
  using Name = std::pair<std::string, std::string>;  // namespace, name

  // These return whether all() has changed.
  bool set(const Name& pod, std::set<api::Key> needs);
  bool erase(const Name& pod);

  std::set<api::Key> all() const;
  const std::map<Name, std::set<api::Key>>& by_pod() const { return by_pod_; }
  bool contains(const Name& pod) const { return by_pod_.contains(pod); }
  size_t size() const { return by_pod_.size(); }

 private:
  std::map<Name, std::set<api::Key>> by_pod_;
  std::map<api::Key, size_t> users_;
};

}  // namespace coracle::client
