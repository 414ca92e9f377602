// SPDX-License-Identifier: GPL-2.0-or-later
// The devices that the option `device` selects, with what sysfs says about them.
//
// A device's name identifies the hardware, not its file: the kernel numbers USB devices in the
// order in which they appear. The name follows from the serial number, or else from the USB port.
// Other devices are named after their path.
#pragma once

#include <map>
#include <set>
#include <span>
#include <string>
#include <vector>

#include "node/device/pattern.h"
#include "port/disk.h"

namespace coracle::node {

// Empty where sysfs has no value.
struct DeviceAttributes {
  std::string subsystem;
  std::string driver;
  std::string vendor_id;
  std::string product_id;
  std::string manufacturer;
  std::string product;
  std::string serial;
  std::string usb_port;       // "1-1.2"
  std::string usb_interface;  // "00"
};

struct LocalDevice {
  std::string name;  // a DNS label
  std::string resource;
  std::string path;
  std::string number;  // "char/188:0"
  port::FileStat stat;
  DeviceAttributes attributes;
};

// Cheap adapters share a serial number. Once two were seen together, the name that follows from it
// stays with one USB port: name -> port.
using PinnedNames = std::map<std::string, std::string>;

struct DeviceScan {
  std::vector<LocalDevice> devices;   // by name
  std::set<std::string> directories;  // a change of their entries calls for another scan
};

// A device that several patterns match belongs to the first.
DeviceScan scan_devices(port::Disk& disk,
                        std::span<const DevicePattern> patterns,
                        std::span<const LocalDevice> before,
                        PinnedNames& pinned);

}  // namespace coracle::node
