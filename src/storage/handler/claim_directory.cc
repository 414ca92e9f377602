// SPDX-License-Identifier: GPL-2.0-or-later
#include "storage/handler/claim_directory.h"

#include "storage/api/replication.h"
#include "storage/node/local/kept_store.h"
#include "storage/node/volumes/nfs.h"
#include "storage/node/volumes/volume_directory.h"

namespace coracle::nodeapi {
namespace {

constexpr Duration kMountPoll = milliseconds(200);
constexpr Duration kMountWait = seconds(25);  // Clients give up a little later.

}  // namespace

// Unmounting may wait for the server.
ClaimDirectory::~ClaimDirectory() {
  host_.volumes.release(user_);
  if (share_ == nullptr) return;
  auto unmount = [share = std::move(share_)]() mutable {
    share.reset();
    return true;
  };
  host_.kept.queue().submit(
      port::make_job(port::IfCancelled::kRun, std::move(unmount), [](bool) {}));
}

void ClaimDirectory::mount_share(const port::NfsShare& share) {
  auto mount = [store = node::KeptStore(host_.node.ports.disk, host_.node.options), share] {
    return store.mount(share);
  };
  const auto take = [this](Result<std::unique_ptr<port::PrivateMount>> mounted) {
    if (!mounted) return on_opened_(mounted.error());
    if (share_ == nullptr) share_ = std::move(*mounted);
    on_opened_(share_->path());
  };
  queue_.submit(jobs_, port::make_job(port::IfCancelled::kSkip, std::move(mount), take));
}

Result<std::string> ClaimDirectory::mount() const {
  const VolumeView view = host_.view(volume_);
  if (!view.is_served_here)
    return fail(Code::kUnavailable, "this node may not write the volume now");
  json::Tree tree;
  TRY(host_.volumes.set_up(user_, {{{}, view.object->parse(tree)}}));
  return host_.volumes.mounted(user_).front().path;
}

void ClaimDirectory::on_alarm(port::Timer&) {
  Result<std::string> path = mount();
  if (!path && node::is_waiting(path.error()) && host_.now() < give_up_at_)
    return poll_->arm(host_.now() + kMountPoll);
  if (!path) path.error().code = Code::kUnavailable;
  on_opened_(path);
}

void ClaimDirectory::open(const std::string& volume) {
  const VolumeView view = host_.view(volume);
  if (view.object && api::is_replicated(*view.object)) {
    if (user_.empty()) user_ = "transfer-" + std::to_string(host_.node.ports.random.next());
    volume_ = volume;
    give_up_at_ = host_.now() + kMountWait;
    return poll_->arm(host_.now());
  }
  volume_.clear();
  if (json::Tree tree; view.object && view.object->parse(tree)["spec"]["nfs"])
    return mount_share(node::nfs_share({{}, tree.root()}));
  const bool is_local = view.is_served_here && view.unsupported_type.empty();
  auto locate = [&disk = host_.node.ports.disk, data = host_.node.options.data_directory,
                 path = host_.storage_path(volume),
                 text = std::string(is_local ? view.object->text() : "")] {
    json::Tree tree;
    const Result<json::Node> root = tree.parse(text);
    return root ? node::VolumeDirectory(disk, data, *root).path() : path;
  };
  queue_.submit(jobs_, port::make_job(port::IfCancelled::kSkip, std::move(locate),
                                      [this](const std::string& path) { on_opened_(path); }));
}

}  // namespace coracle::nodeapi
