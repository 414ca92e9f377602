// SPDX-License-Identifier: GPL-2.0-or-later
// The files of an image archive, which is a directory or a tar file, compressed or not.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>

#include "image/node/store/layer_import.h"

namespace coracle::node {

// Archives come from the device's administrator, who may load anything that fits on the disk.
uint64_t archive_bytes_max(uint64_t compressed_bytes);

class ArchiveFiles {
 public:
  struct Member {
    std::unique_ptr<port::File> file;
    uint64_t offset = 0;
    uint64_t size = 0;
    FileSource content() const { return {*file, offset, size}; }
  };

  explicit ArchiveFiles(const ImportContext& context) : context_(context) {}
  ~ArchiveFiles();
  ArchiveFiles(const ArchiveFiles&) = delete;
  ArchiveFiles& operator=(const ArchiveFiles&) = delete;

  Result<> open(const std::string& path);
  Result<Member> member(const std::string& name) const;
  std::vector<std::string> list(const std::string& directory) const;
  bool has(const std::string& name) const { return member(name).has_value(); }
  Result<std::string> text(const std::string& name) const;

 private:
  struct Part {
    uint64_t offset = 0;
    uint64_t size = 0;
    std::string link;  // docker save stores equal layers once and links to them
  };
  Result<> decompress(FileSource compressed, uint64_t size);
  Result<> index_parts();

  ImportContext context_;
  std::unique_ptr<port::Tree> directory_;
  std::string tar_path_;
  std::string temporary_;
  std::map<std::string, Part> parts_;
};

}  // namespace coracle::node
