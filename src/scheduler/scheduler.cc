// SPDX-License-Identifier: GPL-2.0-or-later
// What the scheduler sees and who waits for what; attempt.cc holds what it does.
#include "scheduler/scheduler.h"

#include <algorithm>

#include "api/apply/unmanaged.h"
#include "api/device/kinds.h"
#include "api/network/attachments.h"
#include "api/pod/allocated.h"
#include "api/pod/pod_phase.h"
#include "api/quarantine/quarantine.h"
#include "api/skim.h"
#include "api/turn_budget.h"
#include "base/limits.h"
#include "base/metrics.h"
#include "base/search.h"
#include "storage/api/replication.h"

namespace coracle::scheduler {

namespace {

constexpr size_t kPodsPerTurn = 32;
constexpr size_t kEarlyMax = 16;  // pods tried again before their back-off ends
constexpr size_t kCallsMax = limits::kProposalsMax / 2;  // the rest is for others
constexpr std::string_view kSchedulerName = "default-scheduler";

constinit metrics::Family pending_pods(
    {metrics::Endpoint::kServer, metrics::Type::kGauge, "scheduler_pending_pods",
     "Pods that wait to be tried, or for a change of the cluster.", "queue"});

bool has_more(const Amounts& now, const Amounts& before) {
  if (now.cpu > before.cpu || now.memory > before.memory || now.storage > before.storage)
    return true;
  return now.extended != before.extended;
}

// How a change of a node may let a pod in; a heartbeat does not.
uint32_t help_of(const NodeOffer& before, const NodeOffer& now) {
  const auto same_taint = [](const Taint& x, const Taint& y) {
    return x.key == y.key && x.value == y.value && x.effect == y.effect;
  };
  uint32_t help = 0;
  if (has_more(now.allocatable, before.allocatable) || now.pods_max > before.pods_max)
    help |= kNodeRoom;
  if (now.labels != before.labels) help |= kNodeLabels;
  if (now.unschedulable != before.unschedulable ||
      !std::equal(now.taints.begin(), now.taints.end(), before.taints.begin(), before.taints.end(),
                  same_taint))
    help |= kNodeTaints;
  return help;
}

bool is_same(const Amounts& a, const Amounts& b) {
  return a.cpu == b.cpu && a.memory == b.memory && a.storage == b.storage &&
         a.extended == b.extended;
}

bool is_same(const NodeOffer& a, const NodeOffer& b) {
  return help_of(a, b) == 0 && is_same(a.allocatable, b.allocatable) && a.pods_max == b.pods_max &&
         a.images == b.images;
}

bool says_ended(std::string_view status) {
  const std::string_view phase = api::skim(status, {"phase"});
  return phase == "Succeeded" || phase == "Failed";
}

// A Pod's text without its status, in two parts, and the status.
struct Parts {
  std::string_view head;
  std::string_view status;
  std::string_view tail;
};
Parts take_apart(std::string_view pod) {
  api::Skimmer skimmer(pod);
  const std::string_view status =
      skimmer.enter("status") ? skimmer.take_value() : pod.substr(pod.size());
  const auto begin = static_cast<size_t>(status.data() - pod.data());
  return {pod.substr(0, begin), status, pod.substr(begin + status.size())};
}

// Node agents tell of their Pods all the time. Of one that has its place only the end matters here,
// and that it cannot grow as it was meant to.
bool goes_on_in_place(const api::Change& change) {
  if (!change.before || api::node_of(*change.after).empty()) return false;
  const Parts now = take_apart(change.after->text());
  const Parts before = take_apart(change.before->text());
  return now.head == before.head && now.tail == before.tail && !says_ended(now.status) &&
         !says_ended(before.status) && !contains(now.status, api::kResizePending) &&
         !contains(before.status, api::kResizePending);
}

PodName name_of(const api::Object& pod) {
  return {std::string(pod.ns()), std::string(pod.name())};
}

std::string start_of(json::Node pod) {
  const std::string_view started = pod["status"]["startTime"].string();
  return std::string(started.empty() ? pod["metadata"]["creationTimestamp"].string() : started);
}

}  // namespace

Scheduler::Scheduler(api::Client& client, port::Clock& clock, port::Random& random)
    : client_(client),
      clock_(clock),
      informer_(client, clock, *this),
      timer_(clock.timer(*this)),
      volume_timer_(clock.timer(*this)),
      random_(random),
      board_(&client.state()) {}

Scheduler::~Scheduler() {
  stop();
}

void Scheduler::add_profile(Profile profile) {
  for (Profile& known : profiles_) {
    if (known.name != profile.name) continue;
    known = std::move(profile);
    return;
  }
  profiles_.push_back(std::move(profile));
}

const Profile* Scheduler::profile_of(json::Node pod) const {
  const std::string_view name = pod["spec"]["schedulerName"].string(kSchedulerName);
  for (const Profile& profile : profiles_) {
    if (profile.name == name) return &profile;
  }
  return nullptr;
}

void Scheduler::start() {
  if (started_) return;
  started_ = true;
  informer_.start({&api::kNode, &api::kResourceSlice, &api::kResourceClaimKind, &api::kPod});
}

void Scheduler::stop() {
  if (!started_) return;
  started_ = false;
  informer_.stop();
  overdue_ = under_way_;
  timer_->disarm();
  volume_timer_->disarm();
  preparing_.clear();
  volume_calls_.clear();
  reserving_.clear();
  queued_.clear();
  queue_.clear();
  stuck_.clear();
  nominees_.clear();
  successors_.clear();
  nominated_.clear();
  bindings_.clear();
  evictions_.clear();
  verdicts_.clear();
  bound_.clear();
  telling_ = false;
  board_.clear();
  wanted_ = 0;
  untried_ = parked_ = retries_ = {};
  parked_wants_ = 0;
  is_pass_due_ = false;
  overfull_nodes_.clear();
  nodes_to_recount_.clear();
  count_pending();
}

void Scheduler::count_pending() {
  pending_pods.set({"active"}, queue_.size() + untried_.size());
  pending_pods.set({"unschedulable"}, stuck_.size() + parked_.size() + retries_.size());
}

void Scheduler::on_found(const api::ObjectRef& object) {
  has_seen_pods_ = &object->kind() == &api::kPod;  // They come last.
  on_change({api::ChangeType::kAdded, object->version(), {}, object});
}

void Scheduler::on_change(const api::Change& change) {
  const api::ObjectWork work("scheduler", change);
  if (work.is_quarantined()) return;
  const api::Kind* kind = &change.after->kind();
  if (kind == &api::kNode)
    see_node(change);
  else if (kind == &api::kPod && change.type == api::ChangeType::kDeleted)
    forget(*change.after);
  else if (kind == &api::kPod && is_own_binding(change))
    settle(name_of(*change.after));
  else if (kind == &api::kPod && !goes_on_in_place(change))
    see_pod(*change.after, change.before ? &*change.before : nullptr);
  else if (kind == &api::kNamespace || api::is_attachment_kind(*kind))
    help(kOther);
  else if (kind == &api::kService)
    board_.forget_services();
  else if (kind == &api::kPersistentVolumeClaim)
    see_claim(*change.after);
  else if (kind == &api::kPersistentVolume || kind == &api::kStorageClass ||
           kind == &api::kCSINode || kind == &api::kVolumeAttachment || kind == &api::kCSIDriver ||
           kind == &api::kCSIStorageCapacity)
    help(kVolumes);
  else if (kind == &api::kResourceSlice || kind == &api::kResourceClaimKind ||
           kind == &api::kDeviceClass)
    see_devices(change);
  else if (kind == &api::kEvent && std::exchange(telling_, false) && !bound_.empty())
    clock_.at_turn_end(*this);
  if (kind == &api::kPod) count_pending();
}

void Scheduler::see_node(const api::Change& change) {
  const std::string name(change.after->name());
  if (change.type == api::ChangeType::kDeleted) {
    std::vector<PodName> homeless;
    for (const auto& [pod, nominee] : nominees_) {
      if (nominee.node == name) homeless.push_back(pod);
    }
    for (const PodName& pod : homeless)
      dismiss(pod, name);
    board_.remove_node(name);
    overfull_nodes_.erase(name);
    return help(kNodeGone);
  }
  if (change.before &&
      api::replication_obstacle(*change.before) != api::replication_obstacle(*change.after))
    help(kVolumes);
  json::Tree tree;
  NodeOffer offer = read_offer(change.after->parse(tree));
  const BoardNode* known = board_.node(name);
  if (known != nullptr && is_same(known->offer, offer)) return;
  const uint32_t by = known == nullptr ? uint32_t{kNodeAdded} : help_of(known->offer, offer);
  if ((informer_.synced() || has_seen_pods_) &&
      (known == nullptr || overfull_nodes_.contains(name))) {
    nodes_to_recount_.insert(name);
    clock_.at_turn_end(*this);
  }
  board_.set_node(std::move(offer));
  if (by != 0) help(by);
}

void Scheduler::see_devices(const api::Change& change) {
  if (&change.after->kind() != &api::kDeviceClass) board_.devices().see(change);
  help(kDevices);
}

void Scheduler::forget(const api::Object& pod) {
  const PodName name = name_of(pod);
  drop_deferred(pod);
  if (const Placed* placed = board_.placed(name);
      placed != nullptr && overfull_nodes_.contains(placed->node)) {
    nodes_to_recount_.insert(placed->node);
    clock_.at_turn_end(*this);
  }
  if (board_.release(name)) help(kPodGone);
  dequeue(name);
  preparing_.erase(name);
  stuck_.erase(name);
  dismiss(name);
}

void Scheduler::see_pod(const api::Object& object, const api::Object* before) {
  const PodName name = name_of(object);
  json::Tree tree;
  const json::Node pod = api::parse_unmanaged(object.text(), tree);
  if (api::has_ended(pod)) return forget(object);
  if (!pod["spec"]["nodeName"].string().empty()) return see_placed(name, object, pod);
  if (object.deleting()) return forget(object);  // it cannot be bound any more
  const bool gated = pod["spec"]["schedulingGates"].size() > 0;
  if (profile_of(pod) == nullptr || gated || board_.placed(name) != nullptr) return;
  if (!defer(object, before)) consider(name, object, pod, false);
}

void Scheduler::consider(const PodName& name,
                         const api::Object& object,
                         json::Node pod,
                         bool is_retried) {
  if (profile_of(pod) == nullptr || pod["spec"]["schedulingGates"].size() > 0) return;
  Candidate what = read(object, pod);
  what.is_retried = is_retried;
  // Its status changes when the claims are made from their templates.
  if (std::ranges::count(what.shape->resource_claims, std::string()) > 0) return;
  // A pod that waits for the cluster to change is looked at again only when it asks for less.
  if (const auto stuck = stuck_.find(name); stuck != stuck_.end()) {
    if (stuck->second.what.shape == what.shape) {
      stuck->second.what = std::move(what);
      return;
    }
    stuck_.erase(stuck);
  } else if (const std::string_view node = pod["status"]["nominatedNodeName"].string();
             !node.empty()) {
    nominate(name, *what.shape, node);  // by an earlier leader
  }
  enqueue(name, std::move(what));
}

// Nothing else changed of the pod since it was given this place: it counts there already.
bool Scheduler::is_own_binding(const api::Change& change) const {
  const Placed* placed = change.before ? board_.placed(name_of(*change.after)) : nullptr;
  return placed != nullptr && placed->version == change.before->version() &&
         placed->node == api::node_of(*change.after) && !change.after->deleting();
}

// It waits for nothing any more.
void Scheduler::settle(const PodName& name) {
  dequeue(name);
  preparing_.erase(name);
  stuck_.erase(name);
  dismiss(name);
}

void Scheduler::see_placed(const PodName& name, const api::Object& object, json::Node pod) {
  settle(name);
  const std::string node(pod["spec"]["nodeName"].string());
  json::Tree tree;
  const Placed* known = board_.placed(name);
  drop_deferred(object);
  if (known == nullptr && !has_room_to_count(node)) {
    if (board_.node(node) != nullptr) overfull_nodes_.try_emplace(node);
    return;
  }
  Shape& shape = board_.shape_of(api::as_allocated(pod, api::Deferred::kCounts, tree),
                                 known == nullptr ? nullptr : known->shape);
  const bool is_alike = known != nullptr && known->node == node && known->shape == &shape;
  if (is_alike && known->deleting == object.deleting()) return;
  uint32_t by = known == nullptr ? kPodPlaced : kPodPlaced | kPodRelabelled | kPodGone;
  if (is_alike) by = kPodEnding;
  board_.place({name, node, &shape, start_of(pod), object.deleting()});
  help(by);
}

void Scheduler::nominate(const PodName& pod, Shape& shape, std::string_view node) {
  dismiss(pod, node);
  if (board_.node(node) == nullptr) return;
  ++shape.held;
  ++nominated_[shape.needs.priority];
  Nominee& nominee = nominees_[pod];
  nominee = {{pod, std::string(node), &shape, {}, false}, true};
  board_.seat(nominee);
}

// Others may have its room now, unless it is on the same node next.
void Scheduler::dismiss(const PodName& pod, std::string_view next) {
  const auto found = nominees_.find(pod);
  if (found == nominees_.end()) return;
  const Nominee& nominee = found->second;
  if (nominee.node != next) help(kPodGone);
  if (nominee.seated) board_.lift(nominee);
  const auto alike = nominated_.find(nominee.shape->needs.priority);
  if (--alike->second == 0) nominated_.erase(alike);
  --nominee.shape->held;
  nominees_.erase(found);
}

void Scheduler::help(uint32_t by) {
  ++helps_;
  for (size_t bit = 0; bit < kHelps; ++bit) {
    if ((by >> bit & 1u) != 0) helped_[bit] = helps_;
  }
  if ((by & parked_wants_) != 0 && !std::exchange(is_pass_due_, true)) clock_.at_turn_end(*this);
  if ((by & wanted_) == 0 || stuck_.empty()) return;
  retry_due_ = true;
  clock_.at_turn_end(*this);
}

bool Scheduler::is_helped(const Stuck& stuck) const {
  if (stuck.helped_by == kAnyHelp) return true;
  for (size_t bit = 0; bit < kHelps; ++bit) {
    if ((stuck.helped_by >> bit & 1u) != 0 && helped_[bit] > stuck.helps_seen) return true;
  }
  return false;
}

Scheduler::Candidate Scheduler::read(const api::Object& object, json::Node pod) {
  const auto created = parse_rfc3339(pod["metadata"]["creationTimestamp"].string());
  const auto stuck = stuck_.find(name_of(object));
  const Shape* former = stuck == stuck_.end() ? nullptr : stuck->second.what.shape.get();
  constexpr size_t kEntryBytes = 512;
  Shape& shape = board_.shape_of(pod, former);
  return {object.version(),
          created.value_or(Wall()),
          std::string(object.uid()),
          profile_of(pod),
          hold(shape),
          charge(window_bytes_, shape.bytes + kEntryBytes)};
}

void Scheduler::enqueue(const PodName& name, Candidate what) {
  dequeue(name);
  queued_[name] = queue_.insert({name, std::move(what)}).first;
  clock_.at_turn_end(*this);
}

void Scheduler::dequeue(const PodName& name) {
  const auto queued = queued_.find(name);
  if (queued == queued_.end()) return;
  queue_.erase(queued->second);
  queued_.erase(queued);
}

void Scheduler::on_turn_end() {
  if (!informer_.synced() || overdue_ > 0) return;  // nodes may be fuller than they look yet
  count_surplus_pods();
  if (retry_due_) retry_stuck();
  if (under_way_ < kCallsMax) refill_window();
  const api::TurnBudget budget(clock_);
  for (size_t i = 0; i < kPodsPerTurn && !queue_.empty() && under_way_ < kCallsMax; ++i) {
    const auto next = queue_.extract(queue_.begin());
    queued_.erase(next.value().pod);
    const PodName& pod = next.value().pod;
    const api::ObjectWork work("scheduler", client_.state(), {&api::kPod, pod.ns, pod.name});
    if (!work.is_quarantined()) schedule(next.value());
    if (budget.is_spent() || is_outranked()) break;
  }
  park_stuck_pods();
  count_pending();
  if (queue_.empty()) tell_bound();
  if (under_way_ >= kCallsMax) return;  // on_answer() goes on
  if (queue_.empty())
    plan_refill();
  else
    clock_.at_turn_end(*this);
}

void Scheduler::on_alarm(port::Timer& timer) {
  if (&timer == volume_timer_.get()) return end_overdue();
  retry_due_ = true;
  clock_.at_turn_end(*this);
}

// Stuck pods get another try if something helped since the last one, no sooner than their back-off
// allows. Of those that ask for the same one need not wait (upstream SchedulerPopFromBackoffQ tries
// all of them); if it is placed, the next one follows.
void Scheduler::retry_stuck() {
  retry_due_ = false;
  wanted_ = 0;
  Mono next{INT64_MAX};
  std::vector<const Shape*> early;
  uint64_t reports = 0;
  for (const auto& [name, stuck] : stuck_) {
    wanted_ |= stuck.helped_by;
    if (stuck.is_report_due && board_.placed(name) == nullptr) {
      next = std::min(next, clock_.now() + kDeferredReportInterval);
      if (++reports <= kRepeatedReports.burst &&
          repeated_reports_.allows({}, clock_.now(), reports))
        enqueue(name, stuck.what.clone());
    }
    if (!is_helped(stuck) || board_.placed(name) != nullptr) continue;
    if (stuck.not_before > clock_.now()) {
      next = std::min(next, stuck.not_before);
      const Shape* shape = stuck.what.shape.get();
      const bool is_error = stuck.helped_by == kAnyHelp;
      if (is_error || early.size() == kEarlyMax || std::ranges::find(early, shape) != early.end())
        continue;
      early.push_back(shape);
    }
    enqueue(name, stuck.what.clone());
  }
  if (next.ns != INT64_MAX) timer_->arm(next);
}

}  // namespace coracle::scheduler
