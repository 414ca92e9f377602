// SPDX-License-Identifier: GPL-2.0-or-later
// restic's tree blobs: the entries of one directory as JSON, sorted by name.
#pragma once

#include <span>

#include "archive/scratch_file.h"
#include "archive/tar.h"
#include "backup/repository/json_reader.h"

namespace coracle::backup {

// The name has no slash. The type is never kHardLink: the names of one file share an inode. The
// extents are empty unless the file has holes.
struct TreeNode : node::TarEntry {
  uint64_t inode = 0;
  uint64_t file_system = 0;
  uint32_t links = 1;
  bool is_sparse = false;
  Id subtree;  // of a directory

  uint64_t data_bytes() const;  // without holes
};

inline constexpr std::string_view kTreeStart = R"({"nodes":[)";
inline constexpr std::string_view kTreeEnd = "]}\n";

// A node's text is this head, for a file its quoted blob IDs with commas between, and the tail.
void append_node_head(std::string& text, const TreeNode& node);
void append_node_tail(std::string& text, const TreeNode& node);

void append_node(std::string& text, const TreeNode& node, std::span<const Id> content);
std::string tree_with_one_node(const TreeNode& directory);

class TreeReader {
 public:
  TreeReader(node::ByteSource& source, const node::ScratchSpace& scratch);

  Result<bool> next(TreeNode& node);  // false at the end

  // The raw blob IDs of the file that next() has returned.
  const node::ScratchFile& content() const { return content_; }

 private:
  Result<bool> start();
  Result<> finish();
  Result<> read_member(std::string_view key, TreeNode& node);
  Result<> read_attribute(TreeNode& node);

  JsonReader json_;
  node::ScratchFile content_;
  bool has_started_ = false;
};

}  // namespace coracle::backup
