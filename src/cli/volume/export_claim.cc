// SPDX-License-Identifier: GPL-2.0-or-later
#include <cerrno>

#include <fcntl.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/bytes.h"
#include "cli/cli.h"
#include "cli/progress_bar.h"
#include "cli/volume/api_stream.h"
#include "cli/volume/commands.h"
#include "node/image/space_guard.h"
#include "port/linux/os_error.h"

namespace coracle::cli {
namespace {

// A regular file gets its name only when it is complete. A link, a pipe or a device is written to.
class ArchiveOutput {
 public:
  explicit ArchiveOutput(const std::string& path) : path_(path) {}
  ~ArchiveOutput() {
    if (!partial_.empty()) ::unlink(partial_.c_str());
  }
  ArchiveOutput(const ArchiveOutput&) = delete;
  ArchiveOutput& operator=(const ArchiveOutput&) = delete;

  Result<> open() {
    struct stat found {};
    if (path_ == "-") {
      fd_ = port_linux::Fd(::fcntl(STDOUT_FILENO, F_DUPFD_CLOEXEC, 0));
    } else if (::lstat(path_.c_str(), &found) == 0 && !S_ISREG(found.st_mode)) {
      fd_ = port_linux::Fd(::open(path_.c_str(), O_WRONLY | O_TRUNC | O_CLOEXEC));
    } else {
      partial_ = path_ + ".partial-XXXXXX";
      fd_ = port_linux::Fd(::mkostemp(partial_.data(), O_CLOEXEC));
    }
    if (!fd_.valid()) return failure();
    if (::isatty(fd_.get()) == 0) return {};
    return fail(Code::kBadRequest, "an archive is binary: redirect it to a file or pipe");
  }
  Result<> write(std::string_view bytes) {
    while (!bytes.empty()) {
      const ssize_t written = ::write(fd_.get(), bytes.data(), bytes.size());
      if (written < 0 && errno != EINTR) return failure();
      if (written > 0) bytes.remove_prefix(static_cast<size_t>(written));
    }
    return {};
  }
  Result<> commit(port::Disk& disk) {
    if (partial_.empty()) return {};
    if (::fsync(fd_.get()) != 0) return failure();
    TRY(disk.rename(partial_, path_));
    return disk.sync_directory(path_.substr(0, path_.rfind('/') + 1) + ".");
  }

 private:
  Error failure() const {
    return port_linux::os_error(errno, path_ == "-" ? std::string_view("standard output") : path_);
  }

  const std::string& path_;
  std::string partial_;
  port_linux::Fd fd_;
};

Error incomplete_export(VolumeApi& api, const Claim& claim, const Error& error) {
  Document status;
  static_cast<void>(api.get_status(claim.node_name(), object_name(claim.volume()), status));
  const std::string_view cause = status.root["exportError"].string();
  return refused({"the archive is incomplete: ", cause.empty() ? error.message : cause});
}

}  // namespace

Result<> export_claim(VolumeApi& api, Claim& claim, const std::string& path) {
  for (const std::string_view suffix : {".gz", ".tgz", ".zst", ".xz", ".bz2", ".zip"}) {
    if (path.ends_with(suffix))
      return refused({"compression is not supported; export to - and pipe that into gzip or zstd"});
  }
  TRY(claim.check_readable());
  ApiStream stream(api);
  TRY(stream.open(volume_route(claim.node_name(), object_name(claim.volume()), "archive")));
  ArchiveOutput output(path);
  TRY(output.open());
  uint64_t bytes = 0;
  for (ProgressBar progress;;) {
    const Result<std::string> piece = stream.read();
    if (!piece) return incomplete_export(api, claim, piece.error());
    if (piece->empty()) break;
    TRY(output.write(*piece));
    progress.show_bytes(bytes += piece->size(), 0);
  }
  TRY(output.commit(api.machine().disk()));
  print_error(join({"exported ", claim.name(), " from node ", claim.node_name(), ": ",
                    node::human_size(bytes), "\n"}));
  return {};
}

}  // namespace coracle::cli
