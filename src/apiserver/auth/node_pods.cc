// SPDX-License-Identifier: GPL-2.0-or-later
#include "apiserver/auth/node_pods.h"

#include "api/skim.h"
#include "apiserver/auth/pod_references.h"

namespace coracle::apiserver {

NodePods::~NodePods() {
  if (started_) store_.unsubscribe(*this);
}

void NodePods::start() {
  if (started_) return;
  started_ = true;
  store_.subscribe(*this);
  const uint64_t damaged = store_.figures().damaged_rows;
  api::for_each(store_, api::kPod, {},
                [this](const api::ObjectRef& pod) { add(api::node_of(*pod), *pod); });
  is_complete_ = store_.figures().damaged_rows == damaged;
}

void NodePods::add(std::string_view node, const api::Object& pod) {
  if (!node.empty()) names_.try_emplace(std::string(node)).first->second.add(pod);
}

// A Pod gets its node once and keeps it.
void NodePods::on_change(const api::Change& change) {
  const api::Object& pod = *change.after;
  if (&pod.kind() != &api::kPod) return;
  if (cached_ && cached_->pod.name == pod.name() && cached_->pod.ns == pod.ns()) cached_.reset();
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

std::optional<std::vector<api::ObjectRef>> NodePods::read(std::string_view node) {
  constexpr size_t kHeldBytesMax = 512 * 1024;
  start();
  Result<store::Position> position =
      store_.position_after(store_.delivered_version(), api::storage_prefix(api::kPod));
  if (!is_complete_ || !position) return std::nullopt;
  const auto found = names_.find(node);
  api::PodNames names = found == names_.end() ? api::PodNames() : found->second;
  for (api::Change change; store_.read(*position, change) == store::RingRead::kChange;) {
    if (&change.after->kind() == &api::kPod && api::node_of(*change.after) == node)
      names.add(*change.after);
  }

  std::vector<api::ObjectRef> pods;
  size_t bytes = 0;
  for (const api::PodNames::Name& each : names.list()) {
    Result<api::ObjectRef> pod = store_.find(api::kPod, each.ns, each.name);
    if (!pod || (*pod && (bytes += (*pod)->bytes()) > kHeldBytesMax)) return std::nullopt;
    if (*pod) pods.push_back(std::move(*pod));
  }
  return pods;
}

void NodePods::cache_references(std::string_view node, json::Node pod) {
  ASSERT(started_);  // or no change would invalidate the cache
  constexpr size_t kFew = 16;
  const std::vector<std::string_view> secrets = secrets_of(pod);
  const std::vector<std::string_view> config_maps = config_maps_of(pod);
  if (secrets.size() + config_maps.size() <= kFew) return;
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
