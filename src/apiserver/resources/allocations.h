// SPDX-License-Identifier: GPL-2.0-or-later
// Which objects hold which values of a pool, by what is stored. A value has several owners only if
// an earlier release gave it out twice.
#pragma once

#include <cstdint>
#include <iterator>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace coracle::apiserver {

template <class Value>
class Allocations {
 public:
  struct Duplicate {
    Value value = {};
    std::string owner;
    std::string other_owner;
  };

  void add(const Value& value, const std::string& owner) { held_.emplace(value, owner); }
  void remove(const Value& value, const std::string& owner) { held_.erase({value, owner}); }
  bool held_by_other(const Value& value, const std::string& owner) const {
    for (auto at = held_.lower_bound({value, {}}); at != held_.end() && at->first == value; ++at) {
      if (at->second != owner) return true;
    }
    return false;
  }
  std::vector<Duplicate> duplicates() const {
    std::vector<Duplicate> found;
    for (auto at = held_.begin(); at != held_.end(); ++at) {
      const auto next = std::next(at);
      if (next != held_.end() && next->first == at->first)
        found.push_back({at->first, next->second, at->second});
    }
    return found;
  }

 private:
  std::set<std::pair<Value, std::string>> held_;
};

}  // namespace coracle::apiserver
