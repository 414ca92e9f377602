// SPDX-License-Identifier: GPL-2.0-or-later
#include "port/linux/block_devices.h"

#include <algorithm>
#include <cerrno>
#include <csignal>
#include <set>

#include <dirent.h>
#include <fcntl.h>
#include <linux/loop.h>
#include <spawn.h>
#include <sys/ioctl.h>
#include <sys/mount.h>
#include <sys/wait.h>
#include <unistd.h>

#include "base/blocking.h"
#include "base/bytes.h"
#include "port/linux/os_error.h"
#include "port/linux/private_mount.h"
#include "port/linux/sandbox/sandbox.h"

namespace coracle::port_linux {
namespace {

constexpr size_t kToolOutputBytesMax = 300;
constexpr int kLoopAttempts = 16;  // Another program may take a free device first.

Result<Fd> open_fd(const std::string& path, int flags) {
  before_blocking_call("open");
  Fd fd(::open(path.c_str(), flags | O_CLOEXEC, 0600));
  if (!fd.valid()) return os_error(errno, "open " + path);
  return fd;
}

std::string read_tail(const Fd& fd, size_t bytes_max) {
  std::string text;
  char buffer[512];
  for (ssize_t got = 0; (got = ::read(fd.get(), buffer, sizeof buffer)) != 0;) {
    if (got < 0 && errno != EINTR) break;
    if (got > 0) text.append(buffer, static_cast<size_t>(got));
    if (text.size() > bytes_max) text.erase(0, text.size() - bytes_max);
  }
  return text;
}

Result<std::string> find_tool(std::string_view name) {
  for (const std::string_view directory : {"/lib/drbd/", "/usr/lib/drbd/", "/usr/libexec/drbd/"}) {
    if (std::string path = join({directory, name}); ::access(path.c_str(), X_OK) == 0) return path;
  }
  return find_program(name);
}

// The thread of a job blocks all signals, which the child must not inherit.
Result<pid_t> spawn_tool(const std::vector<std::string>& arguments, Fd output) {
  const std::string path = TRY(find_tool(arguments.front()));
  std::vector<char*> words(arguments.size() + 1);
  for (size_t i = 0; i < arguments.size(); ++i)
    words[i] = const_cast<char*>(arguments[i].c_str());
  char search_path[] = "PATH=/usr/sbin:/usr/bin:/sbin:/bin";
  char* const environment[] = {search_path, nullptr};
  posix_spawn_file_actions_t files;
  posix_spawn_file_actions_init(&files);
  posix_spawn_file_actions_addopen(&files, STDIN_FILENO, "/dev/null", O_RDONLY, 0);
  posix_spawn_file_actions_adddup2(&files, output.get(), STDOUT_FILENO);
  posix_spawn_file_actions_adddup2(&files, output.get(), STDERR_FILENO);
  sigset_t none;
  sigemptyset(&none);
  posix_spawnattr_t attributes;
  posix_spawnattr_init(&attributes);
  posix_spawnattr_setsigmask(&attributes, &none);
  posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSIGMASK);
  pid_t pid = 0;
  const int error =
      ::posix_spawn(&pid, path.c_str(), &files, &attributes, words.data(), environment);
  posix_spawnattr_destroy(&attributes);
  posix_spawn_file_actions_destroy(&files);
  if (error != 0) return os_error(error, "start " + path);
  return pid;
}

Result<> set_loop_size(const Fd& device, uint64_t bytes) {
  loop_info64 info{};
  info.lo_sizelimit = bytes;
  info.lo_flags = LO_FLAGS_AUTOCLEAR;
  if (::ioctl(device.get(), LOOP_SET_STATUS64, &info) != 0)
    return os_error(errno, "set the size of a loop device");
  return {};
}

Result<> kill_new_processes(const std::string& directory, std::set<uint64_t>& killed) {
  const Result<Fd> list = open_fd(directory + "/cgroup.procs", O_RDONLY);
  if (!list) return list.error().code == Code::kNotFound ? Result<>() : list.error();
  const std::string pids = read_tail(*list, SIZE_MAX);
  for (const std::string_view line : split(pids, '\n')) {
    const uint64_t pid = parse_unsigned(line).value_or(0);
    if (pid > 0 && killed.insert(pid).second) ::kill(static_cast<pid_t>(pid), SIGKILL);
  }
  DIR* const entries = ::opendir(directory.c_str());
  if (entries == nullptr)
    return errno == ENOENT ? Result<>() : os_error(errno, "list " + directory);
  Result<> all;
  for (const dirent* entry = nullptr; all && (entry = ::readdir(entries)) != nullptr;) {
    const std::string_view name = entry->d_name;
    if (entry->d_type == DT_DIR && name != "." && name != "..")
      all = kill_new_processes(join({directory, "/", name}), killed);
  }
  ::closedir(entries);
  return all;
}

class OpenLoopDevice final : public port::LoopDevice {
 public:
  OpenLoopDevice(std::string path, Fd fd) : path_(std::move(path)), fd_(std::move(fd)) {}
  const std::string& path() const override { return path_; }

 private:
  const std::string path_;
  const Fd fd_;
};

class LinuxBlockDevices final : public port::BlockDevices {
 public:
  bool has_program(std::string_view name) override { return find_tool(name).has_value(); }

  Result<> run(const std::vector<std::string>& arguments) override {
    before_blocking_call("run");
    int ends[2];
    if (::pipe2(ends, O_CLOEXEC) != 0) return os_error(errno, "pipe");
    const Fd reader(ends[0]);
    const pid_t pid = TRY(spawn_tool(arguments, Fd(ends[1])));
    std::string output = read_tail(reader, kToolOutputBytesMax);
    int status = 0;
    while (::waitpid(pid, &status, 0) < 0) {
      if (errno != EINTR) return os_error(errno, "wait for " + arguments.front());
    }
    if (status == 0) return {};
    std::ranges::replace_if(
        output, [](char c) { return c < ' ' || c > '~'; }, ' ');
    return fail(Code::kIo, join({arguments.front(), " failed: ", trim(output)}));
  }

  Result<> allocate(const std::string& file, uint64_t bytes) override {
    const Fd fd = TRY(open_fd(file, O_RDWR | O_CREAT));
    if (::fallocate(fd.get(), 0, 0, static_cast<off_t>(bytes)) != 0 || ::fsync(fd.get()) != 0)
      return os_error(errno, "allocate " + file);
    return {};
  }

  Result<std::unique_ptr<port::LoopDevice>> attach_loop(const std::string& file,
                                                        uint64_t bytes) override {
    const Fd backing = TRY(open_fd(file, O_RDWR));
    const Fd control = TRY(open_fd("/dev/loop-control", O_RDWR));
    for (int attempt = 1;; ++attempt) {
      const int number = ::ioctl(control.get(), LOOP_CTL_GET_FREE);
      if (number < 0) return os_error(errno, "find a free loop device");
      std::string path = "/dev/loop" + std::to_string(number);
      Fd device = TRY(open_fd(path, O_RDWR));
      if (::ioctl(device.get(), LOOP_SET_FD, backing.get()) != 0) {
        if (errno == EBUSY && attempt < kLoopAttempts) continue;
        return os_error(errno, "attach " + path);
      }
      if (const Result<> sized = set_loop_size(device, bytes); !sized) {
        ::ioctl(device.get(), LOOP_CLR_FD, 0);
        return sized.error();
      }
      // Where the file system cannot do that, each block is cached twice.
      ::ioctl(device.get(), LOOP_SET_DIRECT_IO, 1UL);
      return std::unique_ptr<port::LoopDevice>(
          std::make_unique<OpenLoopDevice>(std::move(path), std::move(device)));
    }
  }

  Result<> resize_loop(const std::string& device, uint64_t bytes) override {
    return set_loop_size(TRY(open_fd(device, O_RDWR)), bytes);
  }

  Result<> mount_ext4(const std::string& device,
                      const std::string& target,
                      const std::string& options) override {
    before_blocking_call("mount");
    if (::mount(device.c_str(), target.c_str(), "ext4", MS_NOATIME, options.c_str()) != 0)
      return os_error(errno, "mount " + device);
    return {};
  }

  Result<std::unique_ptr<port::PrivateMount>> mount_image(const std::string& file,
                                                          const std::string& scratch) override {
    const auto loop = TRY(attach_loop(file, 0));  // 0 means the whole file
    const std::string point = TRY(make_mount_point(scratch));
    return make_private(point, mount_ext4(loop->path(), point, "noinit_itable"));
  }

  Result<> grow_ext4(const std::string& mount_point, uint64_t blocks) override {
    constexpr auto kExt4ResizeFs = _IOW('f', 16, uint64_t);  // in no header before Linux 6.4
    const Fd root = TRY(open_fd(mount_point, O_RDONLY | O_DIRECTORY));
    if (::ioctl(root.get(), kExt4ResizeFs, &blocks) != 0)
      return os_error(errno, "grow the file system");
    return {};
  }

  Result<> unmount(const std::string& target) override {
    before_blocking_call("umount");
    if (::umount2(target.c_str(), UMOUNT_NOFOLLOW) != 0 && errno != EINVAL && errno != ENOENT)
      return os_error(errno, "unmount " + target);
    return {};
  }

  // A process may fork until it has the signal.
  Result<> kill_cgroup(const std::string& directory) override {
    std::set<uint64_t> killed;
    for (size_t before = SIZE_MAX; std::exchange(before, killed.size()) != killed.size();)
      TRY(kill_new_processes(directory, killed));
    return {};
  }
};

}  // namespace

port::BlockDevices& block_devices() {
  static constinit LinuxBlockDevices devices;
  return devices;
}

}  // namespace coracle::port_linux
