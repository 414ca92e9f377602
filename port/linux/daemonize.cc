// SPDX-License-Identifier: GPL-2.0-or-later
// What a daemon owes its supervisor: a pid file, the background, a word when it is ready.
#include <cerrno>
#include <cstdlib>
#include <cstring>

#include <fcntl.h>
#include <sys/file.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

#include "base/bytes.h"
#include "port/linux/disk.h"
#include "port/linux/machine.h"
#include "port/linux/os_error.h"
#include "port/linux/process_stat.h"

namespace coracle::port_linux {
namespace {

bool is_at(const std::string& path, int fd) {
  struct stat named, held;
  return ::stat(path.c_str(), &named) == 0 && ::fstat(fd, &held) == 0 &&
         named.st_dev == held.st_dev && named.st_ino == held.st_ino;
}

bool has_exiting_thread(std::string_view pid) {
  const std::string tasks = join({"/proc/", pid, "/task/"});
  const Result<std::vector<std::string>> threads = RealDisk().list(tasks);
  if (!threads) return false;
  for (const std::string& thread : *threads) {
    const Result<ProcessStat> stat = read_process_stat(tasks + thread);
    if (stat && stat->is_exiting && !stat->is_zombie) return true;
  }
  return false;
}

// The kernel may release the lock of a killed process before its listening sockets.
void await_exit_of_previous_holder(int fd) {
  constexpr int kPollsMax = 500;
  constexpr useconds_t kPollInterval = 10'000;
  char text[16];
  const ssize_t size = ::pread(fd, text, sizeof text, 0);
  const std::string_view pid = trim({text, size > 0 ? static_cast<size_t>(size) : 0});
  if (!parse_unsigned(pid)) return;
  for (int polls = 0; polls < kPollsMax && has_exiting_thread(pid); ++polls)
    ::usleep(kPollInterval);
}

}  // namespace

Result<std::unique_ptr<PidFile>> PidFile::take(const std::string& path) {
  Fd fd;
  do {
    fd = Fd(::open(path.c_str(), O_RDWR | O_CREAT | O_CLOEXEC, 0644));
    if (!fd.valid()) return os_error(errno, path);
    if (::flock(fd.get(), LOCK_EX | LOCK_NB) != 0)
      return fail(Code::kAlreadyExists,
                  join({path, ": locked by a running process; stop that first"}));
  } while (!is_at(path, fd.get()));  // who held it has removed it meanwhile
  await_exit_of_previous_holder(fd.get());
  const std::string pid = join({std::to_string(::getpid()), "\n"});
  if (::ftruncate(fd.get(), 0) != 0 ||
      ::pwrite(fd.get(), pid.data(), pid.size(), 0) != static_cast<ssize_t>(pid.size()))
    return os_error(errno, path);
  return std::unique_ptr<PidFile>(new PidFile(fd.release(), path));
}

PidFile::~PidFile() {
  ::unlink(path_.c_str());
  ::close(fd_);
}

void notify_supervisor(std::string_view state) {
  const char* path = ::getenv("NOTIFY_SOCKET");
  sockaddr_un address{};
  if (path == nullptr || std::strlen(path) >= sizeof address.sun_path) return;
  address.sun_family = AF_UNIX;
  std::memcpy(address.sun_path, path, std::strlen(path));
  if (path[0] == '@') address.sun_path[0] = '\0';  // abstract name
  Fd fd(::socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0));
  const auto size = static_cast<socklen_t>(offsetof(sockaddr_un, sun_path) + std::strlen(path));
  ::sendto(fd.get(), state.data(), state.size(), MSG_NOSIGNAL | MSG_DONTWAIT,
           reinterpret_cast<const sockaddr*>(&address), size);
}

}  // namespace coracle::port_linux
