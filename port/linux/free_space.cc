// SPDX-License-Identifier: GPL-2.0-or-later
#include "port/linux/free_space.h"

#include <cerrno>
#include <vector>

#include <fcntl.h>
#include <linux/fs.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <sys/sysmacros.h>
#include <unistd.h>

#include "base/bytes.h"
#include "port/linux/disk.h"
#include "port/linux/file.h"

namespace coracle::port_linux {
namespace {

// A journalling file system frees blocks only with its next commit.
Result<Fd> open_synced(const std::string& directory) {
  Fd fd(::open(directory.c_str(), O_RDONLY | O_DIRECTORY | O_CLOEXEC));
  if (!fd.valid() || ::syncfs(fd.get()) != 0) return os_error(errno, directory);
  return fd;
}

// ext4 keeps 2% of its blocks even from root, and they may be any of the free ones.
class ReleasedReserve {
 public:
  explicit ReleasedReserve(const Fd& directory) {
    struct stat status {};
    const auto devices = disk_.tree("/sys/dev/block");
    if (!devices || ::fstat(directory.get(), &status) != 0) return;
    const Result<std::string> device = (*devices)->read_link(
        join({std::to_string(major(status.st_dev)), ":", std::to_string(minor(status.st_dev))}));
    if (!device) return;
    path_ = join({"/sys/fs/ext4", device->substr(device->rfind('/')), "/reserved_clusters"});
    const Result<std::string> clusters = disk_.read_file(path_, 4096);
    if (clusters && disk_.write_file(path_, "0", 0644)) clusters_ = *clusters;
  }
  ~ReleasedReserve() {
    if (!clusters_.empty()) static_cast<void>(disk_.write_file(path_, clusters_, 0644));
  }
  ReleasedReserve(const ReleasedReserve&) = delete;
  ReleasedReserve& operator=(const ReleasedReserve&) = delete;

 private:
  RealDisk disk_;
  std::string path_;
  std::string clusters_;
};

}  // namespace

Result<> discard_free_space(const std::string& directory) {
  const Fd fd = TRY(open_synced(directory));
  fstrim_range range{0, UINT64_MAX, 0};
  if (::syscall(SYS_ioctl, fd.get(), FITRIM, &range) == 0) return {};
  if (errno == EOPNOTSUPP || errno == ENOTTY) return fail(Code::kIo, "it cannot discard blocks");
  return os_error(errno, "discard");
}

// Files without a name vanish by themselves, also after a power cut. A file system that reports
// itself full may take more after a sync, and in smaller pieces.
Result<> overwrite_free_space(const std::string& directory) {
  const Fd parent = TRY(open_synced(directory));
  const ReleasedReserve reserve(parent);
  const Fd file(::openat(parent.get(), ".", O_TMPFILE | O_WRONLY | O_CLOEXEC, 0600));
  if (!file.valid()) return os_error(errno, directory);
  const std::vector<char> zeros(size_t{1} << 20);
  for (const size_t piece : {zeros.size(), size_t{4096}, size_t{1024}}) {
    while (::write(file.get(), zeros.data(), piece) > 0) {
    }
    if (errno != ENOSPC || ::fsync(file.get()) != 0) return os_error(errno, directory);
  }
  return {};
}

}  // namespace coracle::port_linux
