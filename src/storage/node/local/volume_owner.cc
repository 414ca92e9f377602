// SPDX-License-Identifier: GPL-2.0-or-later
#include "storage/node/local/volume_owner.h"

#include <algorithm>
#include <memory>
#include <utility>

#include "base/bytes.h"
#include "base/error_reason.h"
#include "base/log.h"
#include "node/host/users.h"
#include "storage/node/local/kept_store.h"

namespace coracle::node {

namespace {

constexpr uint32_t kReadWrite = 0660;
constexpr uint32_t kDirectory = 02110;  // enter, and inherit the group
constexpr size_t kDepthMax = 64;

Result<> give(port::Tree& tree, const std::string& path, uint32_t group) {
  const port::FileStat found = TRY(tree.stat(path));
  TRY(tree.set_owner(path, found.uid, group));
  if (found.type == port::FileType::kSymlink) return {};
  const bool directory = found.type == port::FileType::kDirectory;
  return tree.set_mode(path, found.mode | kReadWrite | (directory ? kDirectory : 0));
}

// fsGroupChangePolicy OnRootMismatch: what the top directory shows holds for all of it.
bool is_given(port::Tree& tree, uint32_t group) {
  const Result<port::FileStat> found = tree.stat(".");
  const uint32_t wanted = kReadWrite | kDirectory;
  return found && found->gid == group && (found->mode & wanted) == wanted;
}

}  // namespace

class VolumeOwner::Walk final : public port::Job {
 public:
  Walk(VolumeOwner& owner, GroupVolume volume, uint32_t group, bool on_mismatch)
      : owner_(owner),
        disk_(owner.disk_),
        volume_(std::move(volume)),
        group_(group),
        on_mismatch_(on_mismatch) {}
  void run() override { outcome_ = walk(); }

 private:
  Result<> walk() {
    const std::unique_ptr<port::Tree> tree = TRY(disk_.tree(volume_.path));
    if (on_mismatch_ && is_given(*tree, group_)) return {};
    return skip_refusal(give_all(*tree, ".", 0));
  }
  Result<> give_all(port::Tree& tree, const std::string& path, size_t depth) {
    const port::FileStat found = TRY(tree.stat(path));
    if (found.type == port::FileType::kDirectory) {
      if (depth > kDepthMax)
        return fail(Code::kTooLarge, "cannot apply fsGroup: directories are nested too deeply");
      for (const std::string& name : TRY(tree.list(path))) {
        if (depth > 0 || name != kPrivateDirectory)
          TRY(skip_refusal(give_all(tree, join({path, "/", name}), depth + 1)));
      }
    }
    return give(tree, path, group_);  // last, because OnRootMismatch relies on it
  }
  // As with a kubelet, the Pod starts on a file system that refuses the change, such as NFS with
  // root_squash or FAT. Other users of the volume may also delete files during the walk.
  Result<> skip_refusal(Result<> outcome) {
    if (outcome || outcome.error().code == Code::kNotFound) return {};
    if (outcome.error().code == Code::kTooLarge || has_reason(outcome.error(), kInputOutputError))
      return outcome;
    last_refusal_ = outcome.error().message;
    return {};
  }
  void done() override {
    if (!last_refusal_.empty())
      LOG(kWarn, "node: cannot apply fsGroup to all files", kv("path", volume_.path),
          kv("error", last_refusal_));
    std::erase(owner_.under_way_, volume_.name);
    if (outcome_) owner_.done_.push_back(volume_.name);
    owner_.on_owned_(volume_.name, outcome_);
  }

  VolumeOwner& owner_;
  port::Disk& disk_;
  GroupVolume volume_;
  uint32_t group_;
  bool on_mismatch_;
  std::string last_refusal_;
  Result<> outcome_;
};

bool VolumeOwner::ensure(json::Node pod, const std::vector<GroupVolume>& volumes) {
  const auto group = fs_group(pod);
  const bool on_mismatch =
      pod["spec"]["securityContext"]["fsGroupChangePolicy"].string() == "OnRootMismatch";
  bool all = true;
  for (const GroupVolume& volume : volumes) {
    const auto among = [&](const std::vector<std::string>& names) {
      return std::ranges::find(names, volume.name) != names.end();
    };
    if (!group || among(done_)) continue;
    all = false;
    if (among(under_way_)) continue;
    under_way_.push_back(volume.name);
    if (job_queue_ == nullptr) job_queue_ = queues_.create("volume-owner", port::Priority::kNormal);
    job_queue_->submit(jobs_, std::make_unique<Walk>(*this, volume, *group, on_mismatch));
  }
  return all;
}

}  // namespace coracle::node
