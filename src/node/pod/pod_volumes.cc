// SPDX-License-Identifier: GPL-2.0-or-later
// What a pod's volumes need before it gets a sandbox; some of it takes a walk on the unpack lane.
#include "base/bytes.h"
#include "node/pod/pod_actor.h"
#include "node/volume/volume_quota.h"

namespace coracle::node {

// False: not now; the record says when to try again.
bool PodActor::prepare(const VolumeContext& volumes) {
  const Result<> prepared = prepare_volumes(volumes);
  if (!prepared) {
    fail_sandbox("FailedMount", prepared.error().message);
    return false;
  }
  if (ensure_room(volumes.pod) && owner_.ensure(volumes)) return true;
  record_.retry_at = around_.ports.clock.now() + seconds(30);  // or when the walk is over
  return false;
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
  std::vector<FootprintPart> parts = quota_parts(around_.client.state(), pod);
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
