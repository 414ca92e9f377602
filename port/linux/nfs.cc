// SPDX-License-Identifier: GPL-2.0-or-later
#include "port/linux/nfs.h"

#include "port/linux/block_devices.h"
#include "port/linux/private_mount.h"

namespace coracle::port_linux {
namespace {

// Only mount.nfs negotiates a version. Without it the kernel tries 3, so 4.1 gets a second attempt.
Result<> run_mount(const port::NfsShare& share, const std::string& point) {
  const auto attempt = [&](const std::string& options) {
    return block_devices().run({"mount", "-n", "-t", "nfs", "-o", options, share.source, point});
  };
  Result<> mounted = attempt(share.options);
  if (mounted || share.options.find("vers=") != std::string::npos) return mounted;
  return attempt(share.options + ",vers=4.1") ? Result<>() : mounted;
}

class RealNfsClient final : public port::NfsClient {
 public:
  Result<std::unique_ptr<port::PrivateMount>> mount(const port::NfsShare& share,
                                                    const std::string& scratch) override {
    const std::string point = TRY(make_mount_point(scratch));
    return make_private(point, run_mount(share, point)).with("cannot mount " + share.source);
  }
};

}  // namespace

port::NfsClient& nfs_client() {
  static RealNfsClient client;
  return client;
}

}  // namespace coracle::port_linux
