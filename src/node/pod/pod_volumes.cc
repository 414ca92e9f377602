// SPDX-License-Identifier: GPL-2.0-or-later
// What a pod's volumes need before it gets a sandbox, and their updates while it runs. Jobs do the
// work on the data disk.
#include "base/bytes.h"
#include "node/log_links.h"
#include "node/pod/pod_actor.h"
#include "node/volume/claims.h"
#include "node/volume/volume_quota.h"
#include "node/volume/volumes.h"

namespace coracle::node {

void PodActor::refresh_volumes(json::Node pod) {
  constexpr Duration kUpdateAgain = minutes(1);  // files of a running pod, e.g. on a full disk
  if (!pod || record_.phase != Phase::kRunning) return;
  const bool complete = tokens_.ensure(pod);
  if (!volumes_dirty_ || !complete) return;
  const Mono now = around_.ports.clock.now();
  if (now < volumes_not_before_) return wake(volumes_not_before_);
  const Place here = place();
  const VolumeContext context{pod,
                              around_.client.state(),
                              around_.ports.disk,
                              around_.pod_directory(record_.uid),
                              around_.pod_run_directory(record_.uid),
                              here,
                              tokens_.all(),
                              around_.ports.clock.wall(),
                              around_.options.data_directory};
  const Result<> updated = update_volumes(context);
  volumes_dirty_ = !updated;
  volumes_not_before_ = updated ? Mono{} : now + kUpdateAgain;
  std::string why = updated ? std::string() : updated.error().message;
  if (!updated) wake(volumes_not_before_);
  if (!updated && why != volumes_lack_) warn("FailedMount", why);  // each event is a write to flash
  volumes_lack_ = std::move(why);
}

// A Pod with volumes that may be on another disk gets its own queue, once its earlier jobs are
// done.
void PodActor::prepare_volumes_later(json::Node pod) {
  bool needs_isolation = false;
  for (const json::Node volume : pod["spec"]["volumes"])
    needs_isolation = needs_isolation || volume["hostPath"] || is_claim(volume);
  if (!needs_isolation || jobs_.is_isolated())
    return jobs_.submit(make_volume_job(setup_request(pod)));
  if (!is_starting()) starting_since_ = around_.ports.clock.now();
  is_preparing_ = true;
  jobs_.then([this] {
    is_preparing_ = false;
    if (!jobs_.is_pending()) jobs_.isolate();
    schedule();
  });
}

void PodActor::on_volumes_prepared(PreparedVolumes volumes) {
  is_preparing_ = false;
  if (volumes.has_new_claims) around_.host.on_claims_created();
  prepared_volumes_ = std::move(volumes);
  schedule();
}

// False: not now; the record says when to try again.
bool PodActor::are_ready(const PreparedVolumes& volumes, json::Node pod) {
  if (!volumes.failure_reason.empty()) {
    fail_sandbox(volumes.failure_reason, volumes.failure);
    return false;
  }
  if (ensure_room(pod) && owner_.ensure(pod, volumes.group_volumes)) return true;
  record_.retry_at = around_.ports.clock.now() + seconds(30);  // or when the walk is over
  return false;
}

// What its containers wrote goes at once. Its logs stay until the Pod is deleted, if there is room.
void PodActor::free_storage() {
  const std::string own = around_.pod_directory(record_.uid);
  jobs_.remove_trees({own + "/containers", own + "/volumes"});
  if (logs_at_end_ == Logs::kRemove) remove_log_files();
}

void PodActor::remove_log_files() {
  const auto unlink = [files = around_.files(), uid = record_.uid] {
    unlink_pod_logs(files, uid);
    return true;
  };
  jobs_.run(unlink, [](bool) {});
  jobs_.remove_trees(log_directories(around_, record_.uid));
}

void PodActor::remove_logs() {
  remove_log_files();
  warn("LogsRemoved", "The node was low on disk space, and removed the logs of this ended Pod.");
}

void PodActor::on_owned(const std::string& volume, const Result<>& outcome) {
  schedule();
  if (record_.phase != Phase::kNew) return;
  record_.retry_at = around_.ports.clock.now();
  if (outcome) return;
  fail_sandbox("FailedMount", join({"MountVolume.SetUp failed for volume \"", volume,
                                    "\" : applyFSGroup failed: ", outcome.error().message}));
}

// Without this count, each successor of an evicted pod would write some more.
bool PodActor::ensure_room(json::Node pod) {
  std::vector<FootprintPart> parts = quota_parts(around_, pod);
  if (has_room_ || parts.empty()) return true;
  if (!counts_.is_pending()) measure_footprints(around_, counts_, std::move(parts), *this);
  return false;
}

void PodActor::on_footprints(const Footprints& footprints) {
  schedule();
  if (record_.phase != Phase::kNew || !pod_) return;
  const auto tree = pod_tree();
  const std::string excess =
      quota_excess(around_.client.state(), tree->root, footprints.begin()->second);
  has_room_ = excess.empty();
  record_.retry_at = around_.ports.clock.now();
  if (!has_room_) fail_sandbox("FailedMount", excess + "Expand the claim, or mount it read-only.");
}

}  // namespace coracle::node
