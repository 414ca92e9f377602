// SPDX-License-Identifier: GPL-2.0-or-later
// The committed history of the cluster, merged from the feeds of all servers. Whichever server
// applies an entry first reports it; every change is checked against the invariants (invariants.h).
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "api/client.h"
#include "store/store.h"
#include "tests/sim/findings.h"

namespace coracle::sim {

class Ledger final {
 public:
  using Objects = std::map<std::string, api::ObjectRef>;  // by storage key

  explicit Ledger(Findings& findings) : findings_(findings) {}

  void read_replayed(const store::Store& store);  // what a store applied while it was opened
  void on_change(const api::Change& change);
  // After a recovery, which may drop entries and commit others. The history begins anew.
  void restart_from(const store::Store& store);
  void compare_with(const store::Store& store, std::string_view server) const;

  const std::vector<api::Change>& changes() const { return changes_; }
  api::ObjectRef get(const api::Kind& kind, std::string_view ns, std::string_view name) const;
  std::vector<api::ObjectRef> list(const api::Kind& kind, std::string_view ns = {}) const;
  const Objects& objects() const { return objects_; }
  // The first change of `kind` after `version`; null if there is none yet.
  const api::Change* next(const api::Kind& kind, uint64_t version) const;
  std::string pod_name(const std::string& uid) const;  // "namespace/name", of deleted Pods too
  uint64_t version() const { return version_; }
  uint64_t hash() const { return hash_; }

 private:
  bool is_new(const api::Change& change) const;

  Findings& findings_;
  std::vector<api::Change> changes_;
  Objects objects_;
  std::map<std::string, std::string> pod_names_;
  uint64_t version_ = 0;
  uint64_t hash_ = 0;
};

}  // namespace coracle::sim
