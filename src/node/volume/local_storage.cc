// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/volume/local_storage.h"

#include <utility>

#include "api/pod/claims.h"
#include "api/pod/node_terms.h"
#include "base/bytes.h"
#include "base/log.h"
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

class LocalStorage::Removal final : public port::Job {
 public:
  Removal(LocalStorage& owner, std::string name, VolumeDirectory directory)
      : owner_(owner),
        disk_(owner.ports_.disk),
        name_(std::move(name)),
        directory_(std::move(directory)) {}
  void run() override {
    outcome_ = disk_.remove_tree(directory_.path());
    if (outcome_) outcome_ = directory_.forget();
  }

 private:
  void done() override { owner_.removed(name_, outcome_); }

  LocalStorage& owner_;
  port::Disk& disk_;
  std::string name_;
  VolumeDirectory directory_;
  Result<> outcome_;
};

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
  VolumeDirectory directory(ports_.disk, data_directory_, root);
  if (!directory.is_in_data_directory() || name.find('/') != std::string::npos)
    return events_.warning(
        *volume, "VolumeFailedDelete",
        join({"cannot delete \"", directory.path(), "\": it is not the directory in ",
              data_directory_, "/storage of node ", node_name_,
              " that is named after the volume"}));
  under_way_.insert(name);
  ports_.job_queue.submit(jobs_, std::make_unique<Removal>(*this, name, std::move(directory)));
}

// The annotation outlives this node's disk.
void LocalStorage::mark_created(const api::Object& volume, json::Node root) {
  if (!is_on_this_node(root)) return;
  VolumeDirectory directory(ports_.disk, data_directory_, root);
  if (!directory.is_provisioned() || !directory.exists()) return;
  static_cast<void>(directory.remember());  // on a full disk, at the next start
  if (root["metadata"]["annotations"][api::kDirectoryCreated].string() == "true") return;
  json::Tree tree;
  const json::Node patch = tree.make_object();
  patch.object("metadata").object("annotations").set(api::kDirectoryCreated, "true");
  under_way_.emplace(volume.name());
  submit_patch(volume, patch);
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
  timer_->arm(ports_.clock.now() + kAgain);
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
    LOG(kWarn, "node: cannot update a PersistentVolume", kv("error", answer.error().message));
  timer_->arm(ports_.clock.now() + (answer.error().code == Code::kConflict ? seconds(1) : kAgain));
}

void LocalStorage::on_alarm(port::Timer&) {
  look_at_all();
}

}  // namespace coracle::node
