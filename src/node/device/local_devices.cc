// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/device/local_devices.h"

#include <algorithm>

#include "base/bytes.h"
#include "base/log.h"
#include "base/sort.h"

namespace coracle::node {
namespace {

constexpr size_t kLocalDevicesMax = 1024;
constexpr int kSysfsLevelsMax = 10;  // a partition of a USB disk is 7 levels below its device

struct FoundDevice {
  LocalDevice device;
  std::string function;  // tells the files of one USB interface apart
};

std::string sysfs_value(port::Disk& disk, const std::string& directory, std::string_view name) {
  const Result<std::string> text = disk.read_file(join({directory, "/", name}), 4096);
  return text ? std::string(trim(*text)) : std::string();
}

std::string sysfs_link(port::Disk& disk, const std::string& directory, const std::string& name) {
  const Result<std::unique_ptr<port::Tree>> tree = disk.tree(directory);
  const Result<std::string> target = tree ? (*tree)->read_link(name) : tree.error();
  return target ? target->substr(target->rfind('/') + 1) : std::string();
}

// "pcmC1D0c" -> "pcmCD0c": the kernel's name without the number that depends on the order of
// appearance.
std::string kernel_name_stem(std::string_view uevent) {
  for (std::string_view line : split(uevent, '\n')) {
    if (!line.starts_with("DEVNAME=") || line.starts_with("DEVNAME=bus/")) continue;
    line.remove_prefix(line.find('=') + 1);
    const size_t begin = std::min(line.find_first_of("0123456789"), line.size());
    const size_t end = std::min(line.find_first_not_of("0123456789", begin), line.size());
    return join({line.substr(0, begin), line.substr(end)});
  }
  return {};
}

// Walks from the device to its parents, as udev's ATTRS{} does, up to the first USB device.
void read_sysfs(port::Disk& disk, FoundDevice& found) {
  DeviceAttributes& attributes = found.device.attributes;
  std::string at = "/sys/dev/" + found.device.number;
  attributes.subsystem = sysfs_link(disk, at, "subsystem");
  if (attributes.subsystem != "block")
    found.function = kernel_name_stem(sysfs_value(disk, at, "uevent"));
  for (const std::string_view name : {"index", "partition", "device/port_number"})
    found.function += join({"/", sysfs_value(disk, at, name)});
  for (int level = 0; level < kSysfsLevelsMax && disk.stat(at); ++level, at += "/..") {
    if (attributes.driver.empty()) attributes.driver = sysfs_link(disk, at, "driver");
    if (attributes.usb_interface.empty())
      attributes.usb_interface = sysfs_value(disk, at, "bInterfaceNumber");
    attributes.vendor_id = sysfs_value(disk, at, "idVendor");
    if (attributes.vendor_id.empty()) continue;
    attributes.product_id = sysfs_value(disk, at, "idProduct");
    attributes.manufacturer = sysfs_value(disk, at, "manufacturer");
    attributes.product = sysfs_value(disk, at, "product");
    attributes.serial = sysfs_value(disk, at, "serial");
    attributes.usb_port =
        join({sysfs_value(disk, at, "busnum"), "-", sysfs_value(disk, at, "devpath")});
    return;
  }
}

// A readable DNS label that `identity` makes unique.
std::string device_label(std::string_view readable, std::string_view identity) {
  constexpr size_t kReadableMax = 40;
  std::string label;
  for (const char c : lower_case(readable.substr(0, kReadableMax))) {
    if ((c >= 'a' && c <= 'z') || (c >= '0' && c <= '9')) {
      label += c;
    } else if (!label.empty() && label.back() != '-') {
      label += '-';
    }
  }
  if (!label.empty() && label.back() != '-') label += '-';
  std::string checksum;
  put_u32(checksum, crc32c(identity));
  return label + hex(checksum);
}

std::string name_by_path(const LocalDevice& device) {
  return device_label(device.path.substr(device.path.rfind('/') + 1), device.path);
}

std::string name_by_usb(const FoundDevice& found, std::string_view port) {
  const DeviceAttributes& usb = found.device.attributes;
  const std::string model = join({"usb-", usb.vendor_id, "-", usb.product_id});
  return device_label(model, join({model, "\n", usb.serial, "\n", port, "\n", usb.usb_interface,
                                   "\n", usb.subsystem, "\n", found.function}));
}

std::string preferred_name(const FoundDevice& found) {
  const DeviceAttributes& usb = found.device.attributes;
  if (usb.vendor_id.empty()) return name_by_path(found.device);
  return name_by_usb(found, usb.serial.empty() ? std::string_view(usb.usb_port) : "");
}

// The device that had the name before its twin appeared keeps it.
void pin_shared_names(const std::vector<FoundDevice>& all,
                      std::span<const LocalDevice> before,
                      PinnedNames& pinned) {
  std::map<std::string_view, std::string_view> ports;
  for (const FoundDevice& found : all) {
    const LocalDevice& device = found.device;
    const auto first = ports.try_emplace(device.name, device.attributes.usb_port).first;
    if (first->second == device.attributes.usb_port) continue;
    const auto known = std::ranges::find(before, device.name, &LocalDevice::name);
    pinned.try_emplace(device.name,
                       known == before.end() ? first->second : known->attributes.usb_port);
  }
}

std::vector<FoundDevice> find_devices(port::Disk& disk,
                                      std::span<const DevicePattern> patterns,
                                      std::set<std::string>& directories) {
  std::vector<FoundDevice> all;
  std::set<std::string> numbers;
  for (const DevicePattern& pattern : patterns) {
    for (const std::string& path : expand_pattern(disk, pattern.pattern, directories)) {
      const Result<port::FileStat> stat = disk.stat(path);
      const bool is_block = stat && stat->type == port::FileType::kBlockDevice;
      if (!stat || (!is_block && stat->type != port::FileType::kCharacterDevice)) continue;
      std::string number = join({is_block ? "block/" : "char/", std::to_string(stat->device_major),
                                 ":", std::to_string(stat->device_minor)});
      if (!numbers.insert(number).second) continue;
      if (all.size() == kLocalDevicesMax) {
        LOG(kWarn, "node: too many devices; the others are not offered",
            kv("limit", kLocalDevicesMax), kv("path", path));
        return all;
      }
      all.push_back({{{}, pattern.resource, path, std::move(number), *stat, {}}, {}});
      read_sysfs(disk, all.back());
      all.back().device.name = preferred_name(all.back());
    }
  }
  return all;
}

}  // namespace

DeviceScan scan_devices(port::Disk& disk,
                        std::span<const DevicePattern> patterns,
                        std::span<const LocalDevice> before,
                        PinnedNames& pinned) {
  DeviceScan scan;
  std::vector<FoundDevice> all = find_devices(disk, patterns, scan.directories);
  pin_shared_names(all, before, pinned);
  std::set<std::string> names;
  for (FoundDevice& found : all) {
    LocalDevice& device = found.device;
    const auto pin = pinned.find(device.name);
    if (pin != pinned.end() && pin->second != device.attributes.usb_port)
      device.name = name_by_usb(found, device.attributes.usb_port);
    if (names.contains(device.name)) device.name = name_by_path(device);
    if (names.insert(device.name).second) scan.devices.push_back(std::move(device));
  }
  sort(scan.devices, [](const LocalDevice& a, const LocalDevice& b) { return a.name < b.name; });
  return scan;
}

}  // namespace coracle::node
