// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/device/checkpoint.h"

#include <utility>

#include "base/bytes.h"
#include "base/log.h"
#include "json/tree.h"

namespace coracle::node {
namespace {

constexpr const char* kCheckpointName = "/devices.json";
constexpr int64_t kCheckpointFormat = 1;
constexpr size_t kCheckpointBytesMax = size_t{16} << 20;

std::string text_at(json::Node object, std::string_view name) {
  return std::string(object[name].string());
}

DeviceState parse_device_state(json::Node root) {
  DeviceState state;
  for (const json::Node row : root["allocations"]) {
    DeviceAllocation allocation{text_at(row, "pod"),
                                text_at(row, "container"),
                                text_at(row, "resource"),
                                text_at(row, "claim"),
                                {}};
    for (const json::Node device : row["devices"])
      allocation.devices.emplace_back(device.string());
    if (row["response"]) allocation.response = from_base64(row["response"].string());
    allocation.needs_pre_start = row["preStart"].boolean();
    state.allocations.push_back(std::move(allocation));
  }
  for (const json::Node row : root["grants"]) {
    state.grants.push_back({text_at(row, "pod"), text_at(row, "container"), text_at(row, "device"),
                            text_at(row, "number")});
  }
  for (const json::Node resource : root["resources"])
    state.resources.emplace(resource.string());
  for (const json::Node pin : root["pinnedNames"])
    state.pinned_names.emplace(pin.key(), pin.string());
  state.slices = root["slices"].integer();
  return state;
}

}  // namespace

class DeviceCheckpoint::SaveJob final : public BoundJob {
 public:
  SaveJob(DeviceCheckpoint& owner, std::string text)
      : BoundJob(owner.jobs_),
        owner_(owner),
        disk_(owner.ports_.disk),
        path_(owner.location_.data_directory + kCheckpointName),
        text_(std::move(text)) {}
  void run() override { outcome_ = disk_.replace_file(path_, text_, 0600); }

 private:
  void finished() override { owner_.on_saved(std::move(text_), outcome_); }

  DeviceCheckpoint& owner_;
  port::Disk& disk_;
  const std::string path_;
  std::string text_;
  Result<> outcome_;
};

DeviceCheckpoint::DeviceCheckpoint(Ports ports, Location location, CheckpointListener& listener)
    : ports_(ports),
      location_(std::move(location)),
      listener_(listener) {}

DeviceCheckpoint::~DeviceCheckpoint() {
  ports_.clock.cancel_turn_end(*this);
}

// Containers that still run were started in this boot, so the loss of the data directory's file
// cannot give their devices to others.
void DeviceCheckpoint::load() {
  const Result<std::string> boot = ports_.disk.read_file("/proc/sys/kernel/random/boot_id", 64);
  if (boot) boot_id_ = trim(*boot);
  read(location_.data_directory + kCheckpointName, false);
  durable_ = text(false);
  written_ = text(true);
  if (read(location_.run_directory + kCheckpointName, true)) written_ = text(true);
}

bool DeviceCheckpoint::read(const std::string& path, bool for_this_boot) {
  const Result<std::string> content = ports_.disk.read_file(path, kCheckpointBytesMax);
  if (!content && content.error().code == Code::kNotFound) return false;
  json::Tree tree;
  const Result<json::Node> parsed = content ? tree.parse(*content) : content.error();
  const json::Node root = parsed ? *parsed : json::Node();
  const int64_t checksum = root["checksum"].integer(-1);
  root.remove("checksum");
  if (!root || checksum != crc32c(json::write(root)) ||
      root["format"].integer() != kCheckpointFormat) {
    LOG(kWarn, "node: cannot read the device allocations; Pods may get other devices",
        kv("path", path),
        kv("error", parsed ? "wrong checksum or format" : parsed.error().message));
    return false;
  }
  if (for_this_boot && root["boot"].string() != boot_id_) return false;
  state = parse_device_state(root);
  return true;
}

std::string DeviceCheckpoint::text(bool for_this_boot) const {
  json::Tree tree;
  const json::Node root = tree.make_object();
  root.set("format", kCheckpointFormat);
  for (const DeviceAllocation& allocation : state.allocations) {
    const json::Node row = root.array("allocations").append_object();
    row.set("pod", allocation.pod);
    if (allocation.claim.empty()) {
      row.set("container", allocation.container);
      row.set("resource", allocation.resource);
    } else {
      row.set("claim", allocation.claim);
    }
    for (const std::string_view device : allocation.devices)
      row.array("devices").append(device);
    if (for_this_boot && allocation.response) row.set("response", base64(*allocation.response));
    if (for_this_boot && allocation.needs_pre_start) row.set("preStart", true);
  }
  for (const std::string_view resource : state.resources)
    root.array("resources").append(resource);
  for (const auto& [name, port] : state.pinned_names)
    root.object("pinnedNames").set(name, port);
  root.set("slices", state.slices);
  if (for_this_boot) {
    root.set("boot", boot_id_);
    for (const DeviceGrant& grant : state.grants) {
      const json::Node row = root.array("grants").append_object();
      row.set("pod", grant.pod);
      row.set("container", grant.container);
      row.set("device", grant.device);
      row.set("number", grant.number);
    }
  }
  root.set("checksum", int64_t{crc32c(json::write(root))});
  return json::write(root);
}

void DeviceCheckpoint::save() {
  if (std::string all = text(true); all != written_) {
    const std::string path = location_.run_directory + kCheckpointName;
    Result<> outcome = ports_.disk.write_file(path + ".new", all, 0600);
    if (outcome) outcome = ports_.disk.rename(path + ".new", path);
    if (outcome) {
      written_ = std::move(all);
    } else {
      LOG(kError, "node: cannot write the device allocations",
          kv("error", outcome.error().message));
      static_cast<void>(ports_.disk.remove(path));  // it would win over the newer, durable file
    }
  }
  if (jobs_.under_way() > 0) return;
  std::string lasting = text(false);
  if (lasting == durable_) {
    for (DeviceAllocation& allocation : state.allocations)
      allocation.is_durable = true;
    return;
  }
  if (worker_ == nullptr) worker_ = ports_.workers.start("device-sync");
  worker_->lane().submit(std::make_unique<SaveJob>(*this, std::move(lasting)));
}

// A failed write is not repeated, and Pods start all the same.
void DeviceCheckpoint::on_saved(std::string saved, const Result<>& outcome) {
  if (!outcome) {
    LOG(kError, "node: cannot sync the device allocations; a reboot may change them",
        kv("error", outcome.error().message));
  }
  durable_ = std::move(saved);
  ports_.clock.at_turn_end(*this);
}

void DeviceCheckpoint::on_turn_end() {
  save();
  if (jobs_.under_way() > 0) return;
  worker_.reset();
  listener_.on_checkpoint_durable();
}

}  // namespace coracle::node
