// SPDX-License-Identifier: GPL-2.0-or-later
#include "cli/io/archive_file.h"

#include <cerrno>
#include <climits>
#include <csignal>
#include <cstdlib>

#include <fcntl.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

namespace coracle::cli {

namespace {

class DescriptorSource final : public node::ByteSource {
 public:
  explicit DescriptorSource(port_linux::Fd fd) : fd_(std::move(fd)) {}
  Result<size_t> read(char* out, size_t bytes) override {
    while (true) {
      const ssize_t got = ::read(fd_.get(), out, bytes);
      if (got >= 0) return static_cast<size_t>(got);
      if (errno != EINTR) return port_linux::os_error(errno, "read the archive");
    }
  }

 private:
  port_linux::Fd fd_;
};

const char* volatile partial_output = nullptr;

void remove_partial_output(int signal) {
  if (const char* path = partial_output) ::unlink(path);
  ::signal(signal, SIG_DFL);
  static_cast<void>(::raise(signal));
}

void remove_if_interrupted(const std::string& path) {
  partial_output = path.c_str();
  for (const int signal : {SIGINT, SIGTERM, SIGHUP}) {
    if (::signal(signal, remove_partial_output) == SIG_IGN) ::signal(signal, SIG_IGN);
  }
}

// The regular or missing file that a new one can replace, after following symbolic links. Empty for
// a device, a pipe, a link without a target, or a descriptor of a process, such as /dev/stdout.
std::string replaceable_file(std::string path) {
  constexpr int kLinksMax = 40;
  constexpr int kProcMagic = 0x9fa0;
  for (int links = 0; links < kLinksMax; ++links) {
    struct stat found {};
    if (::lstat(path.c_str(), &found) != 0) return links == 0 ? path : std::string();
    if (!S_ISLNK(found.st_mode)) return S_ISREG(found.st_mode) ? path : std::string();
    const std::string directory = path.substr(0, path.rfind('/') + 1);
    struct statfs file_system {};
    if (::statfs((directory + ".").c_str(), &file_system) == 0 && file_system.f_type == kProcMagic)
      return {};
    std::string target(PATH_MAX, '\0');
    const ssize_t bytes = ::readlink(path.c_str(), target.data(), target.size());
    if (bytes <= 0) return {};
    target.resize(static_cast<size_t>(bytes));
    path = target.starts_with('/') ? target : directory + target;
  }
  return {};
}

}  // namespace

Result<ArchiveInput> open_archive_file(const std::string& path) {
  port_linux::Fd fd(path == "-" ? ::fcntl(STDIN_FILENO, F_DUPFD_CLOEXEC, 0)
                                : ::open(path.c_str(), O_RDONLY | O_CLOEXEC));
  struct stat found {};
  if (!fd.valid() || ::fstat(fd.get(), &found) != 0) return port_linux::os_error(errno, path);
  if (S_ISDIR(found.st_mode) || ::isatty(fd.get()) != 0)
    return fail(Code::kBadRequest, "the input must be a tar archive, as from `tar -c -C DIR .`");
  return ArchiveInput{std::make_unique<DescriptorSource>(std::move(fd)),
                      S_ISREG(found.st_mode) ? static_cast<uint64_t>(found.st_size) : 0};
}

ArchiveOutput::~ArchiveOutput() {
  partial_output = nullptr;
  if (!partial_.empty()) ::unlink(partial_.c_str());
}

Result<> ArchiveOutput::open() {
  if (path_ == "-") {
    fd_ = port_linux::Fd(::fcntl(STDOUT_FILENO, F_DUPFD_CLOEXEC, 0));
  } else if (target_ = replaceable_file(path_); target_.empty()) {
    fd_ = port_linux::Fd(::open(path_.c_str(), O_WRONLY | O_TRUNC | O_CLOEXEC));
  } else {
    partial_ = target_ + ".partial-XXXXXX";
    fd_ = port_linux::Fd(::mkostemp(partial_.data(), O_CLOEXEC));
    if (fd_.valid()) remove_if_interrupted(partial_);
  }
  if (!fd_.valid()) return failure();
  if (::isatty(fd_.get()) == 0) return {};
  return fail(Code::kBadRequest, "an archive is binary: redirect it to a file or pipe");
}

Result<> ArchiveOutput::write(std::string_view bytes) {
  while (!bytes.empty()) {
    const ssize_t written = ::write(fd_.get(), bytes.data(), bytes.size());
    if (written < 0 && errno != EINTR) return failure();
    if (written > 0) bytes.remove_prefix(static_cast<size_t>(written));
  }
  return {};
}

Result<> ArchiveOutput::commit(port::Disk& disk) {
  if (partial_.empty()) return {};
  if (::fsync(fd_.get()) != 0) return failure();
  TRY(disk.rename(partial_, target_));
  return disk.sync_directory(target_.substr(0, target_.rfind('/') + 1) + ".");
}

Error ArchiveOutput::failure() const {
  return port_linux::os_error(errno, path_ == "-" ? std::string_view("standard output") : path_);
}

}  // namespace coracle::cli
