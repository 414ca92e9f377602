// SPDX-License-Identifier: GPL-2.0-or-later
// Where backups are kept: a folder of an S3 bucket, or a directory. Paths are relative to it. All
// calls block.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "archive/scratch_file.h"

namespace coracle::backup {

struct ObjectEntry {
  std::string path;  // That of a folder ends with a slash.
  std::optional<uint64_t> size = {};
  std::optional<Wall> modified = {};
};

struct ObjectPage {
  std::vector<ObjectEntry> objects;
  std::string next;  // the token of the next page; empty on the last one
};

enum class Listing : uint8_t { kChildren, kDescendants };

class ObjectStore {
 public:
  virtual ~ObjectStore() = default;

  // The object appears whole or not at all, and is durable when this returns.
  virtual Result<> put(std::string_view path,
                       const node::ScratchFile& body,
                       std::string_view sha256) = 0;
  // Replaces the content of `out` by the range, which is shorter only at the object's end.
  virtual Result<> get(std::string_view path, port::Extent range, node::ScratchFile& out) = 0;
  virtual Result<bool> exists(std::string_view path) = 0;
  // An absent object is no error. The error is kForbidden if the credentials may not delete.
  virtual Result<> remove(std::string_view path) = 0;
  // The objects whose paths begin with `prefix`. Some servers also list descendants unasked.
  virtual Result<ObjectPage> list_page(std::string_view prefix,
                                       Listing listing,
                                       std::string_view token) = 0;

  virtual Wall now() const = 0;  // That of an S3 server is known after the first request.
  virtual uint64_t room() const { return UINT64_MAX; }  // for further packs
  virtual std::string url_of(std::string_view path) const = 0;

  // Calls `take`, which returns a Result<>, with each ObjectEntry.
  template <class Take>
  Result<> list(std::string_view prefix, Listing listing, Take take) {
    constexpr size_t kPagesMax = 100'000;
    std::string token;
    for (size_t pages = 0; pages < kPagesMax; ++pages) {
      ObjectPage page = TRY(list_page(prefix, listing, token));
      for (const ObjectEntry& object : page.objects) {
        if (object.path.starts_with(prefix)) TRY(take(object));
      }
      if (page.next.empty()) return {};
      if (std::exchange(token, page.next) == page.next) break;
    }
    return endless_listing(prefix);
  }

  // The sorted names of the objects and folders directly in `folder` that begin with `start`.
  Result<std::vector<std::string>> list_names(std::string_view folder, std::string_view start = {});

  Result<std::string> get_small(std::string_view path, port::Extent range);
  Result<> put_small(std::string_view path, std::string_view bytes);

 private:
  Error endless_listing(std::string_view prefix) const;
};

}  // namespace coracle::backup
