// SPDX-License-Identifier: GPL-2.0-or-later
#include "port/linux/netlink/sysctl.h"

#include "base/bytes.h"
#include "port/linux/disk.h"

namespace coracle::port_linux {

namespace {

constexpr const char* kRoot = "/proc/sys/net/";

}  // namespace

Result<std::string> read_sysctl(const std::string& name) {
  return std::string(trim(TRY(RealDisk().read_file(kRoot + name, 64))));
}

Result<> set_sysctl(const std::string& name, std::string_view value) {
  const Result<std::string> now = read_sysctl(name);
  if (now && *now == value) return {};
  return RealDisk().write_file(kRoot + name, value, 0644);
}

}  // namespace coracle::port_linux
