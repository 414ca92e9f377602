// SPDX-License-Identifier: GPL-2.0-or-later
#include "storage/node/volumes/directory_owner.h"

#include "api/pod/claims.h"
#include "api/pod/volume_transfer.h"
#include "base/bytes.h"
#include "storage/api/data_history.h"

namespace coracle::node {
namespace {

struct OwnerMember {
  std::string_view key;
  std::string DirectoryOwner::*value;
};
constexpr OwnerMember kOwnerMembers[] = {{"namespace", &DirectoryOwner::ns},
                                         {"claim", &DirectoryOwner::claim},
                                         {"volume", &DirectoryOwner::volume},
                                         {"class", &DirectoryOwner::storage_class},
                                         {"capacity", &DirectoryOwner::capacity},
                                         {"accessMode", &DirectoryOwner::access_mode},
                                         {"reclaimPolicy", &DirectoryOwner::reclaim_policy},
                                         {"history", &DirectoryOwner::history},
                                         {"movedTo", &DirectoryOwner::moved_to}};

}  // namespace

DirectoryOwner DirectoryOwner::of_volume(json::Node volume) {
  const json::Node spec = volume["spec"];
  DirectoryOwner owner;
  owner.ns = spec["claimRef"]["namespace"].string();
  owner.claim = spec["claimRef"]["name"].string();
  owner.volume = volume["metadata"]["name"].string();
  owner.storage_class = api::storage_class_of(volume);
  owner.capacity = spec["capacity"]["storage"].string();
  owner.access_mode = spec["accessModes"].first().string();
  owner.reclaim_policy = spec["persistentVolumeReclaimPolicy"].string();
  owner.history = api::data_history(volume);
  const api::VolumeTransfer move = api::transfer_of(volume);
  if (move.kind == api::TransferKind::kMove && move.can_be_cancelled() && move.locks_volume())
    owner.moved_to = move.to;
  return owner;
}

DirectoryOwner DirectoryOwner::from_json(json::Node object) {
  DirectoryOwner owner;
  for (const OwnerMember& member : kOwnerMembers)
    owner.*member.value = object[member.key].string();
  return owner;
}

void DirectoryOwner::to_json(json::Node object) const {
  for (const OwnerMember& member : kOwnerMembers) {
    if (!(this->*member.value).empty()) object.set(member.key, this->*member.value);
  }
}

std::string DirectoryOwner::text() const {
  json::Tree tree;
  to_json(tree.make_object());
  return json::write(tree.root()) + "\n";
}

std::string owner_file(const std::string& data_directory, std::string_view volume) {
  return join({data_directory, "/claims/", volume});
}

std::optional<DirectoryOwner> read_owner_file(port::Disk& disk, const std::string& path) {
  const Result<std::string> text = disk.read_file(path);
  json::Tree tree;
  if (!text || !tree.parse(*text) || !tree.root()["volume"]) return std::nullopt;
  return DirectoryOwner::from_json(tree.root());
}

}  // namespace coracle::node
