// SPDX-License-Identifier: GPL-2.0-or-later
#include "storage/node/replication/replica_actor.h"

#include <algorithm>

#include "api/network/pod_encryption.h"
#include "api/skim.h"
#include "base/bytes.h"
#include "base/log_problems.h"
#include "base/search.h"
#include "storage/node/replication/kept_replicas.h"

namespace coracle::node {
namespace {

constexpr Duration kPeerDemotionWait = seconds(10);
constexpr Duration kSuspensionMax = minutes(3);
constexpr Duration kReplicaReportPause = seconds(3);  // Each is a write to every server's flash.
constexpr Duration kProposalRetryMax = seconds(1);    // Writes may be suspended meanwhile.

constexpr std::array<std::string_view, kReplicaStepCount> kReplicaStepNames = {
    "record its state",
    "create",
    "attach",
    "initialize",
    "connect",
    "disconnect",
    "enable fencing",
    "continue alone",
    "mark as ahead",
    "mark as in sync",
    "promote",
    "demote",
    "abort writes",
    "detach",
    "grow",
    "remove a former replica",
    "set aside",
    "format",
    "mount",
    "unmount",
    "grow the file system"};

// These may be needed again at once although they have succeeded, such as with a failing disk.
Duration pause_after(ReplicaStep step) {
  if (step == ReplicaStep::kDetach) return seconds(30);
  if (step == ReplicaStep::kGrowDevice) return seconds(20);
  return step == ReplicaStep::kConnect ? seconds(2) : Duration();
}

Duration held_for(bool condition, std::optional<Mono>& since, Mono now) {
  since = condition ? std::optional(since.value_or(now)) : std::nullopt;
  return now - since.value_or(now);
}

bool is_device_mounted(port::Disk& disk, int64_t minor) {
  const Result<std::string> mounts = disk.read_file("/proc/self/mountinfo");
  return mounts && contains(*mounts, join({" - ext4 /dev/drbd", std::to_string(minor), " "}));
}

}  // namespace

ReplicaActor::ReplicaActor(NodeContext& node,
                           NodeVolumes& volumes,
                           KeptData& kept,
                           port::BlockDevices& devices,
                           const std::string& volume,
                           port::TurnEnd& owner)
    : node_(node),
      volumes_(volumes),
      kept_(kept),
      devices_(devices),
      owner_(owner),
      paths_(node.data_directory, node.run_directory, volume),
      device_queue_(node.ports.queues.create("replica", port::Priority::kNormal)),
      file_system_queue_(node.ports.queues.create("replica-mount", port::Priority::kNormal)),
      writer_(
          node.client,
          node.ports.clock,
          {{milliseconds(500), kProposalRetryMax}, "node: cannot record the state of a replica"},
          [this] { node_.ports.clock.at_turn_end(owner_); }) {
  state_.node = node.options.node_name;
  state_.attachment = read_attachment(node.disk, paths_);
  state_.is_mounted =
      !state_.attachment.session.empty() && is_device_mounted(node.disk, state_.attachment.minor);
  see(node.client.state().get(api::kPersistentVolume, {}, volume));
  choose_address();
}

void ReplicaActor::see(api::ObjectRef volume) {
  const int64_t pair = record_ ? record_->newest_id() : -1;
  volume_ = std::move(volume);
  record_ = volume_ ? api::replication_of(*volume_) : std::nullopt;
  if (record_) {
    state_.capacity_bytes = std::max(
        record_->file_system_bytes,
        api::replicated_bytes(api::skim(volume_->text(), {"spec", "capacity", "storage"})));
    if (record_->newest_id() != pair) {
      has_listed_files_ = false;
      report_ = {};
    }
  }
  node_.ports.clock.at_turn_end(owner_);
}

bool ReplicaActor::is_finished() const {
  return !has_steps_ && own() == nullptr && !state_.drbd.exists && users_.empty() &&
         !device_job_.is_pending();
}

// What goes between the gateways of two Pod ranges passes WireGuard. A Node that is missing changes
// nothing, so that nothing falls back to clear text.
void ReplicaActor::choose_address() {
  const api::State& state = node_.client.state();
  const api::ObjectRef self = state.get(api::kNode, {}, state_.node);
  const api::ObjectRef peer = own() != nullptr
                                  ? state.get(api::kNode, {}, record_->peer_of(state_.node).node)
                                  : api::ObjectRef();
  const std::string gateway = node_.options.pod_cidr.primary().nth(1).text();
  bool is_encrypted = own() != nullptr && own()->address == gateway;
  if (self && peer) {
    const std::optional<api::WireGuardRecord> record = api::wireguard_record(*peer);
    is_encrypted = api::is_encrypting(*self) && api::is_encrypting(*peer) &&
                   (!record || record->carries_replicas);
  }
  state_.address = is_encrypted ? gateway : node_.node_ip.substr(0, node_.node_ip.find(','));
}

std::optional<port::ReplicationLink> ReplicaActor::link() const {
  if (own() == nullptr) return std::nullopt;
  const std::optional<Ip> address = parse_ip(state_.address);
  const std::optional<Ip> peer = parse_ip(record_->peer_of(state_.node).address);
  if (!address || !peer || address->is_ip6() != peer->is_ip6()) return std::nullopt;
  return port::ReplicationLink{*address, *peer, record_->port()};
}

Result<> ReplicaActor::acquire(const std::string& user, bool is_transfer) {
  const auto [entry, is_new] = users_.try_emplace(user, User{is_transfer});
  if (is_new) node_.ports.clock.at_turn_end(owner_);
  is_released_ = false;
  if (access_) entry->second.has_access = true;
  return access_;
}

// The last user waits until the other node can take the volume.
Result<> ReplicaActor::release(const std::string& user) {
  if (users_.erase(user) > 0) node_.ports.clock.at_turn_end(owner_);
  if (!users_.empty() || is_released_ || state_.attachment.session.empty()) return {};
  if (report_.problem.empty()) return waiting_for("the replica to be demoted");
  return fail(Code::kIo, report_.problem);
}

std::optional<VolumeStatistics> ReplicaActor::statistics() {
  const Mono now = node_.ports.clock.now();
  if (!access_ || statistics_job_.is_pending() || now < statistics_due_) return statistics_;
  statistics_due_ = now + kVolumeStatisticsLife;
  file_system_queue_->submit(
      statistics_job_,
      port::make_job(
          port::IfCancelled::kSkip,
          [&disk = node_.disk, path = paths_.content()] { return disk.space(path); },
          [this](const Result<port::Space>& space) {
            statistics_.reset();
            if (space)
              statistics_ = {*space, space->total - space->available,
                             space->inodes - space->inodes_free};
          }));
  return statistics_;
}

void ReplicaActor::step(std::string_view drbd_status, const Result<>& filter) {
  if (device_job_.is_pending() || writer_.is_writing()) return;
  if (!has_listed_files_) return list_files();
  observe(drbd_status);
  const ReplicaPlan plan = plan_replica(record_ ? &*record_ : nullptr, state_);
  has_steps_ = !plan.steps.empty();
  update_report(plan);
  update_access(plan);
  const Mono now = node_.ports.clock.now();
  for (const ReplicaStep step : plan.steps) {
    if (step == ReplicaStep::kPropose && writer_.is_paused()) continue;
    if (now >= attempts(step).not_before) return start(step, plan, filter);
  }
  if (own() == nullptr || own()->report == report_ || now < report_not_before_) return;
  report_not_before_ = now + kReplicaReportPause;
  api::ReplicationRecord same = *record_;
  ++same.revision;
  submit(proposal_call(std::move(same)));
}

void ReplicaActor::abort_if_overdue(std::string_view drbd_status) {
  if (device_job_.is_pending()) return;
  observe(drbd_status);
  if (state_.is_suspension_overdue && state_.drbd.is_primary && !state_.is_aborted &&
      node_.ports.clock.now() >= attempts(ReplicaStep::kAbort).not_before)
    start(ReplicaStep::kAbort, {}, {});
}

// A directory that cannot be read is not an empty one. The next poll tries again.
void ReplicaActor::list_files() {
  has_listed_files_ = true;
  device_queue_->submit(
      device_job_,
      port::make_job(
          port::IfCancelled::kSkip,
          [&disk = node_.disk, paths = paths_, id = own() != nullptr ? own()->id : -1,
           newest = record_ ? record_->newest_id() : 0] {
            return list_replica_files(disk, paths, id, newest);
          },
          [this](const Result<ReplicaFiles>& files) {
            if (files) {
              state_.files = *files;
              return node_.ports.clock.at_turn_end(owner_);
            }
            has_listed_files_ = false;
            if (std::exchange(report_.problem, files.error().message) != files.error().message)
              LOG(kWarn, "node: cannot list a replica's files", kv("error", report_.problem));
          }));
}

void ReplicaActor::observe(std::string_view drbd_status) {
  const Mono now = node_.ports.clock.now();
  choose_address();
  const ReplicaAttachment& attachment = state_.attachment;
  state_.drbd =
      attachment.session.empty() ? DrbdStatus() : parse_drbd_status(drbd_status, attachment.minor);
  state_.is_used = !users_.empty();
  state_.is_file_system_busy = file_system_job_.is_pending();
  state_.is_confirmed = state_.is_confirmed && volume_ && volume_->version() == confirmed_version_;
  const bool waits_for_peer =
      state_.is_used && state_.drbd.is_peer_primary && record_ && record_->primary == state_.node;
  state_.is_peer_overdue = held_for(waits_for_peer, waits_for_peer_since_, now) > kPeerDemotionWait;
  state_.is_suspension_overdue =
      held_for(state_.drbd.is_suspended, suspended_since_, now) > kSuspensionMax;
  state_.device_bytes = state_.capacity_bytes;
  if (!record_ || record_->file_system_bytes == state_.capacity_bytes) return;
  const Result<std::string> sectors =
      node_.disk.read_file(join({"/sys/block/drbd", std::to_string(attachment.minor), "/size"}));
  state_.device_bytes = sectors ? parse_signed(trim(*sectors)).value_or(0) * 512 : 0;
}

void ReplicaActor::update_report(const ReplicaPlan& plan) {
  const DrbdStatus& drbd = state_.drbd;
  report_.is_requested =
      std::ranges::any_of(users_, [](const auto& each) { return each.second.is_transfer; });
  report_.is_connected = drbd.has_peer();
  report_.is_removed = record_ && record_->is_deleted && !drbd.exists && !state_.files.has_any;
  const bool is_syncing =
      drbd.connection == DrbdConnection::kSyncing && drbd.disk == DrbdDisk::kInconsistent;
  sync_total_bytes_ =
      is_syncing ? std::max({sync_total_bytes_, drbd.out_of_sync_bytes, uint64_t{1}}) : 0;
  report_.sync_percent = drbd.disk == DrbdDisk::kInconsistent ? 0 : -1;
  if (is_syncing)
    report_.sync_percent = static_cast<int64_t>((sync_total_bytes_ - drbd.out_of_sync_bytes) * 20 /
                                                sync_total_bytes_ * 5);
  // A proposal often only precedes another attempt at a step that has failed.
  if (plan.problem.empty() && std::ranges::count(plan.steps, ReplicaStep::kPropose) > 0) return;
  report_.problem = plan.problem;
  for (const ReplicaStep step : plan.steps) {
    if (report_.problem.empty()) report_.problem = attempts(step).error;
  }
  const bool is_contradicted = state_.files.is_ahead && own() != nullptr && !own()->is_current;
  report_.is_lost = !report_.problem.empty() && !is_contradicted &&
                    (!drbd.exists || drbd.disk == DrbdDisk::kFailed);
}

void ReplicaActor::update_access(const ReplicaPlan& plan) {
  const auto check = [&]() -> Result<> {
    if (plan.is_ready) return {};
    if (!record_)
      return fail(Code::kNotFound,
                  join({"the PersistentVolume has no valid annotation ", api::kReplication}));
    if (own() == nullptr) return fail(Code::kConflict, "this node has no replica; delete the Pod");
    if (!report_.problem.empty())
      return fail(Code::kIo, "the replica on this node: " + report_.problem);
    if (!record_->primary.empty() && record_->primary != state_.node)
      return waiting_for(join({"node ", record_->primary, " to release the volume"}));
    if (!record_->is_formatted) return waiting_for("both replicas to be created");
    if (own()->needs_comparison)
      return waiting_for(join(
          {"node ", record_->peer_of(state_.node).node, ", whose replica may have later writes"}));
    return waiting_for(own()->is_current ? "the replica to be promoted"
                                         : "the outdated replica to be synced");
  };
  Result<> access = check();
  const bool is_proposal_due = std::ranges::count(plan.steps, ReplicaStep::kPropose) > 0 &&
                               !attempts(ReplicaStep::kPropose).backoff.is_active();
  const bool is_released = !state_.drbd.is_primary && !is_proposal_due;
  if (is_released != is_released_ || access.has_value() != access_.has_value() ||
      (!access && access.error().message != access_.error().message))
    volumes_.on_volumes_changed();
  access_ = std::move(access);
  is_released_ = is_released;
}

Result<DrbdTask> ReplicaActor::make_task(ReplicaStep step, const Result<>& filter) {
  DrbdTask task{paths_, state_.attachment, record_.value_or(api::ReplicationRecord()), state_.node,
                state_.capacity_bytes};
  if (!state_.drbd.exists)
    task.attachment = {own() != nullptr ? own()->id : -1, task.record.index,
                       std::to_string(node_.ports.random.next())};
  if (step == ReplicaStep::kAbort) {
    for (const auto& [name, user] : users_) {
      if (!user.has_access || user.is_transfer) continue;
      task.cgroups.push_back(node_.cgroups.directory(node_.cgroups.pod_path(name)));
      volumes_.users().on_volume_lost(name, task.record.is_current_on(state_.node));
    }
  }
  if (step != ReplicaStep::kConnect) return task;
  TRY(filter);
  if (!link()) return fail(Code::kInvalid, "the two nodes have no addresses of the same family");
  const api::ObjectRef secret = node_.client.state().get(
      api::kSecret, api::kReplicationSecretNamespace, record_->secret_name(volume_->name()));
  if (secret) task.secret = api::skim(secret->text(), {"data", "secret"});
  if (task.secret.empty()) return waiting_for("the Secret of the replicas");
  return task;
}

void ReplicaActor::start(ReplicaStep step, const ReplicaPlan& plan, const Result<>& filter) {
  if (step == ReplicaStep::kKeepAll) return keep_all();
  Result<DrbdTask> task = make_task(step, filter);
  if (!task) return finish(step, task.error());
  const bool is_proposal = step == ReplicaStep::kPropose;
  auto work = [&disk = node_.disk, &devices = devices_, owned = std::move(*task), step] {
    return DrbdDevice(disk, devices, owned).perform(step);
  };
  auto done = [this, step, bytes = state_.capacity_bytes,
               call = is_proposal ? proposal_call(plan.proposal)
                                  : api::Call()](const Result<>& outcome) {
    if (outcome && step == ReplicaStep::kPropose) return submit(call);
    if (outcome && step == ReplicaStep::kGrowFileSystem) state_.grown_bytes = bytes;
    finish(step, outcome);
  };
  auto job = port::make_job(port::IfCancelled::kSkip, std::move(work), std::move(done));
  if (uses_file_system(step))
    file_system_queue_->submit(file_system_job_, std::move(job));
  else
    device_queue_->submit(device_job_, std::move(job));
}

void ReplicaActor::keep_all() {
  json::Tree tree;
  DeletedVolume volume{DirectoryOwner::of_volume(volume_->parse(tree)), *record_, state_.node,
                       rfc3339(node_.ports.clock.wall())};
  auto work = [store = KeptStore(node_.disk, node_.options), paths = paths_,
               deleted = std::move(volume)] { return keep_replicas(store, paths, deleted); };
  auto done = [this](const Result<>& outcome) {
    kept_.on_data_kept();
    finish(ReplicaStep::kKeepAll, outcome);
  };
  device_queue_->submit(device_job_,
                        port::make_job(port::IfCancelled::kSkip, std::move(work), std::move(done)));
}

void ReplicaActor::finish(ReplicaStep step, const Result<>& outcome) {
  note_step(step, outcome.has_value(), state_);
  if (uses_file_system(step)) {
    state_.is_mounted = is_device_mounted(node_.disk, state_.attachment.minor);
  } else {
    state_.attachment = read_attachment(node_.disk, paths_);
    has_listed_files_ = false;
  }
  node_.ports.clock.at_turn_end(owner_);
  const std::string_view name = kReplicaStepNames[static_cast<size_t>(step)];
  const std::string_view volume = std::string_view(paths_.run).substr(paths_.run.rfind('/') + 1);
  Attempts& tried = attempts(step);
  if (outcome) {
    if (step != ReplicaStep::kConnect)
      LOG(kInfo, "node: replica step", kv("volume", volume), kv("step", name));
    tried = {};
    tried.not_before = node_.ports.clock.now() + pause_after(step);
    return;
  }
  // A first failure is often a race with the peer.
  const bool is_repeated = tried.backoff.is_active();
  tried.not_before = node_.ports.clock.now() + tried.backoff.next();
  const std::string error = join({"cannot ", name, ": ", outcome.error().message});
  if (is_repeated && std::exchange(tried.error, error) != error)
    log_unreported("node: replica step failed", {kv("volume", volume), kv("error", error)});
}

api::Call ReplicaActor::proposal_call(api::ReplicationRecord proposal) const {
  proposal.on(state_.node)->report = report_;
  return api::replication_call(*volume_, proposal);
}

void ReplicaActor::submit(api::Call call) {
  state_.is_confirmed = false;
  state_.has_open_proposal = true;
  writer_.submit(std::move(call), {this, &ReplicaActor::on_answer});
}

void ReplicaActor::on_answer(Result<api::ObjectRef> answer) {
  node_.ports.clock.at_turn_end(owner_);
  if (!answer || !*answer) return;
  attempts(ReplicaStep::kPropose) = {};
  state_.is_confirmed = true;
  state_.has_open_proposal = false;
  confirmed_version_ = (*answer)->version();
  if (volume_ && volume_->version() < confirmed_version_) see(*answer);
}

}  // namespace coracle::node
