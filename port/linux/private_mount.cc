// SPDX-License-Identifier: GPL-2.0-or-later
#include "port/linux/private_mount.h"

#include <cerrno>
#include <cstdlib>

#include <fcntl.h>
#include <sys/mount.h>
#include <unistd.h>

#include "port/linux/os_error.h"

namespace coracle::port_linux {
namespace {

class DetachedMount final : public port::PrivateMount {
 public:
  explicit DetachedMount(Fd root)
      : root_(std::move(root)),
        path_("/proc/self/fd/" + std::to_string(root_.get())) {}
  const std::string& path() const override { return path_; }

 private:
  const Fd root_;
  const std::string path_;
};

Result<Fd> detach_mount(const std::string& point) {
  Fd root(::open(point.c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC));
  const int error = errno;
  if (::umount2(point.c_str(), MNT_DETACH) != 0) return os_error(errno, "detach " + point);
  if (!root.valid()) return os_error(error, point);
  return root;
}

}  // namespace

Result<std::string> make_mount_point(const std::string& parent) {
  std::string point = parent + "/mount-XXXXXX";
  if (::mkdtemp(point.data()) == nullptr) return os_error(errno, point);
  return point;
}

Result<std::unique_ptr<port::PrivateMount>> make_private(const std::string& point,
                                                         const Result<>& mounted) {
  Result<Fd> root = mounted ? detach_mount(point) : mounted.error();
  ::rmdir(point.c_str());
  if (!root) return std::move(root).error();
  return std::unique_ptr<port::PrivateMount>(std::make_unique<DetachedMount>(std::move(*root)));
}

}  // namespace coracle::port_linux
