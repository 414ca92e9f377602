// SPDX-License-Identifier: GPL-2.0-or-later
// `coracle logs`: prints the files of port/linux/service/daemon_log.h. It needs no daemon.
#include <cerrno>
#include <cstdio>

#include <fcntl.h>
#include <poll.h>
#include <sys/stat.h>
#include <unistd.h>

#include "cli/cli.h"
#include "cli/remote/terminal_text.h"
#include "port/linux/os_error.h"
#include "port/linux/service/daemon_log.h"

namespace coracle::cli {

namespace {

constexpr int kLogPollMilliseconds = 250;

port_linux::Fd open_log(const std::string& path) {
  return port_linux::Fd(::open(path.c_str(), O_RDONLY | O_CLOEXEC));
}

// False: there was nothing.
bool print_rest_of_log(const port_linux::Fd& file) {
  char buffer[4096];
  std::string pending;
  bool has_printed = false;
  for (ssize_t got = 0; (got = ::read(file.get(), buffer, sizeof buffer)) > 0; has_printed = true)
    print(take_terminal_text(pending.append(buffer, static_cast<size_t>(got))));
  return has_printed;
}

// Until standard output is closed. A rotation and a restart of the daemon replace the file.
void follow_log(const std::string& path, port_linux::Fd file) {
  pollfd output{STDOUT_FILENO, 0, 0};
  while (std::fflush(stdout) == 0 && ::poll(&output, 1, kLogPollMilliseconds) <= 0) {
    struct stat named {};
    struct stat opened {};
    const bool is_replaced = ::stat(path.c_str(), &named) == 0 &&
                             (::fstat(file.get(), &opened) != 0 || named.st_ino != opened.st_ino);
    print_rest_of_log(file);
    if (is_replaced) file = open_log(path);
  }
}

}  // namespace

Result<int> run_logs(const Arguments& arguments) {
  const Config& config = arguments.config;
  if (config.previous && config.follow)
    return fail(Code::kBadRequest, "the flags --follow and --previous exclude each other");
  const std::string path =
      config.run_dir + (config.previous ? port_linux::kEarlierLogFile : port_linux::kDaemonLogFile);
  port_linux::Fd file = open_log(path);
  if (!file.valid() && errno == ENOENT && config.previous)
    file = open_log(config.data_dir + port_linux::kDaemonLogFile);
  if (!file.valid() && errno != ENOENT) return port_linux::os_error(errno, path);
  if (!file.valid())
    return fail(Code::kNotFound,
                "no daemon has run on this machine since its boot; --node reaches a device");
  print_rest_of_log(open_log(path + ".1"));
  if (!print_rest_of_log(file) && config.previous)
    return fail(Code::kNotFound, "no earlier run of the daemon has left a log");
  if (config.follow) follow_log(path, std::move(file));
  return 0;
}

}  // namespace coracle::cli
