// SPDX-License-Identifier: GPL-2.0-or-later
// Which Pods were given to each node: what a node may read follows from them (node_authorizer.cc),
// and a cluster has too many to look through all for each Secret that one asks for.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "api/relations.h"
#include "budget/pool.h"
#include "store/store.h"

namespace coracle::apiserver {

class NodePods final {
 public:
  NodePods(store::Store& store, budget::Pool& memory) : store_(store), memory_(memory) {}
  NodePods(const NodePods&) = delete;
  NodePods& operator=(const NodePods&) = delete;

  // Those of a node in a namespace (empty: in all), until the visitor has seen enough. A crowded
  // node must report that it has accepted a Pod before that is among them.
  void visit(std::string_view node, std::string_view ns, api::Visitor& visitor);

  // All Pods of a node at the store's version, in key order. Nothing if they are too large to hold,
  // or if the index may lack one: the caller must then scan.
  std::optional<std::vector<api::ObjectRef>> read(std::string_view node);

  // A node asks for each Secret and ConfigMap of a Pod in turn. Those of the last Pod with many are
  // kept until it changes, so that it is not read for each.
  void cache_references(std::string_view node, json::Node pod);
  bool has_cached_reference(std::string_view node, const api::Key& key) const;

 private:
  struct References {
    std::string node;
    api::Key pod;
    std::set<api::Key> objects;
  };

  void on_change(const api::Change& change);

  store::Store& store_;
  budget::Pool& memory_;
  std::optional<References> cached_;
  Handle subscription_;
};

}  // namespace coracle::apiserver
