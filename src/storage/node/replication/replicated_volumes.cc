// SPDX-License-Identifier: GPL-2.0-or-later
#include "storage/node/replication/replicated_volumes.h"

#include "api/skim.h"
#include "base/log.h"

namespace coracle::node {
namespace {

constexpr Duration kDrbdPoll = seconds(1);

struct ReplicaGauge {
  std::string_view name;
  uint64_t (*value)(const DrbdStatus&);
  std::string_view help;
};
constexpr ReplicaGauge kReplicaGauges[] = {
    {"coracle_replica_in_sync",
     [](const DrbdStatus& drbd) -> uint64_t {
       return drbd.has_peer() && drbd.disk == DrbdDisk::kUpToDate &&
              drbd.peer_disk == DrbdDisk::kUpToDate;
     },
     "1 if both replicas of a claim are connected and up to date."},
    {"coracle_replica_suspended",
     [](const DrbdStatus& drbd) -> uint64_t { return drbd.is_suspended; },
     "1 while writes wait for the store to record the loss of the other replica."},
    {"coracle_replica_out_of_sync_bytes",
     [](const DrbdStatus& drbd) { return drbd.out_of_sync_bytes; },
     "Bytes that a resync has yet to compare."},
};

}  // namespace

ReplicatedVolumes::ReplicatedVolumes(NodeContext& node,
                                     NodeVolumes& volumes,
                                     KeptData& kept,
                                     port::BlockDevices& devices,
                                     port::ReplicationFilter& filter)
    : node_(node),
      volumes_(volumes),
      kept_(kept),
      devices_(devices),
      filter_(filter),
      poll_(node.ports.clock.timer(*this)) {}

ReplicaActor& ReplicatedVolumes::actor_of(const std::string& volume) {
  std::unique_ptr<ReplicaActor>& actor = actors_[volume];
  port::TurnEnd& owner = *this;
  if (actor == nullptr)
    actor = std::make_unique<ReplicaActor>(node_, volumes_, kept_, devices_, volume, owner);
  return *actor;
}

void ReplicatedVolumes::restore(const VolumeMount& mount) {
  if (!mount.is_inline) actor_of(mount.name).restore_user(mount.user);
}

void ReplicatedVolumes::start() {
  for (const std::string* directory : {&node_.data_directory, &node_.run_directory}) {
    const Result<std::vector<std::string>> volumes =
        node_.disk.list(*directory + kReplicasDirectory);
    for (size_t i = 0; volumes && i < volumes->size(); ++i) {
      if ((*volumes)[i] != kPrivateDirectory) actor_of((*volumes)[i]);
    }
  }
  api::for_each(node_.client.state(), api::kPersistentVolume, {},
                [this](const api::ObjectRef& volume) { look_at(*volume); });
}

void ReplicatedVolumes::look_at(const api::Object& volume) {
  const std::string name(volume.name());
  const std::optional<api::ReplicationRecord> record = api::replication_of(volume);
  if (record &&
      (record->on(node_.options.node_name) != nullptr || with_former_files_.contains(name)))
    actor_of(name);
}

void ReplicatedVolumes::on_change(const api::Change& change) {
  if (&change.after->kind() != &api::kPersistentVolume) return;
  const std::string name(change.after->name());
  if (const auto known = actors_.find(name); known != actors_.end())
    known->second->see(node_.client.state().get(api::kPersistentVolume, {}, name));
  else
    look_at(*change.after);
}

Result<> ReplicatedVolumes::set_up(const VolumeMount& mount, const MountRequest& request) {
  if (mount.is_inline || mount.is_block)
    return fail(Code::kBadRequest, "a replicated volume must be a claim of mode Filesystem");
  return actor_of(mount.name).acquire(mount.user, !request.pod);
}

Result<> ReplicatedVolumes::tear_down(const VolumeMount& mount) {
  const auto known = actors_.find(mount.name);
  return known == actors_.end() || mount.is_inline ? Result<>()
                                                   : known->second->release(mount.user);
}

MountedVolume ReplicatedVolumes::locate(const VolumeMount& mount) const {
  return {mount.name, ReplicaPaths(node_.data_directory, node_.run_directory, mount.name).content(),
          true};
}

std::optional<VolumeStatistics> ReplicatedVolumes::statistics(const VolumeMount& mount) {
  return actor_of(mount.name).statistics();
}

void ReplicatedVolumes::write_metrics(metrics::Text& out) const {
  for (const ReplicaGauge& gauge : kReplicaGauges) {
    out.family(gauge.name, metrics::Type::kGauge, gauge.help);
    for (const auto& [name, actor] : actors_) {
      if (!actor->volume()) continue;
      const std::string_view claim = api::skim_value(actor->volume()->text(), {"spec", "claimRef"});
      out.sample(metrics::labels({{"namespace", api::skim(claim, {"namespace"})},
                                  {"persistentvolume", name},
                                  {"persistentvolumeclaim", api::skim(claim, {"name"})}}),
                 gauge.value(actor->drbd()));
    }
  }
}

// Until the state is confirmed, it may be older than what this node has done. DRBD goes on
// meanwhile, and suspends writes if it must.
void ReplicatedVolumes::on_turn_end() {
  if (!actors_.empty()) poll_->arm(node_.ports.clock.now() + kDrbdPoll);
  const Result<std::string> status = node_.disk.read_file(kDrbdStatusPath);
  if (!status && status.error().code != Code::kNotFound) return;
  const std::string_view drbd_status = status ? std::string_view(*status) : std::string_view();
  if (!node_.is_confirmed) {
    for (const auto& [name, actor] : actors_)
      actor->abort_if_overdue(drbd_status);
    return;
  }
  std::vector<port::ReplicationLink> links;
  for (const auto& [name, actor] : actors_) {
    if (const std::optional<port::ReplicationLink> link = actor->link()) links.push_back(*link);
  }
  const Result<> filter = filter_.apply(links, node_.options.bridge);
  std::erase_if(actors_, [&](const auto& each) {
    ReplicaActor& actor = *each.second;
    actor.step(drbd_status, filter);
    if (!actor.is_finished()) return false;
    if (!actor.has_files())
      with_former_files_.erase(each.first);
    else if (with_former_files_.insert(each.first).second)
      LOG(kWarn, "node: keeping the file of a former replica",
          kv("path", node_.data_directory + kReplicasDirectory + "/" + each.first));
    return true;
  });
}

}  // namespace coracle::node
