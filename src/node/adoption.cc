// SPDX-License-Identifier: GPL-2.0-or-later
// What the agent finds of the one before it: pods that go on, and what none of them owns.
#include <algorithm>

#include "api/quarantine/quarantine.h"
#include "base/log.h"
#include "node/agent.h"
#include "node/disk/record_file.h"
#include "node/log_links.h"
#include "node/runtime/links.h"
#include "node/static_pod/static_manifests.h"

namespace coracle::node {

Result<> Agent::adopt_all() {
  const std::vector<std::string> names = TRY(ports_.disk.list(options_.data_directory + "/pods"));
  for (const std::string& uid : names)
    adopt_directory(uid);
  if (running_.open()) return {};
  // Older releases kept only the records.
  for (const auto& [uid, actor] : pods_) {
    const PodRecord& record = actor->record();
    if (record.phase < Phase::kStopping && !record.gone) running_.add(uid);
  }
  return {};
}

void Agent::adopt_directory(const std::string& uid) {
  const Result<std::string> text =
      read_pod_record(ports_.disk, around_.pod_directory(uid), around_.pod_run_directory(uid));
  Result<PodRecord> record = text ? parse_record(*text) : Result<PodRecord>(text.error());
  if (!record || record->uid != uid) record = torn_record(uid);
  const api::State& state = client_.state();
  const api::ObjectRef pod = state.get(api::kPod, record->ns, record->name);
  const bool is_unreadable = !pod && !state.lacks(api::kPod, record->ns, record->name);
  if (pod && is_static_uid(uid) && !text) {
    // It has its directory, with its manifest, before it is admitted.
    const Result<std::vector<std::string>> files = ports_.disk.list(around_.pod_directory(uid));
    if (files && files->size() == 1) return;
  }
  auto actor = std::make_unique<PodActor>(around_, std::move(*record));
  const api::ObjectWork work("kubelet", state,
                             {&api::kPod, actor->record().ns, actor->record().name});
  const bool is_same_pod = pod && pod->uid() == uid && is_ours(*pod);
  if (is_same_pod && !work.is_quarantined())
    actor->see(pod);
  else if (is_same_pod || (!is_static_uid(uid) && (is_unreadable || !options_.is_confirmed)))
    actor->spare();
  else
    actor->lose();
  link_logs(around_, actor->record());
  actor->adopt();
  pods_.emplace(uid, std::move(actor));
}

// Whatever runs there is ended; a pod that is still to run starts anew.
PodRecord Agent::torn_record(const std::string& uid) const {
  PodRecord record;
  api::for_each(client_.state(), api::kPod, {}, [&](const api::ObjectRef& pod) {
    json::Tree tree;
    if (pod->uid() == uid) record = new_record(pod->parse(tree), ports_.clock.wall());
  });
  record.uid = uid;
  record.phase = Phase::kRunning;
  record.torn = true;
  return record;
}

void Agent::remove_orphans() {
  remove_orphaned_logs(around_, ports_.volume_queue());
  for (const std::string& uid : cgroups_.pods()) {
    if (find(uid) == nullptr) cgroups_.remove_pod(uid);
  }
  const std::string prefix = pod_link_prefix(options_.bridge);
  const Result<std::vector<std::string>> links = ports_.links.links_with_prefix(prefix);
  for (const std::string& link : links ? *links : std::vector<std::string>()) {
    const bool known = std::ranges::any_of(
        pods_, [&](const auto& pod) { return pod_link_name(options_.bridge, pod.first) == link; });
    if (!known) static_cast<void>(ports_.links.remove_link(link));
  }
  const Result<std::vector<std::string>> runs = ports_.disk.list(options_.run_directory + "/pods");
  for (const std::string& uid : runs ? *runs : std::vector<std::string>()) {
    if (find(uid) == nullptr)
      remove_later(ports_.volume_queue(), ports_.disk, around_.pod_run_directory(uid));
  }
}

}  // namespace coracle::node
