// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/pod/pod_volumes.h"

#include <utility>

#include "api/network/agent_link.h"
#include "base/bytes.h"
#include "node/eviction/volume_quota.h"

namespace coracle::node {
namespace {

bool has_external_volume(json::Node pod) {
  for (const json::Node volume : pod["spec"]["volumes"]) {
    if (is_external(volume)) return true;
  }
  return false;
}

}  // namespace

PodVolumes::PodVolumes(PodContext& context, NodeVolumes& volumes, LocalStorage& storage)
    : context_(context),
      node_volumes_(volumes),
      local_storage_(storage),
      tokens_(node_.client,
              node_.ports.clock,
              {this, &PodVolumes::on_tokens},
              node_.options.remote_heartbeat >= api::kMeteredHeartbeat),
      owner_(node_.ports.disk, node_.ports.queues, {this, &PodVolumes::on_owned}) {}

std::optional<PreparedVolumes> PodVolumes::prepare(json::Node pod) {
  ASSERT(record_.phase == Phase::kNew && !is_preparing_);
  if (!tokens_.ensure(pod)) {
    record_.retry_at = context_.now() + seconds(30);  // or when the answer comes
    return std::nullopt;
  }
  if (!mounts_.set_up(pod)) return std::nullopt;
  std::optional<PreparedVolumes> volumes = std::exchange(prepared_, std::nullopt);
  if (!volumes)
    submit_job(pod);
  else if (!are_ready(*volumes, pod))
    volumes.reset();
  return volumes;
}

// A Pod with volumes that may be on another disk gets its own queue, once its earlier jobs are
// done.
void PodVolumes::submit_job(json::Node pod) {
  is_preparing_ = true;
  if (!has_external_volume(pod) || context_.jobs.is_isolated())
    return context_.jobs.submit(
        make_volume_job(setup_request(pod), {this, &PodVolumes::on_volumes_prepared}));
  context_.jobs.then([this] {
    is_preparing_ = false;
    if (!context_.jobs.is_pending()) context_.jobs.isolate();
    context_.schedule();
  });
}

void PodVolumes::isolate_jobs(json::Node pod) {
  if (has_external_volume(pod) && !context_.jobs.is_pending()) context_.jobs.isolate();
}

void PodVolumes::on_volumes_prepared(PreparedVolumes volumes) {
  is_preparing_ = false;
  if (volumes.has_new_claims) local_storage_.look_at_all();
  prepared_ = std::move(volumes);
  context_.schedule();
}

// False: not now; the record says when to try again.
bool PodVolumes::are_ready(const PreparedVolumes& volumes, json::Node pod) {
  if (!volumes.failure_reason.empty()) {
    context_.fail_sandbox(volumes.failure_reason, volumes.failure);
    return false;
  }
  if (ensure_room(pod) && owner_.ensure(pod, volumes.group_volumes)) return true;
  record_.retry_at = context_.now() + seconds(30);  // or when the walk is over
  return false;
}

SetupRequest PodVolumes::setup_request(json::Node pod) const {
  const std::string_view text = pod == context_.tree()->root ? context_.object->text() : "";
  return {node_,
          pod,
          text,
          record_,
          context_.place(),
          tokens_.all(),
          node_volumes_.mounted(record_.uid)};
}

void PodVolumes::on_tokens(bool ok, std::string_view why) {
  if (ok) {
    mounts_.on_changed();
    is_dirty_ = true;
    if (record_.phase == Phase::kNew) record_.retry_at = context_.now();
  } else if (record_.phase == Phase::kNew) {
    context_.warn("FailedMount",
                  join({"MountVolume.SetUp failed for volume : failed to fetch token: ", why}));
  }
  context_.schedule();
}

void PodVolumes::on_owned(const std::string& volume, const Result<>& outcome) {
  context_.schedule();
  if (record_.phase != Phase::kNew) return;
  record_.retry_at = context_.now();
  if (outcome) return;
  context_.fail_sandbox("FailedMount",
                        join({"MountVolume.SetUp failed for volume \"", volume,
                              "\" : applyFSGroup failed: ", outcome.error().message}));
}

// Without this count, each successor of an evicted pod would write some more.
bool PodVolumes::ensure_room(json::Node pod) {
  std::vector<FootprintPart> parts = quota_parts(node_, pod);
  if (has_room_ || parts.empty()) return true;
  if (!counts_.is_pending())
    measure_footprints(node_, counts_, std::move(parts), {this, &PodVolumes::on_footprints});
  return false;
}

void PodVolumes::on_footprints(const Footprints& footprints) {
  context_.schedule();
  if (record_.phase != Phase::kNew || !context_.object) return;
  const auto tree = context_.tree();
  const std::string excess =
      quota_excess(node_.client.state(), tree->root, footprints.begin()->second);
  has_room_ = excess.empty();
  record_.retry_at = context_.now();
  if (!has_room_)
    context_.fail_sandbox("FailedMount", excess + "Expand the claim, or mount it read-only.");
}

void PodVolumes::on_source_changed() {
  if (record_.phase == Phase::kNew) record_.retry_at = context_.now();
  is_dirty_ = true;
  update_not_before_ = {};
  mounts_.on_changed();
}

void PodVolumes::refresh(json::Node pod) {
  mounts_.refresh(pod);
  update_files(pod);
  const bool is_live = record_.phase == Phase::kNew || record_.phase == Phase::kRunning;
  if (const std::optional<Mono> due = tokens_.due(); due && is_live) context_.wake(*due);
}

void PodVolumes::update_files(json::Node pod) {
  constexpr Duration kUpdateAgain = minutes(1);  // files of a running pod, e.g. on a full disk
  if (!pod || record_.phase != Phase::kRunning) return;
  const bool complete = tokens_.ensure(pod);
  if (!is_dirty_ || !complete) return;
  const Mono now = context_.now();
  if (now < update_not_before_) return context_.wake(update_not_before_);
  const Place here = context_.place();
  const VolumeContext context{pod,
                              node_.client.state(),
                              node_.ports.disk,
                              context_.directory(),
                              context_.run_directory(),
                              here,
                              tokens_.all(),
                              node_.ports.clock.wall(),
                              node_.options.data_directory};
  const Result<> updated = update_volumes(context);
  is_dirty_ = !updated;
  update_not_before_ = updated ? Mono{} : now + kUpdateAgain;
  std::string why = updated ? std::string() : updated.error().message;
  if (!updated) context_.wake(update_not_before_);
  if (!updated && why != update_error_)
    context_.warn("FailedMount", why);  // each event is a write to flash
  update_error_ = std::move(why);
}

}  // namespace coracle::node
