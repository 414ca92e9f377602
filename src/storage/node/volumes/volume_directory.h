// SPDX-License-Identifier: GPL-2.0-or-later
// Where the directory of a local-path volume is. Its PersistentVolume names the path at the time of
// provisioning, but the data directory may have moved since. The file <data>/claims/<volume>
// records that the directory in <data>/storage is, or was, the one in use, and whose it is.
#pragma once

#include <string>

#include "base/result.h"
#include "json/tree.h"
#include "port/disk.h"
#include "storage/node/volumes/directory_owner.h"

namespace coracle::node {

class VolumeDirectory {
 public:
  // `volume` is any PersistentVolume; only those of the local-path provisioner can move.
  VolumeDirectory(port::Disk& disk, const std::string& data_directory, json::Node volume);

  bool is_provisioned() const { return is_provisioned_; }
  const std::string& path() const { return path_; }  // where it is, or else where it belongs
  bool exists() const { return disk_.stat(path_).has_value(); }
  bool is_in_data_directory() const { return path_ == own_path_; }
  bool was_created() const;  // as this node or the API remembers
  const DirectoryOwner& owner() const { return owner_; }
  std::string moved_to() const;  // The node that got the data from this one, if that is known.

  Result<> create();
  Result<> remember();  // that it exists
  Result<> label();     // Likewise, and it brings the owner in that file up to date.
  Result<> forget();

 private:
  port::Disk& disk_;
  bool is_provisioned_ = false;
  bool is_annotated_ = false;
  DirectoryOwner owner_;
  std::string own_path_;
  std::string marker_;
  std::string path_;
};

}  // namespace coracle::node
