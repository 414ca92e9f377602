// SPDX-License-Identifier: GPL-2.0-or-later
#include "apiserver/node_state.h"

#include "api/pod/node_pods.h"
#include "api/relations.h"
#include "api/skim.h"

namespace coracle::apiserver {

void NodeState::list(const api::Kind& kind, std::string_view ns, api::Visitor& visitor) const {
  if (&kind != &api::kPod) return all_.list(kind, ns, visitor);
  struct Filter final : api::Visitor {
    Filter(std::string_view of_node, std::string_view in, api::Visitor& to)
        : node(of_node),
          ns(in),
          out(to) {}
    bool visit(const api::ObjectRef& pod) override {
      return api::node_of(*pod) != node || (!ns.empty() && pod->ns() != ns) || out.visit(pod);
    }
    void on_unreadable(std::string_view key) override { out.on_unreadable(key); }
    std::string_view node;
    std::string_view ns;
    api::Visitor& out;
  } filter(node_, ns, visitor);
  api::list_related(all_, api::relevant_pods_on(all_, node_), filter);
}

void NodeState::list_after(const api::Kind& kind,
                           const std::string& after,
                           api::Visitor& visitor) const {
  if (&kind != &api::kPod) return all_.list_after(kind, after, visitor);
  const api::StoredName name = api::parse_storage_key(after);
  const api::Key first{&kind, std::string(name.ns), std::string(name.name)};
  api::for_each_related_key(all_, api::related(api::Relation::kPodWithAddress),
                            after.empty() ? nullptr : &first, [&](const api::Key& key) {
                              const api::ObjectRef pod = all_.get(kind, key.ns, key.name);
                              return !pod || visitor.visit(pod);
                            });
}

}  // namespace coracle::apiserver
