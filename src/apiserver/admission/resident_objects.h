// SPDX-License-Identifier: GPL-2.0-or-later
// Servers and agents keep some kinds in memory, or what they derive from them. The objects of each
// such group therefore have a total size: for a namespace, and for the cluster.
#pragma once

#include <map>
#include <string>

#include "apiserver/request.h"
#include "budget/pool.h"
#include "store/store.h"

namespace coracle::apiserver {

struct Parts;

class ResidentObjects final {
 public:
  explicit ResidentObjects(store::Store& store) : store_(store) {}
  ResidentObjects(const ResidentObjects&) = delete;
  ResidentObjects& operator=(const ResidentObjects&) = delete;

  // Call it when the text to be stored is known. It refuses only a write that adds bytes, and does
  // not see writes that are still under way.
  Result<> admit(const Parts& parts, const Request& request);

 private:
  struct Group;
  struct Totals {
    void add(std::string_view ns, size_t bytes);
    void subtract(std::string_view ns, size_t bytes);
    uint64_t counted_at = 0;  // The feed may still deliver changes up to this version.
    size_t all = 0;
    std::map<std::string, size_t, std::less<>> by_namespace;
  };

  static const Group* group_of(const api::Kind& kind);
  void on_change(const api::Change& change);
  Totals count(const Group& group, budget::Pool& memory) const;

  store::Store& store_;
  std::map<const Group*, Totals> totals_;  // from the first write to a group on
  Handle subscription_;
};

}  // namespace coracle::apiserver
