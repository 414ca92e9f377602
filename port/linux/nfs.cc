// SPDX-License-Identifier: GPL-2.0-or-later
#include "port/linux/nfs.h"

#include <cerrno>
#include <cstdlib>

#include <fcntl.h>
#include <sys/mount.h>
#include <unistd.h>

#include "port/linux/block_devices.h"
#include "port/linux/os_error.h"

namespace coracle::port_linux {
namespace {

class DetachedMount final : public port::NfsMount {
 public:
  explicit DetachedMount(Fd root)
      : root_(std::move(root)),
        path_("/proc/self/fd/" + std::to_string(root_.get())) {}
  const std::string& path() const override { return path_; }

 private:
  const Fd root_;
  const std::string path_;
};

// Only mount.nfs negotiates a version. Without it the kernel tries 3, so 4.1 gets a second attempt.
Result<> run_mount(const port::NfsShare& share, const std::string& point) {
  const auto attempt = [&](const std::string& options) {
    return block_devices().run({"mount", "-n", "-t", "nfs", "-o", options, share.source, point});
  };
  Result<> mounted = attempt(share.options);
  if (mounted || share.options.find("vers=") != std::string::npos) return mounted;
  return attempt(share.options + ",vers=4.1") ? Result<>() : mounted;
}

Result<Fd> mount_detached(const port::NfsShare& share, const std::string& point) {
  TRY(run_mount(share, point));
  Fd root(::open(point.c_str(), O_PATH | O_DIRECTORY | O_CLOEXEC));
  const int error = errno;
  if (::umount2(point.c_str(), MNT_DETACH) != 0) return os_error(errno, "detach " + point);
  if (!root.valid()) return os_error(error, point);
  return root;
}

class RealNfsClient final : public port::NfsClient {
 public:
  Result<std::unique_ptr<port::NfsMount>> mount(const port::NfsShare& share,
                                                const std::string& scratch) override {
    std::string point = scratch + "/nfs-XXXXXX";
    if (::mkdtemp(point.data()) == nullptr) return os_error(errno, point);
    Result<Fd> root = mount_detached(share, point).with("cannot mount " + share.source);
    ::rmdir(point.c_str());
    if (!root) return std::move(root).error();
    return std::unique_ptr<port::NfsMount>(std::make_unique<DetachedMount>(std::move(*root)));
  }
};

}  // namespace

port::NfsClient& nfs_client() {
  static RealNfsClient client;
  return client;
}

}  // namespace coracle::port_linux
