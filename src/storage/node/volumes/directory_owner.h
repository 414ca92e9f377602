// SPDX-License-Identifier: GPL-2.0-or-later
// Whose the files of a volume are. The node saves this as <data>/claims/<volume> and in the record
// of kept data, so that the data can be identified without the cluster's store.
#pragma once

#include <optional>
#include <string>

#include "json/tree.h"
#include "port/disk.h"

namespace coracle::node {

struct DirectoryOwner {
  std::string ns;
  std::string claim;
  std::string volume;
  std::string storage_class;
  std::string capacity;
  std::string access_mode;
  std::string reclaim_policy;
  std::string history;   // api::kDataHistory
  std::string moved_to;  // The node that has the data, or is about to get them.

  static DirectoryOwner of_volume(json::Node volume);  // a PersistentVolume
  static DirectoryOwner from_json(json::Node object);
  void to_json(json::Node object) const;
  std::string text() const;
};

std::string owner_file(const std::string& data_directory, std::string_view volume);
// Nothing if the file is absent or damaged, or as empty as release 0.2.0 left it.
std::optional<DirectoryOwner> read_owner_file(port::Disk& disk, const std::string& path);

}  // namespace coracle::node
