// SPDX-License-Identifier: GPL-2.0-or-later
#include "port/linux/sandbox/host_namespaces.h"

#include <cerrno>
#include <climits>
#include <cstdlib>

#include <fcntl.h>
#include <linux/openat2.h>
#include <sys/mount.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "base/bytes.h"
#include "port/linux/disk.h"
#include "port/linux/netlink/namespace.h"

namespace coracle::port_linux {
namespace {

constexpr size_t kMountInfoBytesMax = size_t{16} << 20;

// mountinfo writes white space and backslashes as \ooo.
std::string unescape_mount_point(std::string_view text) {
  std::string path;
  for (size_t i = 0; i < text.size(); ++i) {
    const bool is_escape = text[i] == '\\' && i + 3 < text.size();
    const auto digit = [&](size_t at) { return text[i + at] - '0'; };
    path += is_escape ? static_cast<char>(digit(1) * 64 + digit(2) * 8 + digit(3)) : text[i];
    if (is_escape) i += 3;
  }
  return path;
}

Result<std::vector<std::string>> mount_points_below(const std::string& directory) {
  const std::string table = TRY(RealDisk().read_file("/proc/self/mountinfo", kMountInfoBytesMax));
  const std::string prefix = directory + "/";
  std::vector<std::string> points;
  for (const std::string_view line : split(table, '\n')) {
    const std::vector<std::string_view> fields = split(line, ' ');
    std::string point = fields.size() > 4 ? unescape_mount_point(fields[4]) : "";
    if (point.starts_with(prefix)) points.push_back(std::move(point));
  }
  return points;
}

}  // namespace

Result<> RealHostNamespaces::mount_tmpfs(const std::string& target, const std::string& options) {
  unsigned long flags = 0;
  std::string data;
  for (const std::string_view option : split(options, ',')) {
    if (option == "nosuid")
      flags |= MS_NOSUID;
    else if (option == "nodev")
      flags |= MS_NODEV;
    else if (option == "noexec")
      flags |= MS_NOEXEC;
    else
      data.append(data.empty() ? "" : ",").append(option);
  }
  if (::mount("tmpfs", target.c_str(), "tmpfs", flags, data.c_str()) == 0) return {};
  return os_error(errno, "mount tmpfs on " + target);
}

Result<> RealHostNamespaces::bind_beneath(const std::string& root,
                                          const std::string& path,
                                          const std::string& target) {
  const Fd top(::open(root.c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC));
  if (!top.valid()) return os_error(errno, root);
  open_how how{};
  how.flags = O_PATH | O_CLOEXEC;
  how.resolve = RESOLVE_IN_ROOT | RESOLVE_NO_MAGICLINKS;
  const Fd found(
      static_cast<int>(::syscall(SYS_openat2, top.get(), path.c_str(), &how, sizeof how)));
  struct stat status = {};
  if (!found.valid() || ::fstat(found.get(), &status) != 0) return os_error(errno, path);
  RealDisk disk;
  TRY(S_ISDIR(status.st_mode) ? disk.make_directories(target, 0700)
                              : disk.write_file(target, {}, 0600));
  // The descriptor pins what was found, whatever a container renames meanwhile.
  const std::string pinned = "/proc/self/fd/" + std::to_string(found.get());
  if (::mount(pinned.c_str(), target.c_str(), nullptr, MS_BIND | MS_REC, nullptr) != 0 ||
      ::mount(nullptr, target.c_str(), nullptr, MS_SLAVE | MS_REC, nullptr) != 0)
    return os_error(errno, "bind " + path);
  return {};
}

Result<> RealHostNamespaces::unmount_below(const std::string& directory) {
  char real[PATH_MAX];
  if (::realpath(directory.c_str(), real) == nullptr)
    return errno == ENOENT ? Result<>() : os_error(errno, directory);
  const std::vector<std::string> points = TRY(mount_points_below(real));
  if (points.empty()) return {};
  for (auto point = points.rbegin(); point != points.rend(); ++point)
    ::umount2(point->c_str(), MNT_DETACH | UMOUNT_NOFOLLOW);
  const std::vector<std::string> left = TRY(mount_points_below(real));
  return left.empty() ? Result<>() : fail(Code::kIo, "cannot unmount " + left.front());
}

Result<std::unique_ptr<port::Stream>> RealHostNamespaces::connect_in(
    const std::string& network_namespace, const port::Endpoint& to, port::StreamEvents& events) {
  const Result<NetworkVisit> visit = NetworkVisit::enter(network_namespace);
  if (!visit) return visit.error();
  return network_.connect(to, events);
}

bool RealHostNamespaces::is_other_namespace(const std::string& network_namespace) const {
  return is_other_network_namespace(network_namespace);
}

int64_t RealHostNamespaces::own_pid() const {
  return ::getpid();
}

}  // namespace coracle::port_linux
