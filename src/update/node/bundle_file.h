// SPDX-License-Identifier: GPL-2.0-or-later
// The bundle on the node's disk. It grows as HEX.part, and becomes HEX.raucb once it is synced and
// has its digest. RAUC mounts it, so it is a plain file. All calls block.
#pragma once

#include <memory>
#include <string>

#include "image/node/store/layer_import.h"

namespace coracle::node {

std::string bundle_path(std::string_view directory, std::string_view digest);

class BundleFile {
 public:
  // The directory is context.paths.root.
  BundleFile(const ImportContext& context, std::string_view digest)
      : context_(context),
        digest_(digest),
        path_(bundle_path(context.paths.root, digest)) {}

  // Removes other bundles, and a damaged copy of this one. True: the bundle is complete.
  Result<bool> open();
  // Checks the space for a bundle of this size, and returns the offset at which to continue.
  Result<uint64_t> reserve(uint64_t size);
  // Appends the rest. A wrong digest empties the file, and is kInvalid if `rest` was all of it.
  Result<> complete(ByteSource& rest);

  const ImportContext& context() const { return context_; }
  std::string_view digest() const { return digest_; }

 private:
  Result<> append(ByteSource& rest);
  Result<std::string> read_digest();

  const ImportContext& context_;
  const std::string_view digest_;
  const std::string path_;
  const std::string part_ = path_.substr(0, path_.rfind('.')) + ".part";
  std::unique_ptr<port::File> file_;
  uint64_t offset_ = 0;
  uint64_t size_ = 0;
};

}  // namespace coracle::node
