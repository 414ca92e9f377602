// SPDX-License-Identifier: GPL-2.0-or-later
#include "cli/hardware_id.h"

#include <cstring>
#include <set>

#include <ifaddrs.h>
#include <net/if_arp.h>
#include <netpacket/packet.h>
#include <sys/socket.h>

#include "base/bytes.h"

namespace coracle::cli {

namespace {

constexpr size_t kMacBytes = 6;

enum class LinkKind : uint8_t { kWired, kWireless, kOther };

std::string read_attribute(port::Disk& disk, const std::string& path) {
  const Result<std::string> text = disk.read_file(path);
  return text ? std::string(trim(text->c_str())) : std::string();
}

LinkKind kind_of_link(port::Disk& disk, std::string_view name, const std::string& mac) {
  const std::string directory = join({"/sys/class/net/", name});
  std::string listed = read_attribute(disk, directory + "/address");
  std::erase(listed, ':');
  // No sysfs, or that of another network namespace: only the name excludes the links of Pods.
  if (listed != mac) return name.starts_with("e") ? LinkKind::kWired : LinkKind::kOther;
  const bool is_random = read_attribute(disk, directory + "/addr_assign_type") == "1";
  if (is_random || !disk.stat(directory + "/device")) return LinkKind::kOther;
  return disk.stat(directory + "/phy80211") ? LinkKind::kWireless : LinkKind::kWired;
}

std::string mac_addresses(port::Disk& disk, LinkKind kind) {
  ifaddrs* all = nullptr;
  if (::getifaddrs(&all) != 0) return {};
  std::set<std::string> addresses;
  for (const ifaddrs* each = all; each != nullptr; each = each->ifa_next) {
    if (each->ifa_addr == nullptr || each->ifa_addr->sa_family != AF_PACKET) continue;
    sockaddr_ll link{};
    std::memcpy(&link, each->ifa_addr, sizeof link);
    if (link.sll_hatype != ARPHRD_ETHER || link.sll_halen != kMacBytes) continue;
    const std::string mac = hex({reinterpret_cast<const char*>(link.sll_addr), kMacBytes});
    if (mac.find_first_not_of('0') != mac.npos && kind_of_link(disk, each->ifa_name, mac) == kind)
      addresses.insert(mac);
  }
  ::freeifaddrs(all);
  std::string text;
  for (const std::string& mac : addresses)
    text += mac;
  return text;
}

}  // namespace

std::string hardware_id(port::Disk& disk) {
  std::string id = read_attribute(disk, "/sys/firmware/devicetree/base/serial-number");
  if (id.find_first_not_of('0') == id.npos) id.clear();
  id += mac_addresses(disk, LinkKind::kWired);
  return id.empty() ? mac_addresses(disk, LinkKind::kWireless) : id;
}

}  // namespace coracle::cli
