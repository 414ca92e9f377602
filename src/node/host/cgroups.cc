// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/host/cgroups.h"

#include <algorithm>

#include "api/quantity.h"
#include "base/bytes.h"
#include "base/sort.h"
#include "node/api/spec.h"

namespace coracle::node {

namespace {

constexpr std::string_view kBurstable = "/burstable";
constexpr std::string_view kBestEffort = "/besteffort";
// Release 0.1.0 put every Pod directly below the parent, where it stays until it ends.
constexpr std::string_view kQosGroups[] = {"", kBurstable, kBestEffort};

// The number behind `key` in a file of "key value" lines.
uint64_t counter(std::string_view text, std::string_view key) {
  for (const std::string_view line : split(text, '\n')) {
    if (line.starts_with(key) && line.size() > key.size() && line[key.size()] == ' ')
      return parse_unsigned(trim(line.substr(key.size() + 1))).value_or(0);
  }
  return 0;
}

// Without the attempt: a container's next attempt takes the place of the one before.
std::string container_key(std::string_view uid, std::string_view container) {
  return join({uid, "/", container.substr(0, container.rfind('-'))});
}

}  // namespace

Cgroups::Cgroups(port::Disk& disk, std::string mount, std::string parent)
    : disk_(disk),
      mount_(std::move(mount)),
      parent_(std::move(parent)) {
  unified_ = disk_.stat(mount_ + "/cgroup.controllers").has_value();
}

std::string Cgroups::file(std::string_view controller,
                          std::string_view path,
                          std::string_view name) const {
  return join({mount_, unified_ ? "" : "/", unified_ ? "" : controller, path, "/", name});
}

Result<> Cgroups::write(std::string_view controller,
                        std::string_view path,
                        std::string_view name,
                        const std::string& text) const {
  return disk_.write_file(file(controller, path, name), text, 0644);
}

// A failure here also fails the runtime, which reports it with the container.
void Cgroups::create(const std::string& path) {
  for (const std::string_view controller : {"cpu", "memory"}) {
    if (!disk_.stat(file(controller, {}, {}))) continue;
    static_cast<void>(disk_.make_directories(file(controller, path, {}), 0755));
    for (size_t end = 0; unified_ && end != std::string::npos; end = path.find('/', end + 1))
      static_cast<void>(
          write({}, path.substr(0, end), "cgroup.subtree_control", join({"+", controller})));
  }
}

Result<> Cgroups::set_cpu(const std::string& path, const CgroupLimits& limits) const {
  const int64_t request = limits.cpu_request_millis;
  TRY(write("cpu", path, unified_ ? "cpu.weight" : "cpu.shares",
            std::to_string(unified_ ? cpu_weight(request) : cpu_shares(request))));
  const std::string quota = limits.cpu_limit_millis > 0
                                ? std::to_string(cpu_quota(limits.cpu_limit_millis))
                            : unified_ ? "max"
                                       : "-1";
  if (!unified_) return write("cpu", path, "cpu.cfs_quota_us", quota);
  return write("cpu", path, "cpu.max", join({quota, " ", std::to_string(kCpuPeriod)}));
}

// A limit below the usage would kill at once.
Result<> Cgroups::set_memory(const std::string& path, int64_t bytes) const {
  if (!has_memory_controller()) return bytes > 0 ? no_memory_controller() : Result<>();
  const uint64_t used = usage(path).memory_bytes;
  if (bytes > 0 && used > static_cast<uint64_t>(bytes))
    return fail(Code::kUnavailable,
                join({"attempting to set pod memory limit (", std::to_string(bytes),
                      ") below current usage (", std::to_string(used), ")"}));
  return write("memory", path, unified_ ? "memory.max" : "memory.limit_in_bytes",
               bytes > 0  ? std::to_string(bytes)
               : unified_ ? "max"
                          : "-1");
}

Result<> Cgroups::configure_pod(std::string_view uid, json::Node pod, int64_t all_pods_bytes) {
  const CgroupLimits limits = pod_limits(pod);
  const std::string parent = "/" + parent_;
  const auto [at, is_new] = pods_.try_emplace(std::string(uid));
  PodGroup& group = at->second;
  if (is_new) {
    const Qos qos = qos_of(pod);
    const std::string_view name = qos == Qos::kGuaranteed  ? ""
                                  : qos == Qos::kBurstable ? kBurstable
                                                           : kBestEffort;
    group.path = existing_pod_path(uid);
    if (group.path.empty()) group.path = join({parent, name, "/pod", uid});
    create(group.path);
    if (qos == Qos::kBestEffort) static_cast<void>(set_cpu(join({parent, kBestEffort}), {}));
  } else if (group.limits == limits && all_pods_bytes_ == all_pods_bytes) {
    return {};
  }
  if (all_pods_bytes_ != all_pods_bytes && set_memory(parent, all_pods_bytes))
    all_pods_bytes_ = all_pods_bytes;
  group.limits = limits;
  static_cast<void>(set_cpu(group.path, limits));  // the containers' own limits hold without it
  update_burstable();
  Result<> limited = set_memory(group.path, limits.memory_bytes);
  if (!limited) group.limits.memory_bytes = -1;  // so that the next call tries again
  return limited;
}

// Version 1 refuses a CPU quota above the parent's.
void Cgroups::lift_pod_limits(std::string_view uid) {
  const auto at = pods_.find(uid);
  if (at == pods_.end()) return;
  PodGroup& group = at->second;
  group.limits = {.cpu_request_millis = group.limits.cpu_request_millis};
  static_cast<void>(set_cpu(group.path, group.limits));
  static_cast<void>(set_memory(group.path, 0));
}

// Its Pods together compete with each Guaranteed Pod.
void Cgroups::update_burstable() {
  const std::string path = join({"/", parent_, kBurstable});
  CgroupLimits sum;
  for (const auto& [uid, group] : pods_) {
    if (group.path.starts_with(path))
      sum.cpu_request_millis =
          api::capped_sum(sum.cpu_request_millis, group.limits.cpu_request_millis);
  }
  static_cast<void>(set_cpu(path, sum));
}

bool Cgroups::has_memory_controller() const {
  // If no hierarchy is mounted, the runtime names that greater problem.
  if (!unified_) return disk_.stat(mount_ + "/memory") || !disk_.stat(mount_ + "/pids");
  const Result<std::string> names = disk_.read_file(mount_ + "/cgroup.controllers", 4096);
  return names && has_word(trim(*names), ' ', "memory");
}

CgroupFeatures Cgroups::features() const {
  const std::string_view swap = unified_ ? "memory.swap.max" : "memory.memsw.limit_in_bytes";
  return {unified_, disk_.stat(file("memory", "/" + parent_, swap)).has_value(),
          has_memory_controller()};
}

std::string Cgroups::existing_pod_path(std::string_view uid) const {
  for (const std::string_view group : kQosGroups) {
    std::string path = join({"/", parent_, group, "/pod", uid});
    if (disk_.stat(file("cpu", path, {}))) return path;
  }
  return {};
}

std::string Cgroups::pod_path(std::string_view uid) const {
  if (const auto known = pods_.find(uid); known != pods_.end()) return known->second.path;
  const std::string found = existing_pod_path(uid);
  return found.empty() ? join({"/", parent_, "/pod", uid}) : found;
}

std::string Cgroups::container_path(std::string_view uid, std::string_view container) const {
  const auto named = container_groups_.find(container_key(uid, container));
  return join({pod_path(uid), "/", named == container_groups_.end() ? container : named->second});
}

void Cgroups::name_container(std::string_view uid, std::string_view container, std::string group) {
  container_groups_[container_key(uid, container)] = std::move(group);
}

bool Cgroups::had_oom_kill(const std::string& path) const {
  const std::string file = unified_ ? join({mount_, path, "/memory.events"})
                                    : join({mount_, "/memory", path, "/memory.oom_control"});
  const Result<std::string> text = disk_.read_file(file, 4096);
  return text && counter(*text, "oom_kill") > 0;
}

uint64_t Cgroups::processes(const std::string& path) const {
  const Result<std::string> text =
      disk_.read_file(join({mount_, unified_ ? "" : "/pids", path, "/pids.current"}), 64);
  return text ? parse_unsigned(trim(*text)).value_or(0) : 0;
}

api::Usage Cgroups::usage(const std::string& path) const {
  const std::string memory = join({mount_, unified_ ? "" : "/memory", path});
  const auto read = [this](const std::string& file) {
    Result<std::string> text = disk_.read_file(file, 16 * 1024);
    return text ? std::move(*text) : std::string();
  };
  api::Usage usage;
  const std::string charge =
      read(memory + (unified_ ? "/memory.current" : "/memory.usage_in_bytes"));
  usage.memory_charge = parse_unsigned(trim(charge)).value_or(0);
  const uint64_t idle =
      counter(read(memory + "/memory.stat"), unified_ ? "inactive_file" : "total_inactive_file");
  usage.memory_bytes = usage.memory_charge - std::min(idle, usage.memory_charge);
  usage.cpu_ns =
      unified_ ? counter(read(join({mount_, path, "/cpu.stat"})), "usage_usec") * 1000
               : parse_unsigned(trim(read(join({mount_, "/cpuacct", path, "/cpuacct.usage"}))))
                     .value_or(0);
  return usage;
}

// As in the host's MemAvailable, the page cache counts as available. Files in a tmpfs do not.
std::optional<Cgroups::MemoryRoom> Cgroups::room_of_all_pods() const {
  const auto read = [this](std::string_view name) {
    Result<std::string> text = disk_.read_file(file("memory", "/" + parent_, name), 16 * 1024);
    return text ? std::move(*text) : std::string();
  };
  const auto limit = parse_unsigned(trim(read(unified_ ? "memory.max" : "memory.limit_in_bytes")));
  if (!limit) return std::nullopt;
  const uint64_t charge =
      parse_unsigned(trim(read(unified_ ? "memory.current" : "memory.usage_in_bytes"))).value_or(0);
  const std::string stat = read("memory.stat");
  const uint64_t cache = counter(stat, unified_ ? "inactive_file" : "total_inactive_file") +
                         counter(stat, unified_ ? "active_file" : "total_active_file");
  return MemoryRoom{*limit, *limit - std::min(*limit, charge - std::min(cache, charge))};
}

// What the runtime writes when it starts a container. In version 1 the limit for memory and swap
// together may never be below that for memory.
Result<> Cgroups::limit(const std::string& path, const CgroupLimits& limits) const {
  const bool has_swap = features().swap;
  constexpr std::string_view kBoth = "memory.memsw.limit_in_bytes";
  if (has_swap && !unified_) TRY(write("memory", path, kBoth, "-1"));
  Result<> changed = set_memory(path, limits.memory_bytes);
  if (has_swap && !unified_) {
    const std::string in_force =
        TRY(disk_.read_file(file("memory", path, "memory.limit_in_bytes"), 64));
    TRY(write("memory", path, kBoth, in_force));
  }
  if (!changed) return changed;
  if (has_swap && unified_)
    TRY(write("memory", path, "memory.swap.max", limits.memory_bytes > 0 ? "0" : "max"));
  return set_cpu(path, limits);
}

std::vector<std::string> Cgroups::roots() const {
  if (unified_) return {mount_};
  std::vector<std::string> roots;
  const Result<std::vector<std::string>> names = disk_.list(mount_);
  if (!names) return roots;
  for (const std::string& name : *names)
    roots.push_back(join({mount_, "/", name}));
  return roots;
}

void Cgroups::remove_pod(std::string_view uid) {
  const std::string group = pod_path(uid);
  std::erase_if(container_groups_,
                [uid](const auto& entry) { return entry.first.starts_with(uid); });
  if (pods_.erase(std::string(uid)) > 0) update_burstable();
  for (const std::string& root : roots()) {
    const std::string pod = root + group;
    const Result<std::vector<std::string>> inside = disk_.list(pod);
    if (!inside) continue;
    for (const std::string& name : *inside) {
      const std::string path = join({pod, "/", name});
      const Result<port::FileStat> found = disk_.stat(path);
      if (found && found->type == port::FileType::kDirectory)
        static_cast<void>(disk_.remove_directory(path));
    }
    static_cast<void>(disk_.remove_directory(pod));
  }
}

void Cgroups::remove_parent() {
  all_pods_bytes_ = 0;
  for (const std::string& root : roots()) {
    for (const std::string_view group : {kBurstable, kBestEffort, std::string_view()})
      static_cast<void>(disk_.remove_directory(join({root, "/", parent_, group})));
  }
}

std::vector<std::string> Cgroups::pods() const {
  std::vector<std::string> uids;
  for (const std::string& root : roots()) {
    for (const std::string_view group : kQosGroups) {
      const Result<std::vector<std::string>> names = disk_.list(join({root, "/", parent_, group}));
      if (!names) continue;
      for (const std::string& name : *names) {
        if (name.starts_with("pod")) uids.push_back(name.substr(3));
      }
    }
  }
  sort(uids);
  uids.erase(std::unique(uids.begin(), uids.end()), uids.end());
  return uids;
}

}  // namespace coracle::node
