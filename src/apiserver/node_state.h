// SPDX-License-Identifier: GPL-2.0-or-later
// The store as a server's own node sees it. Like an agent's cache, list() has only the Pods of that
// node (api::relevant_pods_on), so its work does not grow with the cluster. list_after() is for
// network policies, and has all Pods with an address.
#pragma once

#include <string>

#include "api/client.h"

namespace coracle::apiserver {

class NodeState final : public api::State {
 public:
  NodeState(const api::State& all, std::string node) : all_(all), node_(std::move(node)) {}

  api::ObjectRef get(const api::Kind& kind,
                     std::string_view ns,
                     std::string_view name) const override {
    return all_.get(kind, ns, name);
  }
  bool lacks(const api::Kind& kind, std::string_view ns, std::string_view name) const override {
    return all_.lacks(kind, ns, name);
  }
  void list(const api::Kind& kind, std::string_view ns, api::Visitor& visitor) const override;
  void list_after(const api::Kind& kind,
                  const std::string& after,
                  api::Visitor& visitor) const override;
  void list_related_keys(api::Related group,
                         const api::Key* after,
                         api::KeyVisitor& visitor) const override {
    all_.list_related_keys(group, after, visitor);
  }
  bool is_indexed() const override { return all_.is_indexed(); }
  uint64_t version() const override { return all_.version(); }

 private:
  const api::State& all_;
  const std::string node_;
};

}  // namespace coracle::apiserver
