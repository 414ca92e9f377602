// SPDX-License-Identifier: GPL-2.0-or-later
#include "apiserver/auth/node_pods.h"

#include "api/skim.h"

namespace coracle::apiserver {

NodePods::~NodePods() {
  if (started_) store_.unsubscribe(*this);
}

void NodePods::start() {
  if (started_) return;
  started_ = true;
  store_.subscribe(*this);
  api::for_each(store_, api::kPod, {},
                [this](const api::ObjectRef& pod) { add(api::node_of(*pod), *pod); });
}

void NodePods::add(std::string_view node, const api::Object& pod) {
  if (!node.empty()) names_.try_emplace(std::string(node)).first->second.add(pod);
}

// A Pod gets its node once and keeps it.
void NodePods::on_change(const api::Change& change) {
  const api::Object& pod = *change.after;
  if (&pod.kind() != &api::kPod) return;
  const std::string_view node = api::node_of(pod);
  if (change.type != api::ChangeType::kDeleted) return add(node, pod);
  const auto found = names_.find(node);
  if (found == names_.end()) return;
  found->second.remove(pod);
  if (found->second.empty()) names_.erase(found);
}

void NodePods::visit(std::string_view node, std::string_view ns, api::Visitor& visitor) {
  start();
  const auto found = names_.find(node);
  if (found == names_.end()) return;
  const std::vector<api::PodNames::Name> names = found->second.list();
  for (auto each = names.rbegin(); each != names.rend(); ++each) {
    if (!ns.empty() && each->ns != ns) continue;
    const api::ObjectRef pod = store_.get(api::kPod, each->ns, each->name);
    if (pod && !visitor.visit(pod)) return;
  }
}

}  // namespace coracle::apiserver
