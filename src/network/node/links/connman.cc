// SPDX-License-Identifier: GPL-2.0-or-later
#include "network/node/links/connman.h"

#include <algorithm>

#include "base/bytes.h"

namespace coracle::node {

namespace {

bool blacklist_has_veth(port::Disk& disk) {
  const Result<std::string> text = disk.read_file("/etc/connman/main.conf", 256 * 1024);
  if (!text) return false;
  std::string_view list;
  for (const std::string_view line : split(*text, '\n')) {
    const size_t equals = line.find('=');
    if (equals != line.npos && trim(line.substr(0, equals)) == "NetworkInterfaceBlacklist")
      list = trim(line.substr(equals + 1));
  }
  return std::ranges::any_of(split(list, ','), [](std::string_view prefix) {
    return !prefix.empty() && std::string_view("veth").starts_with(prefix);
  });
}

bool has_process(port::Disk& disk, std::string_view name) {
  const Result<std::vector<std::string>> entries = disk.list("/proc");
  return entries && std::ranges::any_of(*entries, [&](const std::string& entry) {
           if (!parse_unsigned(entry)) return false;
           const Result<std::string> command =
               disk.read_file(join({"/proc/", entry, "/comm"}), 256);
           return command && trim(*command) == name;
         });
}

}  // namespace

// It may start after this daemon, so only a running systemd-networkd shows that it is not in use.
bool connman_takes_veth_links(port::Disk& disk) {
  if (blacklist_has_veth(disk)) return false;
  return has_process(disk, "connmand") || !has_process(disk, "systemd-network");
}

}  // namespace coracle::node
