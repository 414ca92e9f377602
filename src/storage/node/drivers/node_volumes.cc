// SPDX-License-Identifier: GPL-2.0-or-later
#include "storage/node/drivers/node_volumes.h"

#include "api/skim.h"
#include "base/log.h"
#include "pki/digest.h"
#include "port/save.h"
#include "storage/node/drivers/mount_list.h"

namespace coracle::node {
namespace {

constexpr Duration kMountListRetry = seconds(10);
constexpr size_t kDriverMountsMax = 1024;
constexpr size_t kDriverMountsPerUserMax = 128;
constexpr size_t kVolumeHandleBytesMax = 2048;  // CSI allows 128, which some drivers exceed.

VolumeMount mount_for(const std::string& user, const VolumeSource& source) {
  const json::Node csi = source.spec()["csi"];
  VolumeMount mount{user,
                    std::string(source.name()),
                    std::string(csi["driver"].string()),
                    std::string(csi["volumeHandle"].string()),
                    source.is_block(),
                    !source.persistent_volume};
  if (mount.is_inline) mount.handle = "csi-" + hex(pki::sha256(user + mount.name));
  return mount;
}

}  // namespace

Error waiting_for(std::string_view what) {
  return fail(Code::kTimeout, join({"waiting for ", what}));
}

NodeVolumes::NodeVolumes(NodeContext& node, LocalVolumeUsers& users)
    : node_(node),
      users_(users),
      save_retry_(node.ports.clock.timer(*this)) {}

VolumeDriver* NodeVolumes::driver_of(const VolumeMount& mount) const {
  for (const auto& driver : drivers_) {
    if (driver->handles(mount.driver)) return driver.get();
  }
  return nullptr;
}

// Without the list, the Pods that still run enter their mounts again.
void NodeVolumes::start() {
  const std::string path = node_.data_directory + kMountListName;
  const Result<std::string> text = node_.disk.read_file(path);
  Result<std::vector<VolumeMount>> mounts = text ? parse_mount_list(*text) : text.error();
  if (!mounts && mounts.error().code != Code::kNotFound)
    LOG(kWarn, "node: cannot read the mount list; the volumes of deleted Pods may stay mounted",
        kv("path", path), kv("error", mounts.error().message));
  for (size_t i = 0; mounts && i < mounts->size(); ++i) {
    VolumeMount& mount = (*mounts)[i];
    VolumeDriver* driver = driver_of(mount);
    if (driver == nullptr) continue;
    driver->restore(mount);
    const bool is_orphan = !users_.has_user(mount.user);
    entries_.push_back({std::move(mount), *driver, 0, is_orphan});
  }
  for (const auto& driver : drivers_)
    driver->start();
  on_volumes_changed();
}

void NodeVolumes::on_change(const api::Change& change) {
  for (const auto& driver : drivers_)
    driver->on_change(change);
}

Result<> NodeVolumes::set_up(const std::string& user, const MountRequest& request) {
  VolumeMount mount = mount_for(user, request.source);
  size_t own_mounts = 0;
  for (const Entry& entry : entries_) {
    if (entry.mount.user != user) continue;
    ++own_mounts;
    if (entry.mount.name != mount.name) continue;
    if (!entry.mount.is_same_volume(mount))
      return fail(Code::kConflict, "the Pod has another volume of this name");
    if (entry.is_released) return entry.tear_down;
    if (entry.added_in <= saved_revision_) return entry.driver.set_up(entry.mount, request);
    return last_save_ ? waiting_for("the mount list to be saved") : last_save_;
  }
  VolumeDriver* driver = driver_of(mount);
  if (driver == nullptr) return fail(Code::kBadRequest, "this node does not support csi volumes");
  if (entries_.size() >= kDriverMountsMax || own_mounts >= kDriverMountsPerUserMax)
    return fail(Code::kTooLarge, "the limit is 128 csi volumes in a Pod, and 1024 on a node");
  if (mount.driver.size() + mount.handle.size() > kVolumeHandleBytesMax)
    return fail(Code::kTooLarge, "driver and volumeHandle exceed the limit of 2048 bytes");
  entries_.push_back({std::move(mount), *driver, ++revision_});
  on_volumes_changed();
  return waiting_for("the mount list to be saved");
}

void NodeVolumes::release(std::string_view user) {
  for (Entry& entry : entries_) {
    if (entry.mount.user == user && !std::exchange(entry.is_released, true)) on_volumes_changed();
  }
}

Result<> NodeVolumes::check_released(std::string_view user) const {
  for (const Entry& entry : entries_) {
    if (entry.mount.user == user && (!entry.is_released || entry.driver.holds_user(entry.mount)))
      return Result<>(entry.tear_down)
          .with(join({"UnmountVolume.TearDown failed for volume \"", entry.mount.name, "\" "}));
  }
  return {};
}

std::vector<MountedVolume> NodeVolumes::mounted(std::string_view user) const {
  std::vector<MountedVolume> volumes;
  for (const Entry& entry : entries_) {
    if (entry.mount.user == user && !entry.is_released)
      volumes.push_back(entry.driver.locate(entry.mount));
  }
  return volumes;
}

std::optional<VolumeStatistics> NodeVolumes::statistics(std::string_view user,
                                                        std::string_view name) const {
  for (const Entry& entry : entries_) {
    if (entry.mount.user == user && entry.mount.name == name && !entry.is_released)
      return entry.driver.statistics(entry.mount);
  }
  return std::nullopt;
}

void NodeVolumes::write_metrics(metrics::Text& out) const {
  for (const auto& driver : drivers_)
    driver->write_metrics(out);
}

bool NodeVolumes::is_in_use(std::string_view volume) const {
  const api::ObjectRef object = node_.client.state().get(api::kPersistentVolume, {}, volume);
  if (!object) return false;
  const std::string_view ns = api::skim(object->text(), {"spec", "claimRef", "namespace"});
  const std::string_view claim = api::skim(object->text(), {"spec", "claimRef", "name"});
  // A claim of the same name has replaced it, as happens in a StatefulSet.
  if (const api::ObjectRef now = node_.client.state().get(api::kPersistentVolumeClaim, ns, claim);
      now && object->deleting() &&
      now->uid() != api::skim(object->text(), {"spec", "claimRef", "uid"}))
    return false;
  return users_.may_use_claim(ns, claim);
}

void NodeVolumes::on_volumes_changed() {
  if (!entries_.empty() || revision_ != saved_revision_) node_.ports.clock.at_turn_end(*this);
}

void NodeVolumes::on_turn_end() {
  entries_.remove_if([this](Entry& entry) {
    users_.on_mounts_changed(entry.mount.user);
    if (!entry.is_released) return false;
    entry.tear_down = entry.driver.tear_down(entry.mount);
    if (entry.tear_down) ++revision_;
    return entry.tear_down.has_value();
  });
  if (revision_ != saved_revision_ && !saving_.is_pending() && !save_retry_->armed()) save();
}

void NodeVolumes::save() {
  std::vector<VolumeMount> mounts;
  for (const Entry& entry : entries_)
    mounts.push_back(entry.mount);
  const auto done = [this, revision = revision_](Result<> saved) {
    if (saved)
      saved_revision_ = revision;
    else
      save_retry_->arm(node_.ports.clock.now() + kMountListRetry);
    last_save_ = std::move(saved);
    on_volumes_changed();
  };
  node_.ports.queues.queue(port::QueueName::kNodeState)
      .submit(saving_, port::make_save_job(node_.disk, node_.data_directory + kMountListName,
                                           mount_list_text(mounts), done));
}

}  // namespace coracle::node
