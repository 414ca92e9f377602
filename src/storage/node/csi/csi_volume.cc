// SPDX-License-Identifier: GPL-2.0-or-later
#include "storage/node/csi/csi_volume.h"

#include <algorithm>

#include "base/bytes.h"
#include "base/log.h"
#include "node/api/record.h"
#include "storage/node/csi/claim_expansion.h"
#include "storage/node/csi/csi_paths.h"

namespace coracle::node {
namespace {

constexpr Duration kRepublishEvery = minutes(1);
// Then a volume that is not mounted is given up without its driver, which may be uninstalled.
constexpr Duration kWaitForDriver = minutes(2);

// Otherwise the driver may still be at work.
bool is_final(const grpc::Status& status) {
  using enum grpc::StatusCode;
  constexpr grpc::StatusCode kUncertainCodes[] = {kCanceled, kDeadlineExceeded, kUnavailable,
                                                  kResourceExhausted, kAborted};
  return std::ranges::count(kUncertainCodes, status.code) == 0;
}

Result<> outcome_of(std::string_view method, const grpc::Status& status) {
  if (status.ok()) return {};
  return fail(Code::kInternal, shorten_message(join({method, ": ", status.text()})));
}

grpc::Writer path_request(const VolumeMount& mount, const std::string& path) {
  return grpc::Writer()
      .text(csi::PathRequest::kVolumeId, mount.handle)
      .text(csi::PathRequest::kPath, path);
}

VolumeStatistics read_statistics(grpc::Message reply) {
  VolumeStatistics all;
  for (const grpc::Message& usage : reply.messages(csi::StatsResponse::kUsage)) {
    const auto value = [&usage](uint32_t field) {
      return static_cast<uint64_t>(std::max<int64_t>(usage.number(field), 0));
    };
    const bool is_inodes = usage.number(csi::VolumeUsage::kUnit) == csi::VolumeUsage::kInodes;
    (is_inodes ? all.space.inodes : all.space.total) = value(csi::VolumeUsage::kTotal);
    (is_inodes ? all.space.inodes_free : all.space.available) = value(csi::VolumeUsage::kAvailable);
    (is_inodes ? all.used_inodes : all.used_bytes) = value(csi::VolumeUsage::kUsed);
  }
  return all;
}

}  // namespace

CsiVolume::CsiVolume(NodeContext& node, port::BlockDevices& devices, port::TurnEnd& owner)
    : node_(node),
      devices_(devices),
      owner_(owner),
      claim_write_(make_csi_writer(node, owner)),
      timer_(node.ports.clock.timer(*this)),
      queue_(node.ports.queues.create("csi-volume", port::Priority::kNormal)) {}

void CsiVolume::restore(const VolumeMount& mount) {
  Target& target = targets_[target_path(mount)];
  target.state = State::kRestored;
  target.is_restored = true;
  if (!mount.is_inline) staging_ = State::kRestored;
}

void CsiVolume::add(const VolumeMount& mount) {
  targets_.try_emplace(target_path(mount));
}

bool CsiVolume::is_published(const VolumeMount& mount) const {
  const auto found = targets_.find(target_path(mount));
  return found != targets_.end() && found->second.state == State::kMounted;
}

bool CsiVolume::was_published(const VolumeMount& mount) const {
  const auto found = targets_.find(target_path(mount));
  return found != targets_.end() &&
         (found->second.state == State::kMounted || found->second.is_restored);
}

bool CsiVolume::has_failed_to_unstage(const VolumeMount& mount) const {
  const auto found = targets_.find(target_path(mount));
  return found != targets_.end() && found->second.has_failed_to_unstage;
}

void CsiVolume::retry_now() {
  for (auto& [path, target] : targets_)
    target.retry.not_before = {};
}

Result<> CsiVolume::set_up(const VolumeMount& mount,
                           const CsiRequests& requests,
                           CsiPlugin& plugin) {
  Target& target = targets_[target_path(mount)];
  Retry& retry = target.retry;
  const Mono now = node_.ports.clock.now();
  needs_fs_group_ = requests.needs_fs_group();
  if (target.state == State::kMounted && !retry.error) {
    if (!requests.needs_republish()) return {};
    if (now < target.republish_at) {
      wake_at(target.republish_at);
      return {};
    }
  }
  const bool is_staging = requests.needs_staging() && staging_ != State::kMounted;
  Error pending =
      retry.error.value_or(waiting_for(is_staging ? "NodeStageVolume" : "NodePublishVolume"));
  if (!may_start(retry)) return pending;
  State& state = is_staging ? staging_ : target.state;
  if (state == State::kAbsent || state == State::kRestored) {
    run(is_staging ? make_staging_directory : make_target_parent, mount, state,
        state == State::kAbsent ? State::kDirectory : State::kUncertain, retry);
    return pending;
  }
  const grpc::Writer request = TRY(is_staging ? requests.stage() : requests.publish());
  call_mount(plugin, is_staging ? "NodeStageVolume" : "NodePublishVolume", request, state, retry);
  target.republish_at = now + kRepublishEvery;
  return pending;
}

// A Pod does not wait for this, so failures are Events of the claim.
void CsiVolume::expand(json::Node persistent_volume,
                       const CsiRequests& requests,
                       CsiPlugin& plugin) {
  std::optional<ClaimExpansion> pending =
      pending_expansion(node_.client.state(), persistent_volume);
  if (!pending || claim_write_.is_busy() || !may_start(expansion_)) return;
  if (pending->bytes <= expanded_bytes_) return claim_write_.submit(std::move(pending->completion));
  const auto report = [this, claim = pending->claim,
                       bytes = pending->bytes](const Result<>& outcome) {
    if (outcome) {
      expanded_bytes_ = bytes;
      node_.events.normal(*claim, "FileSystemResizeSuccessful",
                          "MountVolume.NodeExpandVolume succeeded");
    } else {
      node_.events.warning(*claim, "VolumeResizeFailed", outcome.error().message);
    }
    finish(expansion_, outcome);
  };
  const Result<grpc::Writer> request = requests.expand(pending->bytes);
  if (!request) return report(request.error());
  if (!plugin.info().can(csi::NodeCapability::kExpand)) return report({});
  call_ = plugin.service().call("/csi.v1.Node/NodeExpandVolume", *request, kCsiTimeout,
                                [report](const grpc::Status& status, grpc::Message) {
                                  report(outcome_of("NodeExpandVolume", status));
                                });
}

Result<> CsiVolume::tear_down(const VolumeMount& mount, CsiPlugin* plugin, bool is_expected) {
  const std::string path = target_path(mount);
  Target& target = targets_[path];
  Retry& retry = target.retry;
  const Mono now = node_.ports.clock.now();
  if (!target.released_at) retry = {};
  target.released_at = target.released_at.value_or(now);
  const bool is_staging = target.state == State::kAbsent;
  const std::string_view method = is_staging ? "NodeUnstageVolume" : "NodeUnpublishVolume";
  Error pending = retry.error.value_or(waiting_for(method));
  if (is_staging && retry.error && !std::exchange(target.has_failed_to_unstage, true))
    LOG(kWarn, "node: cannot unstage a CSI volume", kv("volume", mount.name),
        kv("error", pending.message));
  if (!may_start(retry)) return pending;
  if (is_staging && (targets_.size() > 1 || staging_ == State::kAbsent)) {
    targets_.erase(path);
    return {};
  }
  State& state = is_staging ? staging_ : target.state;
  if (plugin == nullptr && is_expected && state != State::kDirectory &&
      now < *target.released_at + kWaitForDriver) {
    wake_at(*target.released_at + kWaitForDriver);
    return unregistered_driver(mount.driver);
  }
  if (state == State::kDirectory || plugin == nullptr ||
      (is_staging && !plugin->info().can(csi::NodeCapability::kStage)))
    run(is_staging ? remove_staging_directory : remove_target, mount, state, State::kAbsent, retry);
  else
    call_unmount(*plugin, method, mount, state, retry);
  return plugin == nullptr && retry.error ? unregistered_driver(mount.driver) : pending;
}

std::optional<VolumeStatistics> CsiVolume::statistics(const VolumeMount& mount, CsiPlugin& plugin) {
  const Mono now = node_.ports.clock.now();
  if (now < statistics_due_ || !is_published(mount) ||
      !plugin.info().can(csi::NodeCapability::kStatistics))
    return statistics_;
  statistics_due_ = now + kCsiTimeout;
  statistics_call_ = plugin.service().call(
      "/csi.v1.Node/NodeGetVolumeStats", path_request(mount, target_path(mount)), kCsiTimeout,
      [this, now](const grpc::Status& status, grpc::Message reply) {
        statistics_due_ = now + kVolumeStatisticsLife;
        statistics_ = status.ok() ? std::optional(read_statistics(reply)) : std::nullopt;
      });
  return statistics_;
}

bool CsiVolume::may_start(const Retry& retry) {
  if (call_ != nullptr || job_.is_pending()) return false;
  if (node_.ports.clock.now() >= retry.not_before) return true;
  wake_at(retry.not_before);
  return false;
}

void CsiVolume::wake_at(Mono at) {
  wake_at_ = timer_->armed() ? std::min(wake_at_, at) : at;
  timer_->arm(wake_at_);
}

void CsiVolume::on_alarm(port::Timer&) {
  node_.ports.clock.at_turn_end(owner_);
}

// The back-off stays after a success: the next step may fail and lead back to this one.
void CsiVolume::finish(Retry& retry, Result<> outcome) {
  call_.reset();
  retry.error.reset();
  if (!outcome) {
    retry.error = std::move(outcome).error();
    retry.not_before = node_.ports.clock.now() + retry.backoff.next();
  }
  node_.ports.clock.at_turn_end(owner_);
}

// No target is removed while an operation is in progress, so the references stay valid.
void CsiVolume::run(
    PathOperation operation, const VolumeMount& mount, State& state, State next, Retry& retry) {
  queue_->submit(
      job_, port::make_job(
                port::IfCancelled::kSkip,
                [operation, &disk = node_.disk, mount, root = node_.options.kubelet_directory] {
                  return operation(disk, mount, root);
                },
                [this, &state, next, &retry](Result<> outcome) {
                  if (outcome)
                    state = next;
                  else if (next == State::kAbsent)
                    state = State::kUncertain;  // The driver has left something there.
                  finish(retry, std::move(outcome));
                }));
}

void CsiVolume::call_mount(CsiPlugin& plugin,
                           std::string_view method,
                           const grpc::Writer& request,
                           State& state,
                           Retry& retry) {
  const auto done = [=, this, &state, &retry](const grpc::Status& status, grpc::Message) {
    if (status.ok())
      state = State::kMounted;
    else if (state == State::kDirectory && !is_final(status))
      state = State::kUncertain;
    finish(retry, outcome_of(method, status));
  };
  call_ = plugin.service().call(join({"/csi.v1.Node/", method}), request, kCsiTimeout, done);
}

void CsiVolume::call_unmount(CsiPlugin& plugin,
                             std::string_view method,
                             const VolumeMount& mount,
                             State& state,
                             Retry& retry) {
  const std::string path = &state == &staging_ ? staging_path(mount) : target_path(mount);
  const auto done = [=, this, &state, &retry](const grpc::Status& status, grpc::Message) {
    if (status.code == grpc::StatusCode::kNotFound)
      return unmount(translate_kubelet_path(path, node_.options.kubelet_directory), state, retry);
    if (status.ok()) state = State::kDirectory;
    finish(retry, outcome_of(method, status));
  };
  state = State::kRestored;
  call_ = plugin.service().call(join({"/csi.v1.Node/", method}), path_request(mount, path),
                                kCsiTimeout, done);
}

// A driver that has deleted a volume, or has lost its records, will never unmount it.
void CsiVolume::unmount(std::string path, State& state, Retry& retry) {
  const auto work = [&devices = devices_, path = std::move(path)] { return devices.unmount(path); };
  const auto done = [this, &state, &retry](Result<> outcome) {
    if (outcome) state = State::kDirectory;
    finish(retry, std::move(outcome));
  };
  queue_->submit(job_, port::make_job(port::IfCancelled::kSkip, work, done));
}

}  // namespace coracle::node
