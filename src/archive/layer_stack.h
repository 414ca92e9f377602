// SPDX-License-Identifier: GPL-2.0-or-later
// A read-only view of unpacked layers as overlayfs would merge them, without a mount.
#pragma once

#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/result.h"
#include "port/disk.h"

namespace coracle::node {

inline constexpr const char* kOpaqueAttribute = "trusted.overlay.opaque";

bool is_whiteout(const port::FileStat& stat);
bool is_opaque(port::Tree& layer, const std::string& directory);
// Paths in an image are relative to its root, which is "".
std::string child_path(std::string_view directory, std::string_view name);

class LayerStack {
 public:
  struct Entry {
    port::Tree* layer = nullptr;  // the topmost one that has it; owned by the stack
    std::string path;
    port::FileStat stat;
  };

  // `directories` holds the lowest layer first.
  static Result<LayerStack> open(port::Disk& disk, const std::vector<std::string>& directories);

  // Follows no symlink. `path` has no ".", ".." or empty component.
  std::optional<Entry> find(const std::string& path) const;
  // Follows symlinks as a process in the container would.
  std::optional<Entry> resolve(std::string_view path) const;
  // The content of a regular file; none if it is absent, unreadable or too large.
  std::optional<std::string> read_file(std::string_view path, size_t bytes_max) const;
  Result<std::set<std::string>> top_level_names() const;

 private:
  std::vector<std::unique_ptr<port::Tree>> layers_;  // the topmost first
};

}  // namespace coracle::node
