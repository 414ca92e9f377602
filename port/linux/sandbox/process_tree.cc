// SPDX-License-Identifier: GPL-2.0-or-later
#include "port/linux/sandbox/process_tree.h"

#include <algorithm>
#include <array>
#include <csignal>
#include <ctime>

#include <sys/resource.h>
#include <unistd.h>

#include "base/bytes.h"
#include "port/linux/disk.h"
#include "port/linux/process_stat.h"

namespace coracle::port_linux {
namespace {

constexpr int kLeafRoundsMax = 25;
constexpr int kKillRoundsMax = 30;
constexpr Duration kKillRoundPause = milliseconds(20);

struct ProcessEntry {
  int64_t pid = 0;
  int64_t parent = 0;
  int64_t session = 0;
  bool is_zombie = false;
  bool is_member = false;
};

std::string proc_link(int64_t pid, std::string_view name) {
  std::array<char, 64> target;
  const std::string path = join({"/proc/", std::to_string(pid), "/", name});
  const ssize_t size = ::readlink(path.c_str(), target.data(), target.size());
  return {target.data(), size > 0 ? static_cast<size_t>(size) : 0};
}

std::vector<ProcessEntry> processes_in(const std::string& pid_namespace) {
  RealDisk disk;
  std::vector<ProcessEntry> all;
  const auto names = disk.list("/proc");
  if (!names || pid_namespace.empty()) return all;
  for (const std::string& name : *names) {
    const auto pid = parse_signed(name);
    if (!pid || proc_link(*pid, "ns/pid") != pid_namespace) continue;
    if (const Result<ProcessStat> stat = read_process_stat("/proc/" + name))
      all.push_back({*pid, stat->parent, stat->session, stat->is_zombie});
  }
  return all;
}

bool writes_to(int64_t pid, const std::vector<std::string>& pipes) {
  return std::ranges::find(pipes, proc_link(pid, "fd/1")) != pipes.end() ||
         std::ranges::find(pipes, proc_link(pid, "fd/2")) != pipes.end();
}

// prlimit() would need CAP_SYS_RESOURCE for a process of another user.
bool has_mark(int64_t pid, uint64_t mark) {
  constexpr std::string_view kRow = "Max file locks";
  if (mark == 0) return false;
  const auto limits = RealDisk().read_file(join({"/proc/", std::to_string(pid), "/limits"}), 4096);
  const size_t at = limits ? limits->find(kRow) : std::string::npos;
  return at != std::string::npos && trim(std::string_view(*limits).substr(at + kRow.size()))
                                        .starts_with(std::to_string(mark) + " ");
}

bool has_member_parent(const std::vector<ProcessEntry>& all, const ProcessEntry& child) {
  const auto parent = std::ranges::find(all, child.parent, &ProcessEntry::pid);
  return parent != all.end() && parent->is_member;
}

// crun starts a session for each command, in a process that it then forks and ends. 0: none.
int64_t session_of_command(const std::vector<ProcessEntry>& all, int64_t command) {
  const auto found = std::ranges::find(all, command, &ProcessEntry::pid);
  return found == all.end() || found->session == ::getsid(0) ? 0 : found->session;
}

bool descends_from(const std::vector<ProcessEntry>& all, int64_t pid, int64_t ancestor) {
  for (size_t depth = 0; pid != ancestor && depth < all.size(); ++depth) {
    const auto found = std::ranges::find(all, pid, &ProcessEntry::pid);
    if (found == all.end()) return false;
    pid = found->parent;
  }
  return pid == ancestor;
}

void mark_members(std::vector<ProcessEntry>& all, const CommandProcesses& of) {
  const int64_t session = session_of_command(all, of.command);
  for (ProcessEntry& each : all) {
    const bool is_in_session = session != 0 && each.session == session;
    each.is_member =
        each.pid != of.runtime && (each.pid == of.command || is_in_session ||
                                   writes_to(each.pid, of.pipes) || has_mark(each.pid, of.mark));
  }
  for (bool has_grown = true; has_grown;) {
    has_grown = false;
    for (ProcessEntry& each : all) {
      if (each.is_member || !has_member_parent(all, each)) continue;
      each.is_member = true;
      has_grown = true;
    }
  }
}

}  // namespace

// The numbers start at random, because what the commands of an earlier daemon left may still run.
ProcessMark::ProcessMark() {
  constexpr uint32_t kFirst = uint32_t{1} << 30;  // all of them fit a 32-bit rlim_t
  static uint32_t serial = crc32c(std::to_string(::clock()), static_cast<uint32_t>(::getpid()));
  rlimit limit;
  if (::getrlimit(RLIMIT_LOCKS, &limit) != 0 || limit.rlim_cur != RLIM_INFINITY) return;
  limit.rlim_cur = kFirst + ++serial % kFirst;
  if (::setrlimit(RLIMIT_LOCKS, &limit) == 0) value_ = limit.rlim_cur;
}

ProcessMark::~ProcessMark() {
  const rlimit unlimited{RLIM_INFINITY, RLIM_INFINITY};
  if (value_ != 0) ::setrlimit(RLIMIT_LOCKS, &unlimited);
}

ProcessTreeKill::ProcessTreeKill(port::Clock& clock, CommandProcesses processes)
    : clock_(clock),
      processes_(std::move(processes)),
      pid_namespace_(proc_link(processes_.command, "ns/pid")),
      timer_(clock.timer(*this)) {
  on_alarm(*timer_);
}

ProcessTreeKill::~ProcessTreeKill() {
  if (!is_done()) kill_round(true);
}

void ProcessTreeKill::on_alarm(port::Timer&) {
  ++rounds_;
  if (kill_round(rounds_ > kLeafRoundsMax) && rounds_ < kKillRoundsMax)
    timer_->arm(clock_.now() + kKillRoundPause);
}

bool ProcessTreeKill::kill_round(bool is_last) {
  std::vector<ProcessEntry> all = processes_in(pid_namespace_);
  mark_members(all, processes_);
  const bool only_leaves = !is_last && std::ranges::any_of(all, [](const ProcessEntry& each) {
    return each.is_zombie && !each.is_member;
  });
  std::vector<pid_t> victims;
  bool is_any_left = false;
  for (const ProcessEntry& each : all) {
    if (!each.is_member || each.is_zombie) continue;
    is_any_left = true;
    // An orphan cannot wait: it is found by its session only while the command lives.
    const bool waits_for_children =
        only_leaves && descends_from(all, each.pid, processes_.command) &&
        std::ranges::find(all, each.pid, &ProcessEntry::parent) != all.end();
    if (!waits_for_children) victims.push_back(static_cast<pid_t>(each.pid));
  }
  // Stopped first, so that no script goes on when its child dies.
  for (const int signal : {SIGSTOP, SIGKILL}) {
    for (const pid_t pid : victims)
      ::kill(pid, signal);
  }
  return is_any_left;
}

}  // namespace coracle::port_linux
