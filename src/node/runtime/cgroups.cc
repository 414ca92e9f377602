// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/runtime/cgroups.h"

#include <algorithm>

#include "api/quantity.h"
#include "base/bytes.h"
#include "base/sort.h"

namespace coracle::node {

namespace {

// The number behind `key` in a file of "key value" lines.
uint64_t counter(std::string_view text, std::string_view key) {
  for (const std::string_view line : split(text, '\n')) {
    if (line.starts_with(key) && line.size() > key.size() && line[key.size()] == ' ')
      return parse_unsigned(trim(line.substr(key.size() + 1))).value_or(0);
  }
  return 0;
}

}  // namespace

Cgroups::Cgroups(port::Disk& disk, std::string mount, std::string parent)
    : disk_(disk),
      mount_(std::move(mount)),
      parent_(std::move(parent)) {
  unified_ = disk_.stat(mount_ + "/cgroup.controllers").has_value();
}

std::string Cgroups::pod_path(std::string_view uid) const {
  return join({"/", parent_, "/pod", uid});
}

std::string Cgroups::container_path(std::string_view uid, std::string_view container) const {
  return join({pod_path(uid), "/", container});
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

// What the runtime writes when it starts a container (node/runtime/bundle.cc), with -1 or "max" for
// none.
Result<> Cgroups::limit(const std::string& path, json::Node resources) const {
  constexpr int64_t kPeriod = 100'000;
  const json::Node limits = resources["limits"];
  const int64_t memory = api::quantity_value(limits["memory"].string()).value_or(0);
  const int64_t cpu = api::quantity_millis(limits["cpu"].string()).value_or(0);
  const int64_t asked = api::quantity_millis(resources["requests"]["cpu"].string()).value_or(cpu);
  const int64_t shares = std::clamp<int64_t>(asked * 1024 / 1000, 2, 262'144);
  const std::string_view none = unified_ ? "max" : "-1";
  const std::string quota =
      cpu == 0 ? std::string(none) : std::to_string(std::max<int64_t>(cpu * kPeriod / 1000, 1000));
  const uint64_t used = usage(path).memory_charge;
  if (memory > 0 && used > static_cast<uint64_t>(memory))
    return fail(Code::kUnavailable,
                join({"attempting to set pod memory limit (", std::to_string(memory),
                      ") below current usage (", std::to_string(used), ")"}));
  const auto write = [&](std::string_view controller, std::string_view file,
                         const std::string& text) {
    return disk_.write_file(join({mount_, unified_ ? "" : controller, path, "/", file}), text,
                            0644);
  };
  TRY(write("/memory", unified_ ? "memory.max" : "memory.limit_in_bytes",
            memory == 0 ? std::string(none) : std::to_string(memory)));
  if (unified_) {
    TRY(write({}, "cpu.max", join({quota, " ", std::to_string(kPeriod)})));
    return write({}, "cpu.weight", std::to_string(1 + (shares - 2) * 9999 / 262'142));
  }
  TRY(write("/cpu", "cpu.cfs_quota_us", quota));
  return write("/cpu", "cpu.shares", std::to_string(shares));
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
  for (const std::string& root : roots()) {
    const std::string pod = root + pod_path(uid);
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
  for (const std::string& root : roots())
    static_cast<void>(disk_.remove_directory(join({root, "/", parent_})));
}

std::vector<std::string> Cgroups::pods() const {
  std::vector<std::string> uids;
  for (const std::string& root : roots()) {
    const Result<std::vector<std::string>> names = disk_.list(join({root, "/", parent_}));
    if (!names) continue;
    for (const std::string& name : *names) {
      if (name.starts_with("pod")) uids.push_back(name.substr(3));
    }
  }
  sort(uids);
  uids.erase(std::unique(uids.begin(), uids.end()), uids.end());
  return uids;
}

}  // namespace coracle::node
