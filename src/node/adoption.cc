// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/adoption.h"

#include "api/quarantine/quarantine.h"
#include "network/api/links.h"
#include "node/api/static_manifests.h"
#include "node/disk/record_file.h"
#include "node/logs/log_links.h"
#include "node/pod/pod_actor.h"

namespace coracle::node {

namespace {

// Whatever runs there is ended; a pod that is still to run starts anew.
PodRecord torn_record(const NodeContext& node, const std::string& uid) {
  PodRecord record;
  api::for_each(node.client.state(), api::kPod, {}, [&](const api::ObjectRef& pod) {
    json::Tree tree;
    if (pod->uid() == uid) record = new_record(pod->parse(tree), node.ports.clock.wall());
  });
  record.uid = uid;
  record.phase = Phase::kRunning;
  record.torn = true;
  return record;
}

void adopt_directory(const PodDependencies& dependencies, const std::string& uid) {
  NodeContext& node = dependencies.context.node;
  PodTable& pods = dependencies.context.pods;
  const Result<std::string> text =
      read_pod_record(node.ports.disk, node.pod_directory(uid), node.pod_run_directory(uid));
  Result<PodRecord> record = text ? parse_record(*text) : Result<PodRecord>(text.error());
  if (!record || record->uid != uid) record = torn_record(node, uid);
  const api::State& state = node.client.state();
  const api::ObjectRef pod = state.get(api::kPod, record->ns, record->name);
  const bool is_unreadable = !pod && !state.lacks(api::kPod, record->ns, record->name);
  if (pod && is_static_uid(uid) && !text) {
    // It has its directory, with its manifest, before it is admitted.
    const Result<std::vector<std::string>> files = node.ports.disk.list(node.pod_directory(uid));
    if (files && files->size() == 1) return;
  }
  auto actor = std::make_unique<PodActor>(dependencies, std::move(*record));
  const api::ObjectWork work("kubelet", state,
                             {&api::kPod, actor->record().ns, actor->record().name});
  const bool is_same_pod = pod && pod->uid() == uid && pods.is_ours(*pod);
  if (is_same_pod && !work.is_quarantined())
    actor->see(pod);
  else if (is_same_pod || (!is_static_uid(uid) && (is_unreadable || !node.is_confirmed)))
    actor->spare();
  else
    actor->lose();
  link_logs(node, actor->record());
  actor->adopt();
  pods.add(uid, std::move(actor));
}

}  // namespace

Result<> adopt_pods(const PodDependencies& dependencies) {
  const NodeContext& node = dependencies.context.node;
  dependencies.sandbox.link_names.adopt(TRY(list_pod_links(node.ports.links, node.options.bridge)));
  const std::vector<std::string> names =
      TRY(node.ports.disk.list(node.options.data_directory + "/pods"));
  for (const std::string& uid : names)
    adopt_directory(dependencies, uid);
  if (dependencies.running.open()) return {};
  // Older releases kept only the records.
  for (const auto& [uid, actor] : dependencies.context.pods.all()) {
    const PodRecord& record = actor->record();
    if (record.phase < Phase::kStopping && !record.gone) dependencies.running.add(uid);
  }
  return {};
}

void remove_orphans(NodeContext& node, const PodTable& pods, const PodLinkNames& link_names) {
  remove_orphaned_logs(node, node.ports.volume_queue());
  for (const std::string& uid : node.cgroups.pods()) {
    if (pods.find(uid) == nullptr) node.cgroups.remove_pod(uid);
  }
  if (Result<std::vector<std::string>> links =
          list_pod_links(node.ports.links, node.options.bridge)) {
    for (const auto& [uid, actor] : pods.all())
      std::erase(*links, link_names.name_of(uid));
    for (const std::string& link : *links)
      static_cast<void>(node.ports.links.remove_link(link));
  }
  const Result<std::vector<std::string>> runs =
      node.ports.disk.list(node.options.run_directory + "/pods");
  for (const std::string& uid : runs ? *runs : std::vector<std::string>()) {
    if (pods.find(uid) == nullptr)
      remove_later(node.ports.volume_queue(), node.ports.disk, node.pod_run_directory(uid));
  }
}

}  // namespace coracle::node
