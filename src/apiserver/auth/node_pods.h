// SPDX-License-Identifier: GPL-2.0-or-later
// Which Pods were given to each node: what a node may read follows from them (node_authorizer.cc),
// and a cluster has too many to look through all for each Secret that one asks for.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "api/pod/pod_names.h"
#include "store/store.h"

namespace coracle::apiserver {

class NodePods final : api::Feed {
 public:
  explicit NodePods(store::Store& store) : store_(store) {}
  ~NodePods();
  NodePods(const NodePods&) = delete;
  NodePods& operator=(const NodePods&) = delete;

  // Those of a node in a namespace (empty: in all), the newest first, until the visitor has seen
  // enough. Reads all Pods when it is asked for the first time.
  void visit(std::string_view node, std::string_view ns, api::Visitor& visitor);

 private:
  void on_change(const api::Change& change) override;
  void start();
  void add(std::string_view node, const api::Object& pod);

  store::Store& store_;
  bool started_ = false;
  std::map<std::string, api::PodNames, std::less<>> names_;  // by node
};

}  // namespace coracle::apiserver
