// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/evictor.h"

#include <algorithm>
#include <utility>

#include "api/quantity.h"
#include "base/bytes.h"
#include "base/log.h"
#include "base/log_problems.h"
#include "base/sort.h"
#include "node/eviction/volume_quota.h"

namespace coracle::node {

namespace {

constexpr int64_t kWalkShare = 20;  // walks take at most a twentieth of the time
constexpr int64_t kSystemCritical = 2'000'000'000;

bool is_storage(Signal signal) {
  return signal == Signal::kStorage || signal == Signal::kInodes;
}

// Of a Pod's spec; what pids and inodes need is not asked for.
std::string_view request_name(Signal signal) {
  return signal == Signal::kMemory    ? "memory"
         : signal == Signal::kStorage ? "ephemeral-storage"
                                      : std::string_view();
}

uint64_t request_of(json::Node container, Signal signal) {
  const std::string_view text =
      container["resources"]["requests"][request_name(signal)].string("0");
  return static_cast<uint64_t>(std::max<int64_t>(api::quantity_value(text).value_or(0), 0));
}

uint64_t requests_of(json::Node pod, Signal signal) {
  if (signal == Signal::kMemory)  // with spec.resources and the overhead
    return static_cast<uint64_t>(std::max<int64_t>(node::request_of(pod, "memory"), 0));
  uint64_t sum = 0;
  for (const ContainerSpec& container : containers_of(pod)) {
    if (!container.init || container.sidecar) sum += request_of(container.node, signal);
  }
  return sum;
}

bool may_be_evicted(const PodActor& pod) {
  const PodRecord& record = pod.record();
  return pod.object() && !record.failed && !record.gone && !pod.object()->deleting() &&
         (record.phase == Phase::kRunning || record.phase == Phase::kSettingUp);
}

// After a reboot on a full disk, the Pod that filled it gets no sandbox but still has its files.
bool may_be_evicted_for_storage(const PodActor& pod) {
  const PodRecord& record = pod.record();
  const bool has_run = std::ranges::any_of(
      record.containers, [](const ContainerState& state) { return !state.image_id.empty(); });
  return may_be_evicted(pod) || (record.phase == Phase::kNew && has_run && pod.object() &&
                                 !record.failed && !record.gone && !pod.object()->deleting());
}

bool is_being_evicted(const PodActor& pod) {
  return pod.record().reason == "Evicted" &&
         (pod.record().phase < Phase::kEnded || pod.has_sandbox());
}

bool has_only_logs(const PodActor& pod) {
  return pod.record().phase == Phase::kEnded && !pod.has_sandbox();
}

// Evicting them would free next to nothing, so they stay while another Pod uses more.
void spare_small_users(Signal signal, std::vector<Candidate>& candidates) {
  const uint64_t least = signal == Signal::kStorage ? uint64_t{1} << 20 : 100;
  const auto is_small = [least](const Candidate& each) { return each.usage < least; };
  if (!std::ranges::all_of(candidates, is_small)) std::erase_if(candidates, is_small);
}

std::string amount(Signal signal, uint64_t value) {
  const bool is_count = signal == Signal::kInodes || signal == Signal::kProcessIds;
  return is_count ? std::to_string(value) : api::bytes_quantity(static_cast<int64_t>(value));
}

bool tolerates_memory_pressure(json::Node pod) {
  for (const json::Node each : pod["spec"]["tolerations"]) {
    const std::string_view key = each["key"].string();
    const bool matches = key == "node.kubernetes.io/memory-pressure" ||
                         (key.empty() && each["operator"].string() == "Exists");
    const std::string_view effect = each["effect"].string();
    if (matches && (effect.empty() || effect == "NoSchedule")) return true;
  }
  return false;
}

}  // namespace

// Upstream managerImpl.Admit: a node short of memory takes what asks for some, one that is short of
// anything else only what the system needs.
std::string Evictor::refusal(json::Node pod) const {
  std::string conditions;
  const auto add = [&](bool shown, std::string_view name) {
    if (shown) conditions += join({conditions.empty() ? "" : " ", name});
  };
  add(pressure_.memory(), "MemoryPressure");
  add(pressure_.storage(), "DiskPressure");
  add(pressure_.process_ids(), "PIDPressure");
  if (conditions.empty() || is_critical_pod(pod)) return {};
  const bool only_memory = conditions == "MemoryPressure";
  if (only_memory && (qos_of(pod) != Qos::kBestEffort || tolerates_memory_pressure(pod))) return {};
  return join({"The node had condition: [", conditions, "]. "});
}

Supplies Evictor::supplies() const {
  port::Disk& disk = around_.ports.disk;
  Supplies all{};
  const int64_t memory = memory_available(disk);
  if (memory >= 0)
    all[0] = {static_cast<uint64_t>(std::max<int64_t>(around_.machine.memory_bytes, 0)),
              static_cast<uint64_t>(memory)};
  if (const Result<port::Space> space = disk.space(around_.options.data_directory)) {
    all[1] = {space->total, space->available};
    all[2] = {space->inodes, space->inodes_free};
  }
  const ProcessIds ids = process_ids(disk);
  all[3] = {ids.most, ids.most - std::min(ids.used, ids.most)};
  return all;
}

std::vector<Shortage> Evictor::find_shortages() const {
  std::vector<Shortage> found = shortages(around_.options.eviction, supplies());
  const auto room = pods_.empty() ? std::nullopt : around_.cgroups.room_of_all_pods();
  if (!room) return found;
  // It comes last, because it may last without a Pod to evict, and must not hide another shortage.
  if (const auto own =
          pod_memory_shortage(around_.options.eviction, {room->limit, room->available}))
    found.push_back(*own);
  return found;
}

void Evictor::look() {
  short_of_ = find_shortages();
  const auto lacks_storage = [](const Shortage& each) { return is_storage(each.signal); };
  if (std::ranges::any_of(short_of_, lacks_storage) && kept_.give_way())
    std::erase_if(short_of_, lacks_storage);
  pressure_.see(short_of_, around_.ports.clock.now());
  const bool limited = std::ranges::any_of(pods_, [&](const auto& entry) {
    if (!may_be_evicted(*entry.second)) return false;
    json::Tree tree;
    const json::Node pod = entry.second->object()->parse(tree);
    return has_storage_limits(pod) || !quota_parts(around_, pod).empty();
  });
  if (short_of_.empty()) {
    told_ = {};
    if (limited) walk();
    return;
  }
  const Shortage& first = short_of_.front();
  if (std::exchange(told_, resource_name(first.signal)) != resource_name(first.signal)) {
    if (const auto node = around_.client.state().get(api::kNode, {}, around_.options.node_name))
      events_.short_of(*node, told_);
  }
  if (!is_storage(first.signal)) {
    evict(first, {});
    if (limited) walk();
  } else if (!health_.has_disk_problem() && !images_.free_all()) {  // or nothing gets freed
    walk();
  }
  if (!first.is_of_pods && short_of_.back().is_of_pods) evict(short_of_.back(), {});
}

void Evictor::walk() {
  const Mono now = around_.ports.clock.now();
  if (jobs_.is_pending() || now < walk_not_before_) return;
  std::vector<FootprintPart> parts;
  is_walk_outdated_ = short_of_.empty() || !is_storage(short_of_.front().signal);
  for (const auto& [uid, pod] : pods_) {
    if (is_being_evicted(*pod)) is_walk_outdated_ = true;
    if (has_only_logs(*pod) && !short_of_.empty())
      parts.push_back({uid, {}, around_.pod_directory(uid) + "/logs"});
    if (!may_be_evicted_for_storage(*pod)) continue;
    json::Tree tree;
    const json::Node root = pod->object()->parse(tree);
    add_parts(around_, pod->record(), root, parts);
    for (FootprintPart& part : quota_parts(around_, root))
      parts.push_back(std::move(part));
  }
  walk_began_ = now;
  measure_footprints(around_, jobs_, std::move(parts), {this, &Evictor::on_footprints});
}

void Evictor::on_footprints(const Footprints& footprints) {
  const Mono now = around_.ports.clock.now();
  walk_not_before_ = now + (now - walk_began_) * kWalkShare;
  for (const auto& [uid, footprint] : footprints) {
    const auto found = pods_.find(uid);
    if (found == pods_.end() || !may_be_evicted(*found->second)) continue;
    json::Tree tree;
    const json::Node pod = found->second->object()->parse(tree);
    const std::string excess = storage_excess(pod, footprint);
    const std::string why = excess + quota_excess(around_.client.state(), pod, footprint);
    if (!why.empty())
      found->second->evict(why, excess.empty() ? PodActor::Logs::kKeep : PodActor::Logs::kRemove);
  }
  if (is_walk_outdated_) return;
  short_of_ = find_shortages();  // removals ran before the walk
  if (short_of_.empty() || !is_storage(short_of_.front().signal) || kept_.give_way()) return;
  if (!remove_logs_of_ended_pods(short_of_.front(), footprints))
    evict(short_of_.front(), footprints);
}

// The largest first, and no more than needed. True if that ends the shortage.
bool Evictor::remove_logs_of_ended_pods(const Shortage& shortage, const Footprints& footprints) {
  std::vector<Candidate> ended;
  for (const auto& [uid, footprint] : footprints) {
    const auto found = pods_.find(uid);
    if (found != pods_.end() && has_only_logs(*found->second) && footprint.files > 0)
      ended.push_back({uid, 0, usage_of(shortage, found->second->record(), footprint), 0});
  }
  sort(ended, [](const Candidate& a, const Candidate& b) { return a.usage > b.usage; });
  uint64_t available = shortage.available;
  for (size_t i = 0; i < ended.size() && available < shortage.threshold; ++i) {
    pods_.find(ended[i].uid)->second->remove_logs();
    available += ended[i].usage;
  }
  return available >= shortage.threshold;
}

uint64_t Evictor::container_usage(const Shortage& shortage,
                                  const PodRecord& record,
                                  const ContainerState& state,
                                  const Footprint& footprint) const {
  const std::string path = around_.cgroups.container_path(record.uid, state.id());
  if (shortage.signal == Signal::kMemory) return around_.cgroups.usage(path).memory_bytes;
  if (shortage.signal == Signal::kProcessIds) return around_.cgroups.processes(path);
  const auto found = footprint.containers.find(state.name);
  return found == footprint.containers.end() ? 0 : found->second;
}

uint64_t Evictor::usage_of(const Shortage& shortage,
                           const PodRecord& record,
                           const Footprint& footprint) const {
  if (shortage.signal == Signal::kStorage) return footprint.reclaimable();
  if (shortage.signal == Signal::kInodes) return footprint.files;
  uint64_t sum = 0;
  for (const ContainerState& state : record.containers) {
    if (state.alive()) sum += container_usage(shortage, record, state, footprint);
  }
  if (shortage.signal != Signal::kMemory) return sum;
  // What ended containers have written to a tmpfs is charged only to the Pod's group.
  return std::max(sum, around_.cgroups.usage(around_.cgroups.pod_path(record.uid)).memory_bytes);
}

// Upstream evictionMessage.
std::string Evictor::message(const Shortage& shortage,
                             const PodActor& pod,
                             const Footprint& footprint) const {
  const std::string_view resource = resource_name(shortage.signal);
  std::string text = join({"The node was low on resource: ", resource,
                           ". Threshold quantity: ", amount(shortage.signal, shortage.threshold),
                           ", available: ", amount(shortage.signal, shortage.available), ". "});
  if (shortage.signal == Signal::kInodes) return text;
  json::Tree tree;
  const std::vector<ContainerSpec> specs = containers_of(pod.object()->parse(tree));
  for (size_t i = 0; i < specs.size() && i < pod.record().containers.size(); ++i) {
    const ContainerState& state = pod.record().containers[i];
    if (!state.alive()) continue;
    const uint64_t used = container_usage(shortage, pod.record(), state, footprint);
    const uint64_t request = request_of(specs[i].node, shortage.signal);
    if (used > request)
      text += join({"Container ", state.name, " was using ", amount(shortage.signal, used),
                    ", request is ", amount(shortage.signal, request),
                    ", has larger consumption of ", resource, ". "});
  }
  return text;
}

void Evictor::evict(const Shortage& shortage, const Footprints& footprints) {
  const Footprint none;
  const auto footprint_of = [&](const std::string& uid) -> const Footprint& {
    const auto found = footprints.find(uid);
    return found == footprints.end() ? none : found->second;
  };
  const bool for_storage = is_storage(shortage.signal);
  std::vector<Candidate> candidates;
  for (const auto& [uid, pod] : pods_) {
    // One that is going may be enough.
    if (is_being_evicted(*pod)) return;
    if (!(for_storage ? may_be_evicted_for_storage(*pod) : may_be_evicted(*pod))) continue;
    json::Tree tree;
    const json::Node root = pod->object()->parse(tree);
    candidates.push_back(
        {uid, is_critical_pod(root) ? kSystemCritical : root["spec"]["priority"].integer(),
         usage_of(shortage, pod->record(), footprint_of(uid)), requests_of(root, shortage.signal)});
  }
  if (for_storage) spare_small_users(shortage.signal, candidates);
  // The requests of all Pods fit their common limit, so only those that use more are to blame.
  if (shortage.is_of_pods)
    std::erase_if(candidates, [](const Candidate& each) { return each.usage <= each.request; });
  const Candidate* first = first_to_go(candidates);
  if (first == nullptr) return;
  PodActor& pod = *pods_.find(first->uid)->second;
  log_unreported("node: pod evicted", {kv("pod", pod.record().ns + "/" + pod.record().name),
                                       kv("resource", resource_name(shortage.signal))});
  pod.evict(message(shortage, pod, footprint_of(first->uid)),
            for_storage ? PodActor::Logs::kRemove : PodActor::Logs::kKeep);
}

}  // namespace coracle::node
