// SPDX-License-Identifier: GPL-2.0-or-later
#include "storage/handler/kept_copy.h"

#include "base/bytes.h"
#include "image/node/node_images.h"
#include "node/disk/mount_table.h"
#include "port/may_exist.h"
#include "storage/handler/mirror.h"
#include "storage/handler/sync_source.h"
#include "storage/node/replication/kept_replicas.h"

namespace coracle::nodeapi {
namespace {

// The source of a move, but on this node.
class LocalPeer final : public SyncPeer {
 public:
  LocalPeer(const node::KeptStore& store, const std::string& path)
      : source_({store.disk(), store.file("")}, path) {}
  Result<std::string> ask(std::string_view request, std::string_view body) override {
    return source_.answer(request, body, Wall{});
  }

 private:
  SyncSource source_;
};

Result<> copy_directory(const node::KeptStore& store,
                        LocalPeer& from,
                        port::Tree& to,
                        node::SpaceGuard& space) {
  const std::string scratch = store.file("verified");
  VerifiedFiles verified;
  TRY(store.disk().make_directories(store.file("")));
  TRY(verified.open(store.disk(), scratch, false));
  TRY(store.disk().remove(scratch));  // No second pass reads it.
  return mirror_claim(from, {to, verified, space}, MirrorPass::kFinal);
}

Result<> stage_copy(const node::KeptStore& store,
                    const std::string& path,
                    const RecoveryTarget& target) {
  LocalPeer peer(store, path);
  TRY(copy_directory(store, peer, *TRY(target.staging.open_copy()), target.space));
  return target.staging.seal();
}

Result<> stage_replica(const node::KeptStore& store,
                       const std::string& image,
                       const RecoveryTarget& target) {
  const std::unique_ptr<port::PrivateMount> mount = TRY(store.mount_image(image));
  return stage_copy(store, mount->path() + node::kReplicaContent, target);
}

}  // namespace

Result<> stage_kept_data(const node::KeptStore& store,
                         const std::string& id,
                         const RecoveryTarget& target) {
  port::Disk& disk = store.disk();
  Error gone = fail(Code::kNotFound, join({"this node no longer keeps the data ", id}));
  if (!node::is_kept_id(id) && (!id.starts_with("pvc-") || id.find('/') != std::string::npos))
    return gone;
  TRY(store.pin(id));
  node::KeptHome home;
  home.path = store.storage_directory();
  std::string source = id;
  bool is_on_claims_share = false;
  if (node::is_kept_id(id)) {
    const Result<node::KeptRecord> record = store.read(id);
    if (!record) return gone;
    home = TRY(store.open_home(*record));
    if (!home.has_data(*record)) return gone;
    if (record->is_image) return stage_replica(store, record->image_path(), target);
    source = record->path();
    is_on_claims_share = home.mount != nullptr && record->share.source == target.share.source;
  }
  const std::string path = join({home.path, "/", source});
  if (!disk.stat(path)) {
    const std::string image = node::find_replica_image(store, id);
    return image.empty() ? gone : stage_replica(store, image, target);
  }
  if (is_on_claims_share || home.path == target.staging.home()) {
    if (!is_on_claims_share && target.staging.directory() != join({path, kStagingSuffix}))
      TRY(node::check_not_mounted(disk, path));
    return target.staging.seal(source);
  }
  return stage_copy(store, path, target);
}

Result<> forget_taken_source(const node::KeptStore& store, const std::string& id) {
  if (id.empty()) return {};
  port::Disk& disk = store.disk();
  if (!node::is_kept_id(id))
    return port::may_exist(disk, join({store.storage_directory(), "/", id}))
               ? Result<>()
               : disk.remove(node::owner_file(store.data_directory(), id));
  const Result<node::KeptRecord> record = store.read(id);
  const Result<node::KeptHome> home = record ? store.open_home(*record) : record.error();
  return home && !home->has_data(*record) ? disk.remove(store.file(id)) : Result<>();
}

Result<> keep_as_copy(const node::KeptStore& store,
                      const std::string& path,
                      node::KeptRecord record,
                      const node::Thresholds& eviction) {
  port::Disk& disk = store.disk();
  record.home = store.storage_directory();
  const std::string name = join({node::kPrivateDirectory, "/copy-", record.owner.volume});
  const std::string copy = join({record.home, "/", name});
  TRY(disk.remove_tree(copy));
  TRY(disk.make_directories(copy));
  node::SpaceGuard space(
      disk, record.home,
      node::space_reserve(disk, {.directory = record.home, .eviction = eviction}));
  LocalPeer peer(store, path);
  Result<> kept = copy_directory(store, peer, *TRY(disk.tree(copy)), space);
  if (kept) kept = disk.sync_file_system(copy);
  if (kept) kept = store.keep(name, record);
  TRY(disk.remove_tree(copy));
  return kept;
}

}  // namespace coracle::nodeapi
