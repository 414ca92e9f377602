// SPDX-License-Identifier: GPL-2.0-or-later
#include "port/linux/service/mapped_file.h"

#include <cerrno>

#include <fcntl.h>
#include <linux/magic.h>
#include <sys/mman.h>
#include <sys/vfs.h>

#include "base/bytes.h"
#include "port/linux/os_error.h"

namespace coracle::port_linux {

Result<std::span<char>> map_memory_file(const std::string& path, size_t bytes) {
  const std::string directory = path.substr(0, path.rfind('/') + 1);
  struct statfs system {};
  if (::statfs(directory.c_str(), &system) != 0) return os_error(errno, directory);
  if (static_cast<unsigned long>(system.f_type) != TMPFS_MAGIC)
    return fail(Code::kUnavailable, join({directory, " is not in a tmpfs"}));
  const Fd file(::open(path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600));
  if (!file.valid()) return os_error(errno, path);
  // A store to a hole raises SIGBUS once the file system is full.
  if (const int error = ::posix_fallocate(file.get(), 0, static_cast<off_t>(bytes)); error != 0)
    return os_error(error, path);
  void* const memory = ::mmap(nullptr, bytes, PROT_READ | PROT_WRITE, MAP_SHARED, file.get(), 0);
  if (memory == MAP_FAILED) return os_error(errno, path);
  return std::span(static_cast<char*>(memory), bytes);
}

}  // namespace coracle::port_linux
