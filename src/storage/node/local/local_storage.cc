// SPDX-License-Identifier: GPL-2.0-or-later
#include "storage/node/local/local_storage.h"

#include <utility>

#include "api/pod/claims.h"
#include "api/pod/node_terms.h"
#include "api/pod/volume_transfer.h"
#include "api/slice.h"
#include "base/bytes.h"
#include "base/log.h"
#include "base/search.h"
#include "node/disk/mount_table.h"
#include "port/may_exist.h"
#include "storage/api/data_history.h"
#include "storage/node/volumes/claims.h"
#include "storage/node/volumes/volume_directory.h"

namespace coracle::node {

namespace {

bool has_finalizer(json::Node volume) {
  for (const json::Node each : volume["metadata"]["finalizers"]) {
    if (each.string() == api::kLocalPath) return true;
  }
  return false;
}

// Not even the record of kept data fits.
bool is_full(port::Disk& disk, const std::string& path) {
  const Result<port::Space> space = disk.space(path);
  return space && (space->available < 64 * 1024 || (space->inodes > 0 && space->inodes_free < 4));
}

}  // namespace

template <class Work, class Done>
void LocalStorage::use_directory(port::JobQueue& job_queue,
                                 std::string volume,
                                 Work work,
                                 Done done) {
  auto run = [&disk = node_.disk, data = node_.data_directory, text = std::move(volume), work] {
    json::Tree tree;
    VolumeDirectory directory(disk, data, *tree.parse(text));
    return work(disk, directory);
  };
  job_queue.submit(jobs_, port::make_job(port::IfCancelled::kRun, std::move(run), std::move(done)));
}

LocalStorage::LocalStorage(NodeContext& node, const NodeVolumes& volumes, KeptData& kept)
    : node_(node),
      volumes_(volumes),
      kept_(kept),
      client_(node.client) {}

void LocalStorage::look_at_all() {
  passes_ = passes_ == 0 ? 1 : 2;
  if (passes_ == 1) on_turn_end();
}

void LocalStorage::on_turn_end() {
  api::Slice slice({this, &LocalStorage::look});
  if (!slice.read(client_.state(), api::kPersistentVolume, read_until_) || --passes_ > 0)
    node_.ports.clock.at_turn_end(*this);
}

// Volumes that are to be kept lose the finalizer by their controller, with all that lies in them.
bool LocalStorage::is_mine(json::Node volume) const {
  const json::Node spec = volume["spec"];
  if (spec["persistentVolumeReclaimPolicy"].string() != "Delete" || !has_finalizer(volume) ||
      volume["status"]["phase"].string() == "Bound")
    return false;
  return is_on_this_node(volume);
}

bool LocalStorage::is_on_this_node(json::Node volume) const {
  const api::ObjectRef node = client_.state().get(api::kNode, {}, node_.options.node_name);
  json::Tree tree;
  return node &&
         api::any_term_matches(volume["spec"]["nodeAffinity"]["required"]["nodeSelectorTerms"],
                               node->parse(tree));
}

void LocalStorage::look(const api::ObjectRef& volume) {
  const std::string name(volume->name());
  if (under_way_.contains(name) || !contains(volume->after_metadata(), "\"nodeAffinity\":")) return;
  json::Tree tree;
  const json::Node root = volume->parse(tree);
  if (!volume->deleting()) return mark_created(*volume, root);
  if (!is_mine(root)) return;
  // The claim may only seem to be gone, as when the store is damaged.
  if (volumes_.is_in_use(name))
    return removed(name, fail(Code::kConflict, "a Pod still uses the volume"));
  set_aside(name, root);
}

void LocalStorage::set_aside(const std::string& name, json::Node volume) {
  const std::string own_place =
      join({node_.options.storage_directory(), " of node ", node_.options.node_name});
  KeptRecord record{.id = kept_id(node_.ports.random.next()),
                    .reason = std::string(kKeptDeleted),
                    .owner = DirectoryOwner::of_volume(volume),
                    .home = node_.options.storage_directory(),
                    .kept_at = rfc3339_micro(node_.ports.clock.corrected_wall())};
  auto keep = [store = KeptStore(node_.disk, node_.options), record = std::move(record), own_place](
                  port::Disk& disk, VolumeDirectory& directory) -> Result<> {
    const std::string& own_name = record.owner.volume;
    if (!directory.is_in_data_directory() || own_name.find('/') != std::string::npos)
      return fail(Code::kBadRequest,
                  join({"cannot delete \"", directory.path(), "\": it is not the directory in ",
                        own_place, " that is named after the volume"}));
    if (!port::may_exist(disk, directory.path())) return directory.forget();
    TRY(check_not_mounted(disk, directory.path()));
    if (Result<> kept = store.keep(own_name, record); !kept) {
      if (!is_full(disk, record.home) && !is_full(disk, store.data_directory())) return kept;
      TRY(disk.remove_tree(directory.path()));
    }
    return directory.forget();
  };
  under_way_.insert(name);
  use_directory(node_.ports.volume_queue(), json::write(volume), std::move(keep),
                [this, name](const Result<>& outcome) { removed(name, outcome); });
}

void LocalStorage::remember_used_claims(json::Node pod, port::JobQueue& job_queue) {
  for (std::string& volume : used_volumes(client_.state(), pod))
    use_directory(
        job_queue, std::move(volume),
        [](port::Disk&, VolumeDirectory& directory) { return directory.remember(); },
        [](const Result<>&) {});
}

// The annotation outlives this node's disk.
void LocalStorage::mark_created(const api::Object& volume, json::Node root) {
  if (!is_on_this_node(root)) return;
  // Until the copy is in place, the directory may still be another one.
  const bool is_installing = api::transfer_of(root).phase == api::TransferPhase::kInstalling;
  const auto remember = [is_installing, is_current = node_.is_confirmed](
                            port::Disk& disk, VolumeDirectory& directory) {
    if (!directory.is_provisioned()) return Presence::kUnknown;
    if (!port::may_exist(disk, directory.path())) return Presence::kMissing;
    if (!directory.exists()) return Presence::kUnknown;
    // On a full disk this is done at the next start.
    if (!is_installing) static_cast<void>(is_current ? directory.label() : directory.remember());
    return Presence::kPresent;
  };
  const std::string name(volume.name());
  const bool is_first = checking_.try_emplace(name, false).second;
  checking_[name] = !is_first;
  if (!is_first) return;
  use_directory(
      node_.ports.volume_queue(), json::write(root), remember,
      [this, name, version = volume.version()](Presence found) { annotate(name, version, found); });
}

void LocalStorage::annotate(const std::string& name, uint64_t version, Presence found) {
  const bool is_outdated = checking_.extract(name).mapped();
  const api::ObjectRef volume = client_.state().get(api::kPersistentVolume, {}, name);
  if (!volume) return;
  if (is_outdated || volume->version() != version) return look(volume);
  json::Tree tree;
  const json::Node annotations = volume->parse(tree)["metadata"]["annotations"];
  json::Tree patch_tree;
  const json::Node patch = patch_tree.make_object();
  const json::Node changes = patch.object("metadata").object("annotations");
  const bool is_present = found == Presence::kPresent;
  if (is_present && annotations[api::kDirectoryCreated].string() != "true")
    changes.set(api::kDirectoryCreated, "true");
  else if (is_present && annotations[api::kDirectoryMissing])
    changes.set_null(api::kDirectoryMissing);
  else if (found == Presence::kMissing && annotations[api::kNewerCopy] &&
           !annotations[api::kDirectoryMissing])
    changes.set(api::kDirectoryMissing, "true");
  else
    return;
  under_way_.emplace(name);
  submit_patch(*volume, patch);
}

void LocalStorage::submit_patch(const api::Object& volume, json::Node patch) {
  api::Call call;
  call.verb = api::CallVerb::kMergePatch;
  call.key = {&api::kPersistentVolume, {}, std::string(volume.name())};
  call.body = json::write(patch);
  call.expected_version = volume.version();
  writer_.submit(std::move(call),
                 [this, name = std::string(volume.name())](const Result<api::ObjectRef>& answer) {
                   on_answer(name, answer);
                 });
}

void LocalStorage::removed(const std::string& name, const Result<>& outcome) {
  if (outcome) {
    in_use_backoff_.reset();
    kept_.on_data_kept();
    return release(name);
  }
  under_way_.erase(name);
  // The sandbox of the last Pod may take a moment to end, which is not worth an Event.
  const bool is_in_use = outcome.error().code == Code::kConflict;
  const api::ObjectRef volume = client_.state().get(api::kPersistentVolume, {}, name);
  if (volume && (!is_in_use || in_use_backoff_.delay() > seconds(1)))
    node_.events.warning(*volume, "VolumeFailedDelete", outcome.error().message);
  if (outcome.error().code == Code::kBadRequest || next_removal_) return;
  const Duration delay = is_in_use ? in_use_backoff_.next() : seconds(30);
  next_removal_ = node_.ports.clock.now() + delay;
  writer_.schedule(delay);
}

void LocalStorage::release(const std::string& name) {
  const api::ObjectRef volume = client_.state().get(api::kPersistentVolume, {}, name);
  if (!volume) {
    under_way_.erase(name);
    return;
  }
  json::Tree tree;
  json::Tree patch_tree;
  const json::Node patch = patch_tree.make_object();
  const json::Node left = patch.object("metadata").array("finalizers");
  for (const json::Node each : volume->parse(tree)["metadata"]["finalizers"]) {
    if (each.string() != api::kLocalPath) left.append(each.string());
  }
  submit_patch(*volume, patch);
}

void LocalStorage::on_answer(const std::string& name, const Result<api::ObjectRef>& answer) {
  under_way_.erase(name);
  has_failed_write_ = has_failed_write_ || !answer;
  // It may have been deleted while it was annotated.
  const api::ObjectRef now = client_.state().get(api::kPersistentVolume, {}, name);
  if (answer && *answer && now && now->deleting() && !(*answer)->deleting()) look(now);
}

void LocalStorage::repeat_failed_work() {
  const Mono now = node_.ports.clock.now();
  const bool is_removal_due = next_removal_ && now >= *next_removal_;
  if (is_removal_due) next_removal_.reset();
  if (next_removal_) writer_.schedule(*next_removal_ - now);
  if (std::exchange(has_failed_write_, false) || is_removal_due) look_at_all();
}

}  // namespace coracle::node
