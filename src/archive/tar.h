// SPDX-License-Identifier: GPL-2.0-or-later
// Reads tar archives as images use them: ustar, GNU long names, PAX headers (path, linkpath, size,
// mtime, xattrs), and sparse files in the old GNU format and in the PAX formats 0.0, 0.1 and 1.0.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "archive/source.h"
#include "base/result.h"
#include "base/time.h"

namespace coracle::node {

enum class TarType : uint8_t {
  kFile,
  kHardLink,
  kSymlink,
  kCharacterDevice,
  kBlockDevice,
  kDirectory,
  kFifo,
};

using TarExtent = port::Extent;

// What TarReader accepts of one entry.
inline constexpr uint64_t kTarFileBytesMax = uint64_t{1} << 40;
inline constexpr size_t kTarExtentsMax = 64 * 1024 - 1;
inline constexpr size_t kTarAttributesMax = 64;

struct TarEntry {
  TarType type = TarType::kFile;
  std::string name;  // as in the archive
  std::string link;
  uint32_t mode = 0;
  uint32_t uid = 0;
  uint32_t gid = 0;
  uint64_t size = 0;    // of the file, holes included
  uint64_t offset = 0;  // of the content, from the start of the source
  Wall modified;
  std::vector<std::pair<std::string, std::string>> attributes;
  // The parts of a file that the content fills, in order. Only a sparse file has other than one.
  std::vector<TarExtent> extents;
  uint32_t device_major = 0;
  uint32_t device_minor = 0;
  bool has_more_attributes = false;  // than kTarAttributesMax
  bool has_text_acl = false;         // of `tar --acls`, which is not read
  bool omits_files = false;  // A directory of an incremental archive lacks its unchanged files.
};

bool begins_like_tar(std::string_view bytes);  // Its first 512 bytes are a valid header.

class TarReader {
 public:
  explicit TarReader(ByteSource& from) : from_(from) {}
  // False at the end. Content that was not read is skipped. kCorrupt: bad checksum, cut short,
  // bounds.
  Result<bool> next(TarEntry& entry);
  Result<size_t> read(char* out, size_t bytes);  // of the content of the entry
  // After the end: fails unless both closing blocks were there, and only zeros follow them.
  Result<> check_complete();

 private:
  struct Extra;
  Result<bool> header(TarEntry& entry, char& flag, Extra& extra);
  Result<> read_gnu_sparse_map(const char* block, Extra& extra);
  Result<> read_pax_sparse_map(Extra& extra);
  Result<bool> read_directory_list(uint64_t size);
  Result<> set_extents(TarEntry& entry, Extra& extra);
  Result<> skip_content();
  Result<std::string> small_content(uint64_t size);
  Result<> pax(Extra& extra, uint64_t size);

  ByteSource& from_;
  uint64_t at_ = 0;
  uint64_t content_left_ = 0;
  uint64_t padding_left_ = 0;
};

}  // namespace coracle::node
