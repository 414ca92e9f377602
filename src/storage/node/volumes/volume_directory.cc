// SPDX-License-Identifier: GPL-2.0-or-later
#include "storage/node/volumes/volume_directory.h"

#include "api/pod/claims.h"
#include "base/bytes.h"
#include "port/may_exist.h"

namespace coracle::node {

VolumeDirectory::VolumeDirectory(port::Disk& disk,
                                 const std::string& data_directory,
                                 json::Node volume)
    : disk_(disk),
      owner_(DirectoryOwner::of_volume(volume)) {
  const json::Node spec = volume["spec"];
  const json::Node annotations = volume["metadata"]["annotations"];
  const std::string_view name = volume["metadata"]["name"].string();
  path_ = (spec["hostPath"] ? spec["hostPath"] : spec["local"])["path"].string();
  own_path_ = join({data_directory, "/storage/", name});
  marker_ = owner_file(data_directory, name);
  is_annotated_ = annotations[api::kDirectoryCreated].string() == "true";
  is_provisioned_ = spec["local"] && annotations[api::kProvisionedBy].string() == api::kLocalPath;
  if (!is_provisioned_ || !path_.ends_with(join({"/storage/", name}))) return;
  // Both exist after a copy. Without the marker, release 0.1.0 has gone on using the old one.
  if (!port::may_exist(disk, path_) || (disk.stat(marker_) && disk.stat(own_path_)))
    path_ = own_path_;
}

bool VolumeDirectory::was_created() const {
  return is_annotated_ || port::may_exist(disk_, marker_);
}

Result<> VolumeDirectory::create() {
  constexpr uint32_t kOpen = 0777;  // whoever the containers run as
  TRY(disk_.make_directories(path_.substr(0, path_.rfind('/')), 0700));
  TRY(disk_.make_directories(path_, kOpen));
  const std::unique_ptr<port::Tree> tree = TRY(disk_.tree(path_));
  return tree->set_mode(".", kOpen);
}

Result<> VolumeDirectory::remember() {
  if (!is_provisioned_ || !is_in_data_directory() || disk_.stat(marker_)) return {};
  TRY(disk_.make_directories(marker_.substr(0, marker_.rfind('/'))));
  return disk_.write_file(marker_, owner_.text(), 0600);
}

Result<> VolumeDirectory::label() {
  if (!is_provisioned_ || !is_in_data_directory()) return {};
  const std::string text = owner_.text();
  const Result<std::string> saved = disk_.read_file(marker_);
  if (!saved && saved.error().code == Code::kNotFound) return remember();
  return saved && *saved == text ? Result<>() : disk_.replace_file(marker_, text, 0600);
}

std::string VolumeDirectory::moved_to() const {
  const std::optional<DirectoryOwner> saved = read_owner_file(disk_, marker_);
  return saved ? saved->moved_to : std::string();
}

Result<> VolumeDirectory::forget() {
  return disk_.remove(marker_);
}

}  // namespace coracle::node
