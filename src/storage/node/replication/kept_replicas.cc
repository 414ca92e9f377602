// SPDX-License-Identifier: GPL-2.0-or-later
#include "storage/node/replication/kept_replicas.h"

#include <algorithm>

#include "base/bytes.h"
#include "pki/digest.h"
#include "port/may_exist.h"

namespace coracle::node {
namespace {

Result<std::vector<int64_t>> image_ids(port::Disk& disk, const ReplicaPaths& paths) {
  std::vector<int64_t> ids;
  if (!port::may_exist(disk, paths.data)) return ids;
  for (const std::string_view name : TRY(disk.list(paths.data))) {
    const std::optional<int64_t> id = parse_signed(name.substr(0, name.rfind('.')));
    if (id && name.ends_with(".img")) ids.push_back(*id);
  }
  return ids;
}

}  // namespace

// Replicas that are known to be equal get the same ID on both nodes.
Result<> keep_replicas(const KeptStore& store,
                       const ReplicaPaths& paths,
                       const DeletedVolume& volume) {
  const api::ReplicationRecord& record = volume.record;
  const api::Replica* own = record.on(volume.node);
  const bool may_differ = std::ranges::any_of(record.replicas, &api::Replica::needs_comparison);
  for (const int64_t id : TRY(image_ids(store.disk(), paths))) {
    const bool is_current = own != nullptr && own->id == id && own->is_current;
    const bool is_ahead = port::may_exist(store.disk(), paths.ahead_mark(id));
    if (is_current && !record.is_formatted) continue;
    const bool is_equal = is_current && !is_ahead && !may_differ;
    const std::string identity = join({volume.owner.volume, is_equal ? " pair " : " replica ",
                                       std::to_string(is_equal ? record.newest_id() : id)});
    const std::string_view reason = is_current ? kKeptDeleted
                                    : is_ahead ? "NewerCopy"
                                               : kKeptOldCopy;
    TRY(store.keep_image(paths.image(id), {.id = hex(pki::sha256(identity).substr(0, 6)),
                                           .reason = std::string(reason),
                                           .owner = volume.owner,
                                           .home = {},
                                           .kept_at = volume.date}));
  }
  return store.disk().remove_tree(paths.data);
}

std::string find_replica_image(const KeptStore& store, const std::string& volume) {
  const ReplicaPaths paths(store.data_directory(), store.run_directory(), volume);
  if (!read_attachment(store.disk(), paths).session.empty()) return {};
  const Result<std::vector<int64_t>> ids = image_ids(store.disk(), paths);
  return ids && !ids->empty() ? paths.image(std::ranges::max(*ids)) : std::string();
}

}  // namespace coracle::node
