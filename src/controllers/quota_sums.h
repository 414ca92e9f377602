// SPDX-License-Identifier: GPL-2.0-or-later
// What the objects of a namespace use of a ResourceQuota. A large namespace is read once, in
// slices, and from then on its sum follows the changes.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>

#include "api/client.h"
#include "api/quota.h"

namespace coracle::controllers {

class QuotaSums {
 public:
  struct Sum {
    api::QuotaUsage usage;
    std::optional<Wall> next_end;  // Then a Pod that should long be gone counts as ended.
  };

  QuotaSums();
  ~QuotaSums();

  // Nothing: a slice was read, and the caller must ask again.
  std::optional<Sum> sum_of(const api::State& state, const api::Object& quota, Wall now);
  void see(const api::Change& change);
  void clear();

 private:
  class Tally;
  std::map<std::pair<std::string, std::string>, std::unique_ptr<Tally>>
      tallies_;  // by the quota's namespace and name
};

}  // namespace coracle::controllers
