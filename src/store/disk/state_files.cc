// SPDX-License-Identifier: GPL-2.0-or-later
#include "store/disk/state_files.h"

#include <utility>

#include "base/bytes.h"
#include "base/error_reason.h"
#include "base/log.h"
#include "port/may_exist.h"

namespace coracle::store {

// The state's file; others are what a crash left behind.
Result<std::string> current_state(const std::string& directory, port::Disk& disk) {
  const std::string pointer = directory + "/" + kCurrentFile;
  std::string name = kStateFiles[0];
  const bool has_pointer = port::may_exist(disk, pointer);
  if (has_pointer) name = TRY(disk.read_file(pointer));
  const auto exists = [&](const char* file) {
    return port::may_exist(disk, directory + "/" + file);
  };
  const bool first = exists(kStateFiles[0]);
  const bool second = exists(kStateFiles[1]);
  const bool known = name == kStateFiles[0] || name == kStateFiles[1];
  // Where the pointer is lost or damaged and there is one state, that one is meant.
  if (first != second && (!known || (second && !has_pointer))) {
    name = kStateFiles[first ? 0 : 1];
    TRY(disk.replace_file(pointer, name, 0600));
  } else if (!known) {
    return with_reason(fail(Code::kCorrupt, join({pointer, " is damaged"})), kStorePointerDamaged);
  } else if (first != second && !exists(name.c_str())) {
    return with_reason(fail(Code::kCorrupt, join({pointer, " names ", name, ", which is missing"})),
                       kStorePointerDamaged);
  }
  for (const char* file : kStateFiles) {
    if (name != file) TRY(remove_database(disk, directory + "/" + file));
  }
  return directory + "/" + name;
}

std::string other_file(const std::string& path) {
  const size_t name = path.rfind('/') + 1;
  return path.substr(0, name) +
         (path.substr(name) == kStateFiles[0] ? kStateFiles[1] : kStateFiles[0]);
}

Result<> make_current(port::Disk& disk, const std::string& path) {
  const size_t name = path.rfind('/') + 1;
  const std::string directory = path.substr(0, name - 1);
  {
    const std::unique_ptr<port::File> file = TRY(disk.open(path, port::OpenMode::kReadWrite));
    TRY(file->sync());
  }
  TRY(disk.sync_directory(directory));
  return disk.replace_file(directory + "/" + kCurrentFile, path.substr(name), 0600);
}

Result<> remove_database(port::Disk& disk, const std::string& path) {
  for (const char* suffix : {"", "-wal", "-shm", "-journal"})
    TRY(disk.remove(path + suffix));
  return {};
}

// Without room for the copy the store works as before, and the next start tries again.
Result<> make_shrinkable(StoreParts& parts) {
  if (parts.writer->can_shrink()) return {};
  const std::string copy = other_file(parts.path);
  if (const Result<> copied = parts.writer->copy_to(copy); !copied) {
    LOG(kWarn, "store: cannot convert the database; its file will not shrink",
        kv("error", copied.error().message));
    return remove_database(parts.disk, copy);
  }
  TRY(make_current(parts.disk, copy));
  parts.writer.reset();
  TRY(remove_database(parts.disk, std::exchange(parts.path, copy)));
  parts.writer = TRY(Writer::open(parts.path, parts.disk.sqlite_vfs()));
  return {};
}

}  // namespace coracle::store
