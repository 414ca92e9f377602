// SPDX-License-Identifier: GPL-2.0-or-later
#include "apiserver/auth/node_pods.h"

#include "api/pod/node_pods.h"
#include "api/skim.h"
#include "apiserver/auth/pod_references.h"
#include "apiserver/request_memory.h"
#include "base/sort.h"

namespace coracle::apiserver {

void NodePods::on_change(const api::Change& change) {
  const api::Object& pod = *change.after;
  if (cached_ && &pod.kind() == &api::kPod && cached_->pod.name == pod.name() &&
      cached_->pod.ns == pod.ns())
    cached_.reset();
}

void NodePods::visit(std::string_view node, std::string_view ns, api::Visitor& visitor) {
  budget::Reservation reading;  // of the row, and of the tree that the visitor makes
  reading.open(memory_, budget::reserved_owner("system:apiserver"));
  const api::Key first{&api::kPod, std::string(ns), {}};
  api::for_each_related_key(store_, api::relevant_pods_on(store_, node),
                            ns.empty() ? nullptr : &first, [&](const api::Key& key) {
                              if (!ns.empty() && key.ns != ns) return false;
                              const api::ObjectRef pod = store_.get(api::kPod, key.ns, key.name);
                              if (!pod || api::node_of(*pod) != node) return true;
                              reading.force(pod->text().size() + estimated_tree_bytes(pod->text()));
                              return visitor.visit(pod);
                            });
}

std::optional<std::vector<api::ObjectRef>> NodePods::read(std::string_view node) {
  constexpr size_t kHeldBytesMax = 512 * 1024;
  std::vector<api::ObjectRef> pods;
  size_t bytes = 0;
  const bool is_complete = api::for_each_related(
      store_, api::related(api::Relation::kPodOnNode, {node}), [&](const api::ObjectRef& pod) {
        pods.push_back(pod);
        return (bytes += pod->bytes()) <= kHeldBytesMax;
      });
  if (!is_complete || bytes > kHeldBytesMax) return std::nullopt;
  sort(pods, [](const api::ObjectRef& a, const api::ObjectRef& b) { return a->key() < b->key(); });
  return pods;
}

void NodePods::cache_references(std::string_view node, json::Node pod) {
  constexpr size_t kFew = 16;
  const std::vector<std::string_view> secrets = secrets_of(pod);
  const std::vector<std::string_view> config_maps = config_maps_of(pod);
  if (secrets.size() + config_maps.size() <= kFew) return;
  if (!subscription_.is_pending()) subscription_ += store_.subscribe({this, &NodePods::on_change});
  const std::string ns(pod["metadata"]["namespace"].string());
  cached_ = {
      std::string(node), {&api::kPod, ns, std::string(pod["metadata"]["name"].string())}, {}};
  for (const std::string_view name : secrets)
    cached_->objects.insert({&api::kSecret, ns, std::string(name)});
  for (const std::string_view name : config_maps)
    cached_->objects.insert({&api::kConfigMap, ns, std::string(name)});
}

bool NodePods::has_cached_reference(std::string_view node, const api::Key& key) const {
  return cached_ && cached_->node == node && cached_->objects.contains(key);
}

}  // namespace coracle::apiserver
