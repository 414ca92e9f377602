// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/pod/pod_table.h"

#include "api/pod/pod_phase.h"
#include "api/skim.h"
#include "node/pod/pod_actor.h"

namespace coracle::node {

PodTable::PodTable(const api::Client& client, port::Clock& clock, std::string node_name)
    : client_(client),
      clock_(clock),
      node_name_(std::move(node_name)) {}

PodTable::~PodTable() {
  ASSERT(pods_.empty());  // Actors refer to objects that are destroyed before this one.
}

PodActor* PodTable::find(std::string_view uid) const {
  const auto at = pods_.find(uid);
  return at == pods_.end() ? nullptr : at->second.get();
}

bool PodTable::is_ours(const api::Object& pod) const {
  return api::node_of(pod) == node_name_;
}

void PodTable::add(const std::string& uid, std::unique_ptr<PodActor> actor) {
  std::unique_ptr<PodActor>& slot = pods_[uid];
  ASSERT(slot == nullptr);
  slot = std::move(actor);
}

void PodTable::close() {
  for (const auto& [uid, actor] : pods_)
    actor->flush_record();
  pods_.clear();
}

void PodTable::on_node_changed() {
  for (const auto& [uid, actor] : pods_)
    actor->node_changed();
}

void PodTable::on_object_changed(const api::Object& object) {
  for (const auto& [uid, actor] : pods_) {
    if (object.ns().empty() || actor->record().ns == object.ns())
      actor->object_changed(object.kind(), object.name());
  }
}

void PodTable::wake_blocked_pods() {
  for (const auto& [uid, actor] : pods_)
    actor->wake_if_blocked();
}

std::vector<StoppablePod*> PodTable::stoppable_pods() {
  std::vector<StoppablePod*> all;
  for (const auto& [uid, actor] : pods_)
    all.push_back(actor.get());
  return all;
}

// A 404 can arrive before the watch shows the deletion. The actor stays until then, so that a late
// event does not admit its Pod again.
void PodTable::on_turn_end() {
  std::erase_if(pods_, [this](const auto& entry) {
    if (!entry.second->removed()) return false;
    if (entry.second->is_discarded()) return true;
    const PodRecord& record = entry.second->record();
    const api::ObjectRef pod = client_.state().get(api::kPod, record.ns, record.name);
    return !pod || pod->uid() != record.uid || !is_ours(*pod);
  });
  wake_blocked_pods();
}

}  // namespace coracle::node
