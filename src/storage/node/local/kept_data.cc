// SPDX-License-Identifier: GPL-2.0-or-later
#include "storage/node/local/kept_data.h"

#include "api/pod/claims.h"
#include "api/pod/volume_transfer.h"
#include "base/bytes.h"
#include "base/search.h"
#include "storage/api/data_history.h"
#include "storage/node/local/state_job.h"

namespace coracle::node {
namespace {

constexpr Duration kSweepDelay = seconds(1);     // It gathers the changes of many volumes.
constexpr Duration kSweepPatience = minutes(5);  // Another disk or a share may hang.
constexpr Duration kMountedStrayRetry = minutes(5);
constexpr size_t kRememberedVolumesMax = 4096;

}  // namespace

class KeptData::SweepJob final : public StateJob {
 public:
  SweepJob(KeptData& owner, SweepTask task)
      : StateJob(owner.node_, owner),
        owner_(owner),
        task_(std::move(task)) {}

 private:
  void run() override { outcome_ = sweep_kept_data(store_, *this, task_); }
  void done() override { owner_.on_swept(outcome_); }

  KeptData& owner_;
  const SweepTask task_;
  SweepOutcome outcome_;
};

KeptData::KeptData(NodeContext& node)
    : node_(node),
      timer_(node.ports.clock.timer(*this)),
      queue_(node.ports.queues.create("kept-data", port::Priority::kLow)) {}

void KeptData::look_at_all() {
  needs_strays_ = true;
  on_data_kept();
}

void KeptData::on_volume_changed(const api::Change& change) {
  const api::Object& volume = *change.after;
  if (!contains(volume.text(), api::kLocalPath)) return;
  const std::string name(volume.name());
  json::Tree tree;
  const bool is_released = is_released_volume(volume.parse(tree));
  if (is_released && released_.size() < kRememberedVolumesMax) released_.insert(name);
  if (!is_released && change.type != api::ChangeType::kDeleted) {
    released_.erase(name);
    being_swept_.erase(name);
  }
  const bool is_here = facts_of(name).place == VolumePlace::kHere;
  if (is_here || change.type == api::ChangeType::kDeleted) reported_.erase(name);
  if (is_here && change.type == api::ChangeType::kModified) return;
  needs_strays_ = true;
  sweep_within(kSweepDelay);
}

void KeptData::on_data_kept() {
  has_new_data_ = true;
  sweep_within(kSweepDelay);
}

bool KeptData::give_way() {
  const bool hangs = job_.is_pending() && node_.ports.clock.now() - sweep_began_ > kSweepPatience;
  if (hangs || (!has_spare_ && !has_new_data_)) return false;
  sweep_within({});
  return true;
}

VolumeFacts KeptData::facts_of(const std::string& volume) const {
  if (!node_.is_confirmed) return {};
  VolumeFacts facts = volume_facts(node_.client.state(), node_.options.node_name, volume);
  if (facts.place == VolumePlace::kAbsent &&
      (released_.contains(volume) || being_swept_.contains(volume)))
    facts.place = VolumePlace::kReleased;
  return facts;
}

std::optional<Duration> KeptData::clock_reading() const {
  if (!clock_) return std::nullopt;
  return clock_->reading + (node_.ports.clock.now() - clock_->read_at);
}

void KeptData::sweep_within(Duration time) {
  const Mono at = node_.ports.clock.now() + time;
  if (!timer_->armed() || at < sweep_at_) timer_->arm(sweep_at_ = at);
}

void KeptData::on_alarm(port::Timer&) {
  is_sweep_due_ = job_.is_pending();
  if (is_sweep_due_) return;
  sweep_began_ = node_.ports.clock.now();
  has_spare_ = std::exchange(has_new_data_, false) || has_spare_;
  const bool looks_for_strays = node_.is_confirmed && std::exchange(needs_strays_, false);
  if (looks_for_strays) being_swept_ = std::exchange(released_, {});
  queue_->submit(job_, std::make_unique<SweepJob>(
                           *this, SweepTask{clock_, node_.options.eviction, looks_for_strays,
                                            node_.ports.random.next(),
                                            rfc3339_micro(node_.ports.clock.corrected_wall())}));
}

void KeptData::on_swept(const SweepOutcome& outcome) {
  clock_ = outcome.clock;
  has_spare_ = outcome.has_spare;
  if (is_sweep_due_) sweep_within(kSweepDelay);
  if (outcome.again_after) sweep_within(std::max(*outcome.again_after, kSweepDelay));
  if (outcome.has_mounted_stray) {
    needs_strays_ = true;
    if (released_.size() < kRememberedVolumesMax) released_.merge(being_swept_);
    sweep_within(kMountedStrayRetry);
  }
  being_swept_.clear();
  for (const StrayCopy& copy : outcome.strays)
    report(copy);
}

void KeptData::report(const StrayCopy& copy) {
  const api::ObjectRef volume =
      node_.client.state().get(api::kPersistentVolume, {}, copy.owner.volume);
  const std::string& self = node_.options.node_name;
  const bool is_old = copy.verdict == StrayVerdict::kOldCopy;
  const bool is_newer = copy.verdict == StrayVerdict::kNewerCopy;
  const std::string message =
      is_old ? join({"node ", self, " keeps an old copy of the claim for a day; see `coracle ",
                     "volume kept`"})
             : join({"node ", self, " has a copy of the claim that ", is_newer ? "is" : "may be",
                     " newer than the data on node ", copy.host, "; `coracle volume recover ",
                     copy.owner.claim, " ", self, "/", copy.name, " -n ", copy.owner.ns,
                     " --force` uses it"});
  if (reported_.size() >= kRememberedVolumesMax) reported_.clear();
  if (!volume || std::exchange(reported_[copy.name], message) == message) return;
  node_.events.warning(*volume, is_old ? "OldCopyKept" : "OtherCopyFound", message);
  if (!is_newer) return;
  json::Tree tree;
  tree.make_object().object("metadata").object("annotations").set(api::kNewerCopy, self);
  api::Call call;
  call.verb = api::CallVerb::kMergePatch;
  call.key = {&api::kPersistentVolume, {}, copy.owner.volume};
  call.body = json::write(tree.root());
  call.expected_version = volume->version();
  // If a server forbids the offer, the Event says what to do.
  writer_.submit(std::move(call), [this](const Result<api::ObjectRef>& answer) {
    if (!answer && answer.error().code != Code::kForbidden) has_failed_offer_ = true;
  });
}

// The copies are judged again first.
void KeptData::repeat_failed_offers() {
  if (!std::exchange(has_failed_offer_, false)) return;
  reported_.clear();
  needs_strays_ = true;
  sweep_within({});
}

}  // namespace coracle::node
