// SPDX-License-Identifier: GPL-2.0-or-later
#include "config/modem.h"

#include <algorithm>

#include "base/bytes.h"

namespace coracle {

namespace {

// The kernel names a USB link "usb" if it is point-to-point, and an Ethernet adapter "eth".
constexpr std::string_view kModemPrefixes[] = {"ww", "ppp", "rmnet", "qmimux", "usb"};
constexpr std::string_view kModemDrivers =
    "qmi_wwan cdc_mbim huawei_cdc_ncm sierra_net GobiNet rndis_host ipheth";
constexpr std::string_view kUsbClassDrivers = "cdc_ether cdc_ncm";  // also of Ethernet adapters

// The rest of the first line that begins with `start`.
std::string link_property(port::Disk& disk,
                          std::string_view link,
                          std::string_view file,
                          std::string_view start) {
  const Result<std::string> text = disk.read_file(join({"/sys/class/net/", link, "/", file}));
  if (!text) return {};
  for (const std::string_view line : split(*text, '\n')) {
    if (line.starts_with(start)) return std::string(line.substr(start.size()));
  }
  return {};
}

bool is_locally_administered(std::string_view mac) {
  return mac.find_first_of("26ae", 1) == 1;
}

}  // namespace

// udev renames links, so the name alone is not enough.
bool is_modem_link(port::Disk& disk, std::string_view link) {
  const std::string type = link_property(disk, link, "uevent", "DEVTYPE=");
  if (type == "wwan" || type == "ppp") return true;
  if (type == "gadget") return false;  // this board is the USB device
  const std::string driver = link_property(disk, link, "device/uevent", "DRIVER=");
  if (has_word(kModemDrivers, ' ', driver)) return true;
  if (has_word(kUsbClassDrivers, ' ', driver) &&
      is_locally_administered(link_property(disk, link, "address", "")))
    return true;
  return std::ranges::any_of(kModemPrefixes, [link](auto each) { return link.starts_with(each); });
}

}  // namespace coracle
