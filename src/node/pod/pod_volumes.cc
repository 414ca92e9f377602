// SPDX-License-Identifier: GPL-2.0-or-later
// What a pod's volumes need before it gets a sandbox, and their updates while it runs. Some of it
// takes a walk on the unpack job queue.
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

// False: not now; the record says when to try again.
bool PodActor::prepare(const VolumeContext& volumes) {
  const Result<> prepared = prepare_volumes(volumes);
  if (!prepared) {
    fail_sandbox("FailedMount", prepared.error().message);
    return false;
  }
  if (ensure_durable(volumes) && ensure_room(volumes.pod) && owner_.ensure(volumes)) return true;
  record_.retry_at = around_.ports.clock.now() + seconds(30);  // or when the walk is over
  return false;
}

class PodActor::ClaimSyncJob final : public port::Job {
 public:
  ClaimSyncJob(PodActor& owner, std::vector<std::string> paths)
      : owner_(owner),
        disk_(owner.around_.ports.disk),
        paths_(std::move(paths)) {}

  // Each directory, <data>/storage and <data>. A disk that fails here fails the Pod's start, too.
  void run() override {
    for (std::string& path : paths_) {
      for (int level = 0; level < 3 && path.find('/') != std::string::npos; ++level) {
        static_cast<void>(disk_.sync_directory(path));
        path.resize(path.rfind('/'));
      }
    }
  }

 private:
  void done() override {
    owner_.are_claims_durable_ = true;
    owner_.record_.retry_at = owner_.around_.ports.clock.now();
    owner_.schedule();
    owner_.around_.host.on_claims_created();
  }

  PodActor& owner_;
  port::Disk& disk_;
  std::vector<std::string> paths_;
};

// Once a claim is known to have been used, a directory that a power cut took would count as lost.
bool PodActor::ensure_durable(const VolumeContext& volumes) {
  if (are_claims_durable_) return true;
  if (syncs_.is_pending()) return false;
  std::vector<std::string> paths = new_claim_directories(volumes);
  if (paths.empty()) return true;
  around_.ports.unpack.submit(syncs_, std::make_unique<ClaimSyncJob>(*this, std::move(paths)));
  return false;
}

// What its containers wrote goes at once. Its logs stay until the Pod is deleted, if there is room.
void PodActor::free_storage() {
  const std::string own = around_.pod_directory(record_.uid);
  remove_later(around_.ports.unpack, around_.ports.disk, own + "/containers");
  remove_later(around_.ports.unpack, around_.ports.disk, own + "/volumes");
  if (logs_at_end_ == Logs::kRemove) remove_pod_logs(around_, record_.uid);
}

void PodActor::remove_logs() {
  remove_pod_logs(around_, record_.uid);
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
  FootprintListener& listener = *this;
  if (counts_.under_way() == 0)
    around_.ports.unpack.submit(
        std::make_unique<FootprintJob>(counts_, around_.ports, std::move(parts), listener));
  return false;
}

void PodActor::on_footprints(const Footprints& footprints) {
  schedule();
  if (record_.phase != Phase::kNew || !pod_) return;
  json::Tree tree;
  const std::string excess =
      quota_excess(around_.client.state(), pod_->parse(tree), footprints.begin()->second);
  has_room_ = excess.empty();
  record_.retry_at = around_.ports.clock.now();
  if (!has_room_) fail_sandbox("FailedMount", excess + "Expand the claim, or mount it read-only.");
}

}  // namespace coracle::node
