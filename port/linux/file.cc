// SPDX-License-Identifier: GPL-2.0-or-later
#include "port/linux/file.h"

#include <cerrno>
#include <utility>

#include <dirent.h>
#include <fcntl.h>
#include <linux/fs.h>
#include <linux/magic.h>
#include <sys/auxv.h>
#include <sys/ioctl.h>
#include <sys/sysmacros.h>
#include <sys/vfs.h>
#include <unistd.h>

#include "base/blocking.h"
#include "base/bytes.h"
#include "base/owned.h"
#include "base/sort.h"

namespace coracle::port_linux {
namespace {

// Deeper directories are moved to the top and removed from there, so that no tree a container can
// build exhausts our descriptors or stack.
constexpr int kDepthMax = 32;

class RealFile : public port::File {
 public:
  RealFile(Fd fd, bool appends, std::string path)
      : fd_(std::move(fd)),
        appends_(appends),
        path_(std::move(path)) {}
  Result<size_t> read_at(uint64_t offset, char* out, size_t bytes) override;
  Result<> write_at(uint64_t offset, std::string_view bytes) override;
  Result<> append(std::string_view bytes) override;
  Result<> sync() override;
  Result<> truncate(uint64_t size) override;
  Result<uint64_t> size() override;
  void start_writeback() override { ::sync_file_range(fd_.get(), 0, 0, SYNC_FILE_RANGE_WRITE); }
  Result<bool> write_back() override;
  void drop_cache() override { ::posix_fadvise(fd_.get(), 0, 0, POSIX_FADV_DONTNEED); }
  Result<port::Extent> next_data(uint64_t offset) override;
  Result<> punch_hole(port::Extent hole) override;
  Result<> clone_from(port::File& source, uint64_t offset) override;
  Result<> set_metadata(const port::FileStat& wanted) override;

 private:
  Fd fd_;
  bool appends_;
  std::string path_;
};

Result<size_t> RealFile::read_at(uint64_t offset, char* out, size_t bytes) {
  before_blocking_call("read_at", path_);
  size_t done = 0;
  while (done < bytes) {
    const ssize_t got =
        ::pread(fd_.get(), out + done, bytes - done, static_cast<off_t>(offset + done));
    if (got < 0 && errno == EINTR) continue;
    if (got < 0) return os_error(errno, path_);
    if (got == 0) break;
    done += static_cast<size_t>(got);
  }
  return done;
}

Result<> RealFile::write_at(uint64_t offset, std::string_view bytes) {
  before_blocking_call("write_at", path_);
  // pwrite(2) ignores the offset of a file opened with O_APPEND.
  if (appends_)
    return fail(Code::kBadRequest, join({path_, ": cannot write at an offset in append mode"}));
  while (!bytes.empty()) {
    const ssize_t put = ::pwrite(fd_.get(), bytes.data(), bytes.size(), static_cast<off_t>(offset));
    if (put < 0 && errno == EINTR) continue;
    if (put < 0) return os_error(errno, path_);
    bytes.remove_prefix(static_cast<size_t>(put));
    offset += static_cast<uint64_t>(put);
  }
  return {};
}

Result<> RealFile::append(std::string_view bytes) {
  before_blocking_call("append", path_);
  if (!appends_ && ::lseek(fd_.get(), 0, SEEK_END) < 0) return os_error(errno, path_);
  while (!bytes.empty()) {
    const ssize_t put = ::write(fd_.get(), bytes.data(), bytes.size());
    if (put < 0 && errno == EINTR) continue;
    if (put < 0) return os_error(errno, path_);
    bytes.remove_prefix(static_cast<size_t>(put));
  }
  return {};
}

Result<> RealFile::sync() {
  before_blocking_call("sync");
  if (::fdatasync(fd_.get()) != 0) return os_error(errno, path_);
  return {};
}

Result<> RealFile::truncate(uint64_t size) {
  before_blocking_call("truncate", path_);
  if (::ftruncate(fd_.get(), static_cast<off_t>(size)) != 0) return os_error(errno, path_);
  return {};
}

Result<uint64_t> RealFile::size() {
  before_blocking_call("size", path_);
  struct stat found;
  if (::fstat(fd_.get(), &found) != 0) return os_error(errno, path_);
  return static_cast<uint64_t>(found.st_size);
}

// Writing a page protects it in all mappings, so that the next store to it faults. File systems in
// memory write nothing, and overlayfs does not pass the call on.
Result<bool> RealFile::write_back() {
  before_blocking_call("write_back");
  constexpr unsigned kFlags =
      SYNC_FILE_RANGE_WAIT_BEFORE | SYNC_FILE_RANGE_WRITE | SYNC_FILE_RANGE_WAIT_AFTER;
  struct statfs found {};
  if (::sync_file_range(fd_.get(), 0, 0, kFlags) != 0 || ::fstatfs(fd_.get(), &found) != 0)
    return os_error(errno, path_);
  const auto type = static_cast<uint32_t>(found.f_type);
  return type != TMPFS_MAGIC && type != RAMFS_MAGIC && type != OVERLAYFS_SUPER_MAGIC;
}

Result<port::Extent> RealFile::next_data(uint64_t offset) {
  before_blocking_call("next_data", path_);
  const off_t start = ::lseek(fd_.get(), static_cast<off_t>(offset), SEEK_DATA);
  const off_t end = start < 0 ? start : ::lseek(fd_.get(), start, SEEK_HOLE);
  if (end < 0 && errno == ENXIO) return port::Extent{};
  if (end < 0) return os_error(errno, path_);
  // A hole that was punched between the two calls must not look like the end.
  return port::Extent{static_cast<uint64_t>(start),
                      static_cast<uint64_t>(end > start ? end - start : 1)};
}

Result<> RealFile::punch_hole(port::Extent hole) {
  before_blocking_call("punch_hole", path_);
  if (::fallocate(fd_.get(), FALLOC_FL_PUNCH_HOLE | FALLOC_FL_KEEP_SIZE,
                  static_cast<off_t>(hole.offset), static_cast<off_t>(hole.size)) != 0)
    return os_error(errno, path_);
  return {};
}

Result<> RealFile::clone_from(port::File& source, uint64_t offset) {
  before_blocking_call("clone_from", path_);
  file_clone_range range{};  // Its length 0 means: to the end.
  range.src_fd = static_cast<RealFile&>(source).fd_.get();
  range.dest_offset = offset;
  if (::ioctl(fd_.get(), FICLONERANGE, &range) != 0) return os_error(errno, path_);
  return {};
}

// The owner comes first, because changing it clears the set-id bits. Each change is a journal
// entry, so what is right already is left alone. Not so under fakeroot, which shows the owner root
// for files that it has not recorded.
Result<> RealFile::set_metadata(const port::FileStat& wanted) {
  before_blocking_call("set_metadata", path_);
  struct stat found;
  if (::fstat(fd_.get(), &found) != 0) return os_error(errno, path_);
  const bool has_owner =
      ::getauxval(AT_EUID) == 0 && found.st_uid == wanted.uid && found.st_gid == wanted.gid;
  const bool has_mode = has_owner && (found.st_mode & 07777) == wanted.mode;
  const timespec times[2] = {to_timespec(wanted.modified), to_timespec(wanted.modified)};
  if ((!has_owner && ::fchown(fd_.get(), wanted.uid, wanted.gid) != 0) ||
      (!has_mode && ::fchmod(fd_.get(), wanted.mode & 07777) != 0) ||
      ::futimens(fd_.get(), times) != 0)
    return os_error(errno, path_);
  return {};
}

port::FileType file_type(mode_t mode) {
  if (S_ISDIR(mode)) return port::FileType::kDirectory;
  if (S_ISLNK(mode)) return port::FileType::kSymlink;
  if (S_ISCHR(mode)) return port::FileType::kCharacterDevice;
  if (S_ISBLK(mode)) return port::FileType::kBlockDevice;
  if (S_ISFIFO(mode)) return port::FileType::kFifo;
  if (S_ISSOCK(mode)) return port::FileType::kSocket;
  return port::FileType::kFile;
}

template <class Visit>
Result<> for_each_name(Fd directory, const std::string& path, Visit visit) {
  const Owned<DIR, ::closedir> entries(::fdopendir(directory.get()));
  if (entries == nullptr) return os_error(errno, path);
  static_cast<void>(directory.release());
  ::rewinddir(entries.get());
  errno = 0;
  while (const dirent* entry = ::readdir(entries.get())) {
    const std::string_view name = entry->d_name;
    if (name != "." && name != "..") TRY(visit(name));
    errno = 0;
  }
  if (errno != 0) return os_error(errno, path);
  return {};
}

struct Removal {
  int top;  // where too deep directories are moved to
  uint64_t moved = 0;
};

Result<> remove_entry(Removal& removal, int directory, const std::string& name, int depth);

Result<> remove_children(Removal& removal, int directory, const std::string& name, int depth) {
  Fd fd(::openat(directory, name.c_str(), O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC));
  if (!fd.valid()) return os_error(errno, name);
  const int parent = fd.get();
  return for_each_name(std::move(fd), name, [&](std::string_view child) {
    return remove_entry(removal, parent, std::string(child), depth + 1);
  });
}

Result<> remove_entry(Removal& removal, int directory, const std::string& name, int depth) {
  if (::unlinkat(directory, name.c_str(), 0) == 0 || errno == ENOENT) return {};
  if (errno != EISDIR && errno != EPERM && errno != EACCES) return os_error(errno, name);
  if (::unlinkat(directory, name.c_str(), AT_REMOVEDIR) == 0 || errno == ENOENT) return {};
  if (errno != ENOTEMPTY && errno != EEXIST) return os_error(errno, name);
  if (depth >= kDepthMax) {
    const std::string aside = join({".removed-", std::to_string(removal.moved++)});
    if (::renameat(directory, name.c_str(), removal.top, aside.c_str()) == 0) return {};
    return os_error(errno, name);
  }
  TRY(remove_children(removal, directory, name, depth));
  if (::unlinkat(directory, name.c_str(), AT_REMOVEDIR) != 0 && errno != ENOENT)
    return os_error(errno, name);
  return {};
}

}  // namespace

int open_flags(port::OpenMode mode) {
  switch (mode) {
    case port::OpenMode::kRead:
      return O_RDONLY | O_CLOEXEC;
    case port::OpenMode::kReadWrite:
      return O_RDWR | O_CLOEXEC;
    case port::OpenMode::kCreate:
      return O_RDWR | O_CREAT | O_CLOEXEC;
    case port::OpenMode::kCreateNew:
      return O_RDWR | O_CREAT | O_EXCL | O_CLOEXEC;
    case port::OpenMode::kTruncate:
      return O_RDWR | O_CREAT | O_TRUNC | O_CLOEXEC;
    case port::OpenMode::kAppend:
      return O_RDWR | O_CREAT | O_APPEND | O_CLOEXEC;
  }
  return O_RDONLY | O_CLOEXEC;
}

std::unique_ptr<port::File> new_file(Fd fd, port::OpenMode mode, std::string path) {
  return std::make_unique<RealFile>(std::move(fd), mode == port::OpenMode::kAppend,
                                    std::move(path));
}

timespec to_timespec(Wall at) {
  int64_t rest = at.ns % 1'000'000'000;
  if (rest < 0) rest += 1'000'000'000;
  timespec time{};
  time.tv_sec = static_cast<time_t>((at.ns - rest) / 1'000'000'000);
  time.tv_nsec = static_cast<long>(rest);
  return time;
}

port::FileStat file_stat(const struct stat& from) {
  port::FileStat to;
  to.type = file_type(from.st_mode);
  to.mode = from.st_mode & 07777;
  to.uid = from.st_uid;
  to.gid = from.st_gid;
  to.size = static_cast<uint64_t>(from.st_size);
  to.allocated = static_cast<uint64_t>(from.st_blocks) * 512;
  to.file_system = from.st_dev;
  to.inode = from.st_ino;
  to.links = static_cast<uint32_t>(from.st_nlink);
  to.device_major = major(from.st_rdev);
  to.device_minor = minor(from.st_rdev);
  constexpr int64_t kSecondsMax = INT64_MAX / 1'000'000'000 - 1;  // ext4 has later times than Wall.
  to.modified = {std::clamp<int64_t>(from.st_mtim.tv_sec, -kSecondsMax, kSecondsMax) *
                     1'000'000'000 +
                 from.st_mtim.tv_nsec};
  to.changed = {static_cast<int64_t>(from.st_ctim.tv_sec) * 1'000'000'000 + from.st_ctim.tv_nsec};
  return to;
}

Result<port::Tree::Page> list_page(Fd directory,
                                   const std::string& path,
                                   const std::string& after,
                                   size_t bytes_max) {
  port::Tree::Page page;
  std::string first_omitted;
  size_t bytes = 0;
  TRY(for_each_name(std::move(directory), path, [&](std::string_view name) -> Result<> {
    if (name <= after || (!page.is_last && name >= first_omitted)) return {};
    page.names.emplace_back(name);
    bytes += sizeof(std::string) + name.size();
    if (bytes <= bytes_max) return {};
    sort(page.names);
    for (; bytes > bytes_max / 4 * 3 && page.names.size() > 1; page.names.pop_back()) {
      first_omitted = page.names.back();
      bytes -= sizeof(std::string) + first_omitted.size();
      page.is_last = false;
    }
    return {};
  }));
  sort(page.names);
  return page;
}

Result<std::vector<std::string>> list_directory(Fd directory, const std::string& path) {
  return TRY(list_page(std::move(directory), path, {}, SIZE_MAX)).names;
}

Result<> remove_beneath(int directory, const std::string& name) {
  Fd top(::openat(directory, name.c_str(), O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC));
  Removal removal{top.get()};
  uint64_t moved_before = 0;
  do {  // again while something deep was moved to the top
    moved_before = removal.moved;
    Result<> removed = remove_entry(removal, directory, name, 0);
    if (!removed && removal.moved == moved_before) return removed;
  } while (removal.moved != moved_before);
  return {};
}

}  // namespace coracle::port_linux
