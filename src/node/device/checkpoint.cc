// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/device/checkpoint.h"

#include <utility>

#include "base/bytes.h"
#include "base/log.h"
#include "json/checksum.h"
#include "json/tree.h"
#include "port/save.h"

namespace coracle::node {
namespace {

constexpr const char* kCheckpointName = "/devices.json";
constexpr int64_t kCheckpointFormat = 1;
constexpr json::ChecksumFormat kCheckpointChecksum{.is_number = true, .required_with = "format"};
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

DeviceCheckpoint::DeviceCheckpoint(Ports ports, Location location, Callback<> on_durable)
    : ports_(ports),
      location_(std::move(location)),
      on_durable_(std::move(on_durable)) {}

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
  const Result<json::Node> parsed =
      content ? json::parse_checked(tree, *content, kCheckpointChecksum) : content.error();
  const json::Node root = parsed ? *parsed : json::Node();
  if (root["format"].integer() != kCheckpointFormat) {
    LOG(kWarn, "node: cannot read the device allocations; Pods may get other devices",
        kv("path", path), kv("error", parsed ? "unknown format" : parsed.error().message));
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
  return json::write_checked(root, kCheckpointChecksum);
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
  if (jobs_.is_pending()) return;
  std::string lasting = text(false);
  if (lasting == durable_) {
    for (DeviceAllocation& allocation : state.allocations)
      allocation.is_durable = true;
    return;
  }
  const std::string path = location_.data_directory + kCheckpointName;
  auto job =
      port::make_save_job(ports_.disk, path, lasting,
                          [this, lasting](const Result<>& saved) { on_saved(lasting, saved); });
  ports_.queues.queue(port::QueueName::kNodeState).submit(jobs_, std::move(job));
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
  if (jobs_.is_pending()) return;
  on_durable_();
}

}  // namespace coracle::node
