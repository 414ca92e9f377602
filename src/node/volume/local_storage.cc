// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/volume/local_storage.h"

#include <utility>

#include "api/pod/claims.h"
#include "api/pod/node_terms.h"
#include "base/bytes.h"
#include "base/log.h"
#include "node/volume/claims.h"
#include "node/volume/volume_directory.h"

namespace coracle::node {

namespace {

constexpr Duration kAgain = seconds(30);

bool has_finalizer(json::Node volume) {
  for (const json::Node each : volume["metadata"]["finalizers"]) {
    if (each.string() == api::kLocalPath) return true;
  }
  return false;
}

}  // namespace

template <class Work, class Done>
void LocalStorage::use_directory(port::JobQueue& job_queue,
                                 std::string volume,
                                 Work work,
                                 Done done) {
  auto run = [&disk = ports_.disk, data = data_directory_, text = std::move(volume), work] {
    json::Tree tree;
    VolumeDirectory directory(disk, data, *tree.parse(text));
    return work(disk, directory);
  };
  job_queue.submit(jobs_, port::make_job(port::IfCancelled::kRun, std::move(run), std::move(done)));
}

LocalStorage::LocalStorage(api::Client& client,
                           const StoragePorts& ports,
                           api::EventRecorder& events,
                           std::string node_name,
                           std::string data_directory)
    : client_(client),
      ports_(ports),
      events_(events),
      node_name_(std::move(node_name)),
      data_directory_(std::move(data_directory)),
      timer_(ports.clock.timer(*this)) {}

void LocalStorage::look_at_all() {
  api::for_each(client_.state(), api::kPersistentVolume, {},
                [this](const api::ObjectRef& volume) { look(volume); });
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
  const api::ObjectRef node = client_.state().get(api::kNode, {}, node_name_);
  json::Tree tree;
  return node &&
         api::any_term_matches(volume["spec"]["nodeAffinity"]["required"]["nodeSelectorTerms"],
                               node->parse(tree));
}

void LocalStorage::look(const api::ObjectRef& volume) {
  const std::string name(volume->name());
  if (under_way_.contains(name)) return;
  json::Tree tree;
  const json::Node root = volume->parse(tree);
  if (!volume->deleting()) return mark_created(*volume, root);
  if (!is_mine(root)) return;
  const std::string own_place = join({data_directory_, "/storage of node ", node_name_});
  const auto remove = [name, own_place](port::Disk& disk, VolumeDirectory& directory) -> Result<> {
    if (!directory.is_in_data_directory() || name.find('/') != std::string::npos)
      return fail(Code::kBadRequest,
                  join({"cannot delete \"", directory.path(), "\": it is not the directory in ",
                        own_place, " that is named after the volume"}));
    TRY(disk.remove_tree(directory.path()));
    return directory.forget();
  };
  under_way_.insert(name);
  use_directory(ports_.job_queue, json::write(root), remove,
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
  const auto remember = [](port::Disk&, VolumeDirectory& directory) {
    if (!directory.is_provisioned() || !directory.exists()) return false;
    static_cast<void>(directory.remember());  // on a full disk, at the next start
    return true;
  };
  const std::string name(volume.name());
  const bool is_first = checking_.try_emplace(name, false).second;
  checking_[name] = !is_first;
  if (!is_first) return;
  use_directory(
      ports_.job_queue, json::write(root), remember,
      [this, name, version = volume.version()](bool exists) { annotate(name, version, exists); });
}

void LocalStorage::annotate(const std::string& name, uint64_t version, bool exists) {
  const bool is_outdated = checking_.extract(name).mapped();
  const api::ObjectRef volume = client_.state().get(api::kPersistentVolume, {}, name);
  if (!volume) return;
  if (is_outdated || volume->version() != version) return look(volume);
  json::Tree tree;
  if (!exists ||
      volume->parse(tree)["metadata"]["annotations"][api::kDirectoryCreated].string() == "true")
    return;
  json::Tree patch_tree;
  const json::Node patch = patch_tree.make_object();
  patch.object("metadata").object("annotations").set(api::kDirectoryCreated, "true");
  under_way_.emplace(name);
  submit_patch(*volume, patch);
}

void LocalStorage::submit_patch(const api::Object& volume, json::Node patch) {
  api::Call call;
  call.verb = api::CallVerb::kMergePatch;
  call.key = {&api::kPersistentVolume, {}, std::string(volume.name())};
  call.body = json::write(patch);
  call.expected_version = volume.version();
  client_.submit(std::move(call), *this, 0);
}

void LocalStorage::removed(const std::string& name, const Result<>& outcome) {
  if (outcome) return release(name);
  under_way_.erase(name);
  const api::ObjectRef volume = client_.state().get(api::kPersistentVolume, {}, name);
  if (volume) events_.warning(*volume, "VolumeFailedDelete", outcome.error().message);
  if (outcome.error().code != Code::kBadRequest) timer_->arm(ports_.clock.now() + kAgain);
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

// One at a time would do as well; whatever was refused is looked at again.
void LocalStorage::on_answer(uint64_t, Result<api::ObjectRef> answer) {
  if (answer) {
    if (!*answer) return;
    const std::string name((*answer)->name());
    under_way_.erase(name);
    // It may have been deleted while it was annotated.
    const api::ObjectRef now = client_.state().get(api::kPersistentVolume, {}, name);
    if (now && now->deleting() && !(*answer)->deleting()) look(now);
    return;
  }
  under_way_.clear();
  if (answer.error().code != Code::kConflict && answer.error().code != Code::kNotFound)
    error_log_.log(ports_.clock.now(), "node: cannot update a PersistentVolume", answer.error());
  timer_->arm(ports_.clock.now() + (answer.error().code == Code::kConflict ? seconds(1) : kAgain));
}

void LocalStorage::on_alarm(port::Timer&) {
  look_at_all();
}

}  // namespace coracle::node
