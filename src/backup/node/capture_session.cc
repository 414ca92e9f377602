// SPDX-License-Identifier: GPL-2.0-or-later
#include "backup/node/capture_session.h"

#include "api/skim.h"
#include "storage/api/replication.h"

namespace coracle::backup {
namespace {

constexpr size_t kSessionBytes = 3 * 1024 * 1024;
constexpr size_t kBytesPerClaim = 1024 * 1024;
constexpr size_t kSendingExportBytes = 2 * 1024 * 1024;  // It lists no directories any more.
constexpr Duration kPodPoll = milliseconds(200);
constexpr Duration kStallMax = seconds(60);
constexpr Duration kThawTime = seconds(1);

ClaimPlace place_of(const api::Object& volume, std::string path) {
  json::Tree tree;
  const json::Node root = volume.parse(tree);
  const bool is_replicated = api::is_replicated(volume);
  const bool is_network = bool{root["spec"]["nfs"]};
  return {.path = std::move(path),
          .claim = std::string(root["spec"]["claimRef"]["name"].string()),
          .sharing = is_network                               ? Sharing::kNetwork
                     : is_replicated || api::is_movable(root) ? Sharing::kNobody
                                                              : Sharing::kHost,
          .is_local_disk = !is_network && !is_replicated};
}

}  // namespace

std::string manifest_directory(const std::string& data_directory) {
  return data_directory + "/backup-cache/claims";
}

// Progress is counted in KiB.
Result<> CaptureSession::JobClock::check() {
  context_.set_progress(++checks_ * 1024);
  return context_.check_cancelled();
}

CaptureSession::CaptureSession(const SessionContext& context, StepCallback on_step_done)
    : host_(context.host),
      pods_(context.pods),
      freezer_(context.freezer),
      owner_(context.owner),
      on_step_done_(std::move(on_step_done)),
      queue_(host_.node.ports.queues.create_interruptible("claim-capture")),
      timer_(host_.node.ports.clock.timer(*this)) {}

CaptureSession::~CaptureSession() {
  job_.cancel();
  if (capture_ == nullptr) return;
  auto release = [shared = std::move(capture_)]() mutable {
    return std::exchange(shared, nullptr) != nullptr;
  };
  host_.node.ports.volume_queue().submit(
      port::make_job(port::IfCancelled::kRun, std::move(release), [](bool) {}));
}

Result<> CaptureSession::check_volumes() const {
  for (const std::string& name : volumes_) {
    const nodeapi::VolumeView view = host_.view(name);
    if (!view.unsupported_type.empty())
      return fail(Code::kBadRequest, join({view.unsupported_type, " volumes are not supported"}));
    if (!view.is_served_here || view.is_released)
      return fail(Code::kNotFound, "the volume is not on this node");
    if (view.transfer.phase == api::TransferPhase::kInstalling)
      return fail(Code::kUnavailable, "the claim is being moved or imported; try again later");
  }
  return {};
}

Result<> CaptureSession::open(Purpose purpose,
                              std::vector<std::string> volumes,
                              Duration freeze_limit) {
  purpose_ = purpose;
  volumes_ = std::move(volumes);
  freeze_limit_ = freeze_limit;
  if (!host_.node.is_confirmed)
    return fail(Code::kUnavailable, "the claim is not ready on its node; try again later");
  TRY(check_volumes());
  TRY(memory_.take(host_.node.ports.budget.memory, budget::reserved_owner(api::kVolumesPath),
                   kSessionBytes + std::min<size_t>(volumes_.size() - 1, 2) * kBytesPerClaim));
  const node::AgentOptions& options = host_.node.options;
  capture_ = std::make_shared<Capture>(
      CaptureOptions{{host_.node.ports.disk, options.data_directory},
                     options.eviction,
                     purpose == Purpose::kBackup ? manifest_directory(options.data_directory) : "",
                     host_.node.machine.boot_id});
  phase_ = Phase::kOpening;
  open_next_directory();
  return {};
}

void CaptureSession::open_next_directory() {
  if (places_.size() < volumes_.size()) {
    return directories_
        .emplace_back(host_, *queue_,
                      [this](const Result<std::string>& path) { on_directory_opened(path); })
        .open(volumes_[places_.size()]);
  }
  run([places = places_, purpose = purpose_](Capture& capture,
                                             JobClock& clock) -> Result<std::string> {
    std::string roots;
    for (const CapturedVolume& place : places) {
      TRY(capture.open(place, clock.random()));
      if (purpose == Purpose::kBackup) roots += TRY(capture.describe_opened());
    }
    return roots;
  });
}

void CaptureSession::on_directory_opened(const Result<std::string>& path) {
  if (is_cancelled_) return;
  if (!path) return end_step(path.error());
  const std::string& name = volumes_[places_.size()];
  const api::ObjectRef volume = host_.view(name).object;
  if (!volume) return end_step(fail(Code::kNotFound, "the volume was deleted"));
  places_.push_back({name, place_of(*volume, *path)});
  open_next_directory();
}

bool CaptureSession::has_paused(const std::string& uid) const {
  return pause_ != nullptr && std::ranges::count(pause_->users(), uid, &ClaimUser::uid) > 0;
}

void CaptureSession::capture() {
  phase_ = Phase::kWaitingForPods;
  timer_->arm(host_.now());
}

void CaptureSession::wait_for_pods() {
  std::vector<ClaimUser> users = find_users(host_.node.client.state(), pods_, volumes_);
  if (std::ranges::any_of(users,
                          [this](const ClaimUser& user) { return owner_.is_pod_paused(user.uid); }))
    return timer_->arm(host_.now() + kPodPoll);
  phase_ = Phase::kPreHooks;
  pause_ = std::make_unique<PodPause>(host_.node, pods_, std::move(users),
                                      [this](const Result<>& outcome) { on_hooks_done(outcome); });
  pause_->run_hooks(HookPhase::kPre);
}

void CaptureSession::approach() {
  Result<std::vector<std::string>> groups = pause_->freezer_groups();
  if (!groups) return end_pause(groups.error());
  groups_ = std::move(*groups);
  phase_ = Phase::kApproaching;
  timer_->arm(host_.now() + kStallMax);
  const auto work = [has_writers = !groups_.empty()](Capture& capture, JobClock& clock) {
    return capture.approach(has_writers, clock);
  };
  submit(work, [this](Result<bool> is_done) {
    if (!is_done) return end_pause(std::move(is_done).error());
    if (*is_done || is_cancelled_) return end_pause({});
    freeze();
  });
}

void CaptureSession::freeze() {
  phase_ = Phase::kFrozen;
  frozen_at_ = host_.now();
  timer_->arm(frozen_at_ + freeze_limit_ + kThawTime);
  pause_->set_probes_paused(true);
  auto work = [shared = capture_, &freezer = freezer_, writers = Writers{groups_, freeze_limit_},
               now = host_.node.ports.clock.wall()]() mutable {
    return std::exchange(shared, nullptr)->capture_frozen(freezer, writers, now);
  };
  const auto done = [this](Result<> outcome) {
    frozen_for_ = host_.now() - frozen_at_;
    end_pause(std::move(outcome));
  };
  freeze_queue_ = host_.node.ports.queues.create("claim-freeze", port::Priority::kNormal);
  freeze_queue_->submit(job_, port::make_job(port::IfCancelled::kSkip, std::move(work), done));
}

// A Pod that has started meanwhile was not frozen, and has missed its hook.
void CaptureSession::end_pause(Result<> outcome) {
  job_.cancel();
  timer_->disarm();
  outcome_ = std::move(outcome);
  const auto is_new = [this](const ClaimUser& user) {
    return user.may_write && !has_paused(user.uid);
  };
  const Result<std::vector<std::string>> groups = pause_->freezer_groups();
  if (outcome_ &&
      (std::ranges::any_of(find_users(host_.node.client.state(), pods_, volumes_), is_new) ||
       !groups || !std::ranges::includes(groups_, *groups)))
    outcome_ = fail(Code::kUnavailable, "a Pod of the claim has started meanwhile; try again");
  if (outcome_) outcome_ = check_volumes();
  if (outcome_ && std::ranges::any_of(directories_, &nodeapi::ClaimDirectory::is_lost))
    outcome_ = fail(Code::kUnavailable, "this node has lost the volume meanwhile");
  phase_ = Phase::kPostHooks;
  pause_->set_probes_paused(false);
  pause_->run_hooks(HookPhase::kPost);
}

void CaptureSession::on_hooks_done(const Result<>& outcome) {
  if (phase_ == Phase::kPreHooks)
    return outcome && !is_cancelled_ ? approach() : end_pause(outcome);
  if (outcome_) outcome_ = outcome;
  timer_->arm(host_.now());
}

void CaptureSession::on_alarm(port::Timer&) {
  switch (phase_) {
    case Phase::kWaitingForPods:
      return wait_for_pods();
    case Phase::kApproaching:
      if (std::exchange(progress_, queue_->progress()) != progress_)
        return timer_->arm(host_.now() + kStallMax);
      [[fallthrough]];
    case Phase::kFrozen:
      queue_->interrupt();
      return end_pause(
          fail(Code::kIo,
               "the claim's disk does not respond. If a hook runs fsfreeze, remove it: "
               "the backup is of one instant without it"));
    case Phase::kPostHooks:
      pause_.reset();
      if (!outcome_) return end_step(outcome_.error());
      if (purpose_ == Purpose::kExport) memory_.force(kSendingExportBytes);
      if (purpose_ == Purpose::kExport || is_cancelled_) return end_step(std::string());
      return run(
          [frozen_for = frozen_for_](Capture& capture, JobClock& clock) -> Result<std::string> {
            std::string result;
            put_u64(result, static_cast<uint64_t>(frozen_for.ms()));
            for (size_t i = 0; i < capture.size(); ++i)
              result += TRY(capture.upload(i).finish(clock)).raw();
            return result;
          });
    default:
      return;
  }
}

void CaptureSession::end_step(Result<std::string> result) {
  phase_ = Phase::kIdle;
  if (is_cancelled_) return owner_.on_session_ended();
  on_step_done_(std::move(result));
}

// A hook that runs, and a freeze, come to their end first.
void CaptureSession::cancel() {
  if (std::exchange(is_cancelled_, true)) return;
  queue_->interrupt();
  if (pause_ != nullptr) return;
  job_.cancel();
  timer_->disarm();
  owner_.on_session_ended();
}

}  // namespace coracle::backup
