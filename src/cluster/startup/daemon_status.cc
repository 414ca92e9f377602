// SPDX-License-Identifier: GPL-2.0-or-later
#include "cluster/startup/daemon_status.h"

#include "base/bytes.h"

namespace coracle::cluster {

namespace {

constexpr const char* kDaemonStatusFile = "/daemon-status";
constexpr std::string_view kFailedLine = "failed\n";
constexpr std::string_view kWaitingLine = "waiting\n";
constexpr std::string_view kUnwritableLine = "store-unwritable\n";

}  // namespace

void write_daemon_status(port::Disk& disk, const std::string& run_dir, const DaemonStatus& status) {
  const std::string path = run_dir + kDaemonStatusFile;
  const std::string text = join({status.has_failed            ? kFailedLine
                                 : status.is_store_unwritable ? kUnwritableLine
                                                              : kWaitingLine,
                                 status.message, "\n"});
  const Result<std::string> present = disk.read_file(path);
  if (present && *present == text) return;
  if (!disk.stat(run_dir) && !disk.make_directories(run_dir, 0755)) return;
  if (disk.write_file(path + ".new", text, 0600))
    static_cast<void>(disk.rename(path + ".new", path));
}

void remove_daemon_status(port::Disk& disk, const std::string& run_dir) {
  static_cast<void>(disk.remove(run_dir + kDaemonStatusFile));
}

std::optional<DaemonStatus> read_daemon_status(port::Disk& disk, const std::string& run_dir) {
  const Result<std::string> text = disk.read_file(run_dir + kDaemonStatusFile);
  if (!text) return std::nullopt;
  const std::string_view message = std::string_view(*text).substr(text->find('\n') + 1);
  return DaemonStatus{text->starts_with(kFailedLine), std::string(trim(message)),
                      text->starts_with(kUnwritableLine)};
}

}  // namespace coracle::cluster
