// SPDX-License-Identifier: GPL-2.0-or-later
// The Pod ranges of all Nodes, so that a new one is checked without reading every Node.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "api/pod_cidrs.h"
#include "store/store.h"

namespace coracle::apiserver {

class NodeRanges final {
 public:
  explicit NodeRanges(store::Store& store) : store_(store) {}
  NodeRanges(const NodeRanges&) = delete;
  NodeRanges& operator=(const NodeRanges&) = delete;

  // Why `node` cannot have these ranges; empty if it can. It knows the Nodes up to the store's
  // delivered_version(), and reads them all at the first call.
  std::string find_conflict(std::string_view node, const std::vector<Cidr>& wanted);

 private:
  void on_change(const api::Change& change);

  store::Store& store_;
  bool is_loaded_ = false;
  std::map<std::string, std::vector<Cidr>> ranges_;
  Handle subscription_;
};

}  // namespace coracle::apiserver
