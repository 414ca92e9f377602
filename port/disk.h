// SPDX-License-Identifier: GPL-2.0-or-later
// Files. Calls on Disk, File and Tree block, and are safe on any thread. After start-up they belong
// in a job (port/jobs.h), unless the file is in memory, as in /proc, /sys and the run directory.
// Linux: the file system. Sim: a disk in memory that loses unsynced writes at a power cut.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/result.h"
#include "base/time.h"

namespace coracle::port {

enum class OpenMode : uint8_t { kRead, kReadWrite, kCreate, kCreateNew, kTruncate, kAppend };
enum class FileType : uint8_t {
  kFile,
  kDirectory,
  kSymlink,
  kCharacterDevice,
  kBlockDevice,
  kFifo,
  kSocket
};

struct FileStat {
  FileType type = FileType::kFile;
  uint32_t mode = 0;  // permission bits
  uint32_t uid = 0;
  uint32_t gid = 0;
  uint64_t size = 0;
  Wall modified;
  uint32_t device_major = 0;  // of a device
  uint32_t device_minor = 0;
  uint64_t allocated = 0;  // bytes of the blocks that it occupies
  uint64_t inode = 0;
  uint32_t links = 1;
  uint64_t file_system = 0;  // equal for the files of one file system
  Wall changed = {};         // of the content or the metadata; no program can set it
};

struct Extent {
  uint64_t offset = 0;
  uint64_t size = 0;
};

// The reason of a Tree's error if a path or attribute is not of the kind that the call needs, as
// when another process has just replaced it.
inline constexpr std::string_view kEntryReplaced = "EntryReplaced";

using Attributes = std::vector<std::pair<std::string, std::string>>;

class File {
 public:
  virtual ~File() = default;
  virtual Result<size_t> read_at(uint64_t offset,
                                 char* out,
                                 size_t bytes) = 0;                        // short only at the end
  virtual Result<> write_at(uint64_t offset, std::string_view bytes) = 0;  // all or error
  virtual Result<> append(std::string_view bytes) = 0;
  virtual Result<> sync() = 0;  // fdatasync. After a failure the file must not be trusted again.
  virtual Result<> truncate(uint64_t size) = 0;
  virtual Result<uint64_t> size() = 0;
  // Asks the kernel to start writing the file's dirty pages. It promises nothing about durability.
  virtual void start_writeback() = 0;
  // Writes the dirty pages and waits for them, with no promise either. True: every later write
  // updates FileStat::changed, also one through an existing mapping.
  virtual Result<bool> write_back() = 0;
  virtual void drop_cache() = 0;  // Clean pages are read from the disk again.
  // The first range from `offset` on that is no hole. Its size is 0 if there is none.
  virtual Result<Extent> next_data(uint64_t offset) = 0;
  virtual Result<> punch_hole(Extent hole) = 0;  // Not every file system can.
  // Shares all blocks of `source` with this file from `offset` on, which is a multiple of 64 KiB
  // and not before its end. It fails unless both are on one file system with reflinks.
  virtual Result<> clone_from(File& source, uint64_t offset) = 0;
  // Sets the owner, the permission bits and the modification time from `wanted`.
  virtual Result<> set_metadata(const FileStat& wanted) = 0;
};

// A directory whose entries are reached only beneath it: no "..", no symlink that leaves it, no
// magic links (openat2 RESOLVE_BENEATH). Image layers and volumes are written through this.
class Tree {
 public:
  virtual ~Tree() = default;
  virtual Result<std::unique_ptr<File>> open(const std::string& path,
                                             OpenMode mode,
                                             uint32_t permissions) = 0;
  // For reading. It opens no device, FIFO or symlink, and no other file than `inode`.
  virtual Result<std::unique_ptr<File>> open_regular(const std::string& path, uint64_t inode) = 0;
  virtual Result<> make_directory(const std::string& path,
                                  uint32_t permissions) = 0;  // existing is fine
  virtual Result<> make_symlink(const std::string& target, const std::string& path) = 0;
  virtual Result<> make_hard_link(const std::string& existing, const std::string& path) = 0;
  virtual Result<> make_node(const std::string& path,
                             FileType type,
                             uint32_t permissions,
                             uint64_t device) = 0;
  virtual Result<> set_owner(const std::string& path,
                             uint32_t uid,
                             uint32_t gid) = 0;  // of a symlink itself
  virtual Result<> set_mode(const std::string& path, uint32_t permissions) = 0;
  virtual Result<> set_modified(const std::string& path, Wall at) = 0;
  virtual Result<> set_attribute(const std::string& path,
                                 const std::string& name,
                                 std::string_view value) = 0;
  virtual Result<> remove_attribute(const std::string& path, const std::string& name) = 0;
  // The extended attributes; none on a file system without them.
  virtual Result<Attributes> attributes(const std::string& path) = 0;
  virtual Result<> rename(const std::string& from, const std::string& to) = 0;
  virtual Result<> remove(const std::string& path) = 0;        // recursive; absent is fine
  virtual Result<FileStat> stat(const std::string& path) = 0;  // does not follow a last symlink
  virtual Result<std::string> read_link(const std::string& path) = 0;
  virtual Result<std::vector<std::string>> list(const std::string& path) = 0;  // sorted names
  // The first sorted names behind `after`, as many as fit in about `bytes_max` of memory.
  struct Page {
    std::vector<std::string> names;
    bool is_last = true;
  };
  virtual Result<Page> list_after(const std::string& path,
                                  const std::string& after,
                                  size_t bytes_max) = 0;
};

struct Space {
  uint64_t total = 0;
  uint64_t available = 0;
  uint64_t inodes = 0;
  uint64_t inodes_free = 0;
  bool read_only = false;
  bool is_in_memory = false;
};

class Disk {
 public:
  virtual ~Disk() = default;
  virtual Result<std::unique_ptr<File>> open(const std::string& path,
                                             OpenMode mode,
                                             uint32_t permissions = 0600) = 0;
  // A file without a name on the file system of `directory`. It vanishes when it is closed.
  virtual Result<std::unique_ptr<File>> open_temporary(const std::string& directory) = 0;
  virtual Result<std::unique_ptr<Tree>> tree(const std::string& path) = 0;
  virtual Result<std::string> read_file(const std::string& path,
                                        size_t bytes_max = 4 * 1024 * 1024) = 0;
  virtual Result<> write_file(const std::string& path,
                              std::string_view bytes,
                              uint32_t permissions) = 0;  // in place
  // Complete or absent after a power cut: temporary file, fsync, rename, fsync of the directory.
  virtual Result<> replace_file(const std::string& path,
                                std::string_view bytes,
                                uint32_t permissions) = 0;
  virtual Result<> make_directories(const std::string& path,
                                    uint32_t permissions = 0700) = 0;  // like mkdir -p
  virtual Result<> rename(const std::string& from, const std::string& to) = 0;
  virtual Result<> remove(const std::string& path) = 0;  // one file; absent is fine
  virtual Result<> remove_tree(
      const std::string& path) = 0;  // never follows symlinks; absent is fine
  virtual Result<> remove_directory(
      const std::string& path) = 0;  // rmdir(2): cgroups; absent is fine
  virtual Result<> sync_directory(const std::string& path) = 0;
  // syncfs(2): makes everything durable on the file system that holds this directory.
  virtual Result<> sync_file_system(const std::string& path) = 0;
  virtual Result<FileStat> stat(const std::string& path) = 0;                  // follows symlinks
  virtual Result<std::vector<std::string>> list(const std::string& path) = 0;  // sorted names
  virtual Result<Space> space(const std::string& path) = 0;
  virtual const char* sqlite_vfs()
      const = 0;  // name of the registered SQLite VFS that sees the same files
};

}  // namespace coracle::port
