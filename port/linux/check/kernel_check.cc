// SPDX-License-Identifier: GPL-2.0-or-later
#include "port/linux/check/kernel_check.h"

#include <array>
#include <cerrno>
#include <cstring>
#include <optional>

#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/bytes.h"
#include "port/linux/check/kernel_probe.h"
#include "port/linux/file.h"

namespace coracle::port_linux {
namespace {

constexpr size_t kAnswerBytesMax = 4096;
constexpr bool kNeeded = true;
constexpr bool kWanted = false;  // "limited" without it

constexpr std::string_view kNoPods = "no Pod starts";
constexpr std::string_view kNoPodNetwork = "no Pod network";
constexpr std::string_view kNoServices = "no Services, cluster DNS or outbound traffic of Pods";

constexpr std::string_view kAttributesRemedy =
    "put data-dir on ext4, or build the kernel with its file system's option: "
    "CONFIG_F2FS_FS_XATTR, CONFIG_UBIFS_FS_XATTR or CONFIG_TMPFS_XATTR";
constexpr std::string_view kCapabilitiesRemedy =
    "build the kernel with the option of data-dir's file system: CONFIG_EXT4_FS_SECURITY, "
    "CONFIG_F2FS_FS_SECURITY or CONFIG_UBIFS_FS_SECURITY";
constexpr std::string_view kMemoryRemedy =
    "build the kernel with CONFIG_MEMCG; if it is (Raspberry Pi), add cgroup_enable=memory to the "
    "kernel's command line";
constexpr std::string_view kUpperRemedy =
    "put data-dir on ext4, f2fs, xfs, btrfs or ubifs, not on overlayfs, vfat or nfs";
constexpr std::string_view kIp6Remedy =
    "build the kernel with CONFIG_IPV6 CONFIG_NF_TABLES_IPV6 CONFIG_NFT_FIB_IPV6; if it is, take "
    "ipv6.disable=1 off the kernel's command line";
// These failures say nothing about the kernel's options.
constexpr const char* kTimeoutRemedy =
    "run the check again when the machine is less busy; if this repeats, look in `dmesg` for a "
    "disk or a module that hangs";
constexpr const char* kEndedEarlyRemedy =
    "run the check again; if this repeats, look in `dmesg` for a crash or a lack of memory";
constexpr const char* kScratchRemedy = "make that directory writable, and run the check again";

constexpr Probe kProbes[] = {
    {"network namespace", "NET_NS", kNeeded, probe_namespace, "net", kNoPods},
    {"process namespace", "PID_NS", kNeeded, probe_namespace, "pid", kNoPods},
    {"host name namespace", "UTS_NS", kNeeded, probe_namespace, "uts", kNoPods},
    {"ipc namespace", "IPC_NS", kNeeded, probe_namespace, "ipc", kNoPods},
    {"user namespace", "USER_NS", kWanted, probe_namespace, "user",
     "no pods with hostUsers: false"},
    {"process file system", "PROC_FS", kNeeded, probe_mount, "proc", kNoPods},
    {"tmpfs", "TMPFS", kNeeded, probe_mount, "tmpfs", kNoPods},
    {"message queues", "POSIX_MQUEUE", kNeeded, probe_mount, "mqueue", kNoPods},
    {"terminals", "UNIX98_PTYS", kNeeded, probe_mount, "devpts", kNoPods},
    {"overlay", "OVERLAY_FS", kNeeded, probe_overlay, "tmpfs", kNoPods},
    {kOverlayOnDataDir, "", kNeeded, probe_overlay, "", kNoPods, kUpperRemedy},
    {kAttributesOnDataDir, "", kWanted, probe_opaque_attribute, "",
     "no images whose layers replace a directory", kAttributesRemedy},
    {kCapabilitiesOnDataDir, "EXT4_FS_SECURITY", kWanted, probe_file_capability, "",
     "no images with file capabilities", kCapabilitiesRemedy},
    {"list of child processes", "PROC_CHILDREN", kWanted, probe_proc_children, "",
     "an exec or probe that is cancelled as it starts keeps running"},
    {"root file system", "", kNeeded, probe_pivot_root, "", kNoPods,
     "run Coracle outside of a chroot"},
    {"paths kept beneath", "", kNeeded, probe_openat2, "", "no images or volumes",
     "use Linux 5.6 or later"},
    {"bridge", "BRIDGE", kNeeded, probe_bridge, "", kNoPodNetwork},
    {"veth pair", "VETH", kNeeded, probe_veth, "", kNoPodNetwork},
    {"nftables", "NF_TABLES NF_TABLES_IPV4", kNeeded, probe_nft_chain, "filter", kNoServices},
    {"nftables nat", "NFT_NAT", kNeeded, probe_nft_chain, "nat", kNoServices},
    {"nftables ct", "NFT_CT NF_CONNTRACK", kNeeded, probe_nft_expression, "ct", kNoServices},
    {"nftables masquerade", "NFT_MASQ", kNeeded, probe_nft_expression, "masq", kNoServices},
    {"nftables numgen", "NFT_NUMGEN", kNeeded, probe_nft_expression, "numgen",
     "no Services with several endpoints"},
    {"nftables reject", "NFT_REJECT", kNeeded, probe_nft_expression, "reject", kNoServices},
    {"nftables fib", "NFT_FIB_IPV4", kWanted, probe_nft_expression, "fib",
     "no Services of type NodePort or LoadBalancer"},
    {"packet filter", "NF_TABLES NFT_NAT", kNeeded, probe_packet_filter, "", kNoServices},
    {"IPv6 for pods", "IPV6 NF_TABLES_IPV6 NFT_FIB_IPV6", kWanted, probe_ip6, "",
     "no IPv6 for pods and Services, or none for node ports", kIp6Remedy},
    {"tracked flows", "NF_CT_NETLINK", kWanted, probe_conntrack_netlink, "",
     "UDP clients stay with a backend that is gone"},
    {"VXLAN", "VXLAN", kWanted, probe_vxlan, "", "no Pod traffic to nodes in other subnets"},
    {"WireGuard", "WIREGUARD", kWanted, probe_wireguard, "", "pod-encryption needs wireguard-go"},
    {"TUN devices", "TUN", kWanted, probe_tun, "", "no VPN in a Pod through /dev/net/tun",
     "build the kernel with CONFIG_TUN; if it is a module, load it at boot"},
    {"nftables bridge", "NF_TABLES_BRIDGE", kWanted, probe_source_filter, "",
     "no Pod starts while a NetworkPolicy exists"},
    {"packet sockets", "PACKET", kWanted, probe_packet_socket, "",
     "no api-vip and no addresses from load-balancer-pool"},
    {"control groups", "CGROUPS", kNeeded, probe_cgroups, "", kNoPods,
     "mount cgroup2 on /sys/fs/cgroup at boot"},
    {"limit of processes", "CGROUP_PIDS", kNeeded, probe_cgroup, "pids", kNoPods},
    {"share of cpu", "CGROUP_SCHED FAIR_GROUP_SCHED", kNeeded, probe_cgroup, "cpu", kNoPods},
    {"limit of cpu", "CFS_BANDWIDTH", kWanted, probe_cpu_quota, "",
     "containers with a cpu limit do not start"},
    {"limit of memory", "MEMCG", kWanted, probe_cgroup, "memory",
     "containers with a memory limit do not start", kMemoryRemedy},
    {"freezer", "CGROUP_FREEZER", kNeeded, probe_freezer, "", kNoPods},
    {"device access", "CGROUP_DEVICE CGROUP_BPF BPF_SYSCALL", kNeeded, probe_devices, "", kNoPods},
    {kSystemCallFilter, "SECCOMP SECCOMP_FILTER", kWanted, probe_seccomp, "",
     "pods with a seccompProfile do not start"},
    {"session keyrings", "KEYS", kWanted, probe_keys, "", "containers share the daemon's keyring"},
};

// "present\0detail\0remedy", from child to parent.
std::string written(const Outcome& outcome) {
  std::string text(outcome.present ? "1" : "0");
  text += '\0';
  text.append(outcome.detail, 0, kAnswerBytesMax / 4).append(1, '\0');
  return text.append(outcome.remedy, 0, kAnswerBytesMax / 4);
}

Outcome read_back(std::string_view text) {
  const std::vector<std::string_view> parts = split(text, '\0');
  if (parts.size() != 3) return {false, "the probe ended early", kEndedEarlyRemedy};
  return {parts[0] == "1", std::string(parts[1]), std::string(parts[2])};
}

[[noreturn]] void answer(const Probe& probe, const std::string& scratch, int to) {
  for (const int output : {STDOUT_FILENO, STDERR_FILENO})  // if it hangs, it must not hold a pipe
    ::dup2(to, output);
  const std::string text = written(probe.run(scratch, probe.argument));
  static_cast<void>(!::write(to, text.data(), text.size()));
  ::_exit(0);
}

// Reads until the child closes its end; a child that hangs is given up.
std::optional<std::string> listen_to(int from, int timeout_ms) {
  std::string text;
  std::array<char, 512> some{};
  while (text.size() < kAnswerBytesMax) {
    pollfd waiting{from, POLLIN, 0};
    const int ready = ::poll(&waiting, 1, timeout_ms);
    if (ready < 0 && errno == EINTR) continue;
    if (ready <= 0) return std::nullopt;
    const ssize_t got = ::read(from, some.data(), some.size());
    if (got <= 0) break;
    text.append(some.data(), static_cast<size_t>(got));
  }
  return text;
}

std::string usual_remedy(std::string_view symbol) {
  if (symbol.empty()) return {};
  std::string text("build the kernel with");
  for (const std::string_view each : split(symbol, ' '))
    text += join({" CONFIG_", each});
  return text;
}

// Empty if the error may mean that the kernel lacks the feature.
const char* remedy_for(int errno_value) {
  switch (errno_value) {
    case EPERM:
    case EACCES:
      return "run as root on the machine itself, not in a container";
    case ENOMEM:
    case EAGAIN:
    case EMFILE:
    case ENFILE:
      return "free memory, processes or open files, and run the check again";
    case ENOSPC:
      return "free space in data-dir, or raise the namespace limits in /proc/sys/user";
    default:
      return "";
  }
}

}  // namespace

Outcome works(std::string detail) {
  return {true, std::move(detail), {}};
}

Outcome refused(std::string_view what, int errno_value) {
  return {false, join({what, ": ", std::strerror(errno_value)}), remedy_for(errno_value)};
}

Outcome run_in_child(const Probe& probe, const std::string& scratch) {
  int ends[2];
  if (::pipe2(ends, O_CLOEXEC) != 0) return refused("pipe", errno);
  Fd from(ends[0]);
  Fd to(ends[1]);
  const pid_t child = ::fork();
  if (child < 0) return refused("fork", errno);
  if (child == 0) answer(probe, scratch, to.get());
  to.reset();
  const std::optional<std::string> text = listen_to(from.get(), probe.timeout_ms);
  ::kill(child, SIGKILL);  // done anyway, unless it hung
  // One that waits for a disk does not die, and is left to init.
  if (!text) {
    const std::string limit = std::to_string(probe.timeout_ms / 1000);
    return {false, join({"unknown: the probe did not finish within ", limit, " s"}), kTimeoutRemedy,
            true};
  }
  int status = 0;
  while (::waitpid(child, &status, 0) < 0 && errno == EINTR) {
  }
  return read_back(*text);
}

std::span<const Probe> kernel_probes() {
  return kProbes;
}

Finding try_probe(const Probe& probe, const std::string& scratch_directory) {
  std::string scratch = scratch_directory + "/coracle-check-XXXXXX";
  const bool has_scratch = ::mkdtemp(scratch.data()) != nullptr;
  Outcome outcome = has_scratch ? run_in_child(probe, scratch)
                                : refused("directory in " + scratch_directory, errno);
  if (!has_scratch && outcome.remedy.empty()) outcome.remedy = kScratchRemedy;
  Fd parent(::open(scratch_directory.c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC));
  if (has_scratch && parent.valid())
    static_cast<void>(remove_beneath(parent.get(), scratch.substr(scratch.rfind('/') + 1)));
  Finding finding{
      probe.feature, probe.symbol, probe.needed, outcome.present, std::move(outcome.detail), {}};
  if (finding.present) return finding;
  if (!probe.without.empty() && !outcome.timed_out) finding.detail += join({"; ", probe.without});
  finding.remedy = std::move(outcome.remedy);
  if (finding.remedy.empty()) finding.remedy = std::string(probe.remedy);
  if (finding.remedy.empty()) finding.remedy = usual_remedy(probe.symbol);
  return finding;
}

std::vector<Finding> check_kernel(const std::string& scratch_directory) {
  std::vector<Finding> findings;
  for (const Probe& probe : kProbes)
    findings.push_back(try_probe(probe, scratch_directory));
  return findings;
}

}  // namespace coracle::port_linux
