// SPDX-License-Identifier: GPL-2.0-or-later
#include "store/backup/fence.h"

#include <algorithm>
#include <utility>

#include "base/bytes.h"
#include "port/may_exist.h"

namespace coracle::store {
namespace {

constexpr const char* kFenceFile = "/fenced";           // the later cluster's id, in decimal
constexpr const char* kFormerFile = "/former-members";  // one address a line

}  // namespace

std::vector<std::string> former_addresses(const std::string& directory, port::Disk& disk) {
  std::vector<std::string> addresses;
  const Result<std::string> text = disk.read_file(directory + kFormerFile);
  if (!text) return addresses;
  for (const std::string_view line : split(*text, '\n')) {
    if (!line.empty() && addresses.size() < kFormerMembersMax) addresses.emplace_back(line);
  }
  return addresses;
}

Result<> add_former_addresses(const std::string& directory,
                              std::vector<std::string> addresses,
                              port::Disk& disk) {
  for (std::string& earlier : former_addresses(directory, disk)) {
    if (std::ranges::find(addresses, earlier) == addresses.end())
      addresses.push_back(std::move(earlier));
  }
  std::string text;
  for (const std::string& address : addresses)
    text += address + "\n";
  return text.empty() ? Result<>() : disk.replace_file(directory + kFormerFile, text, 0600);
}

Result<> fence(const std::string& directory, uint64_t later_cluster, port::Disk& disk) {
  return disk.replace_file(directory + kFenceFile, std::to_string(later_cluster) + "\n", 0600);
}

Result<> check_not_fenced(const std::string& directory, port::Disk& disk) {
  if (!port::may_exist(disk, directory + kFenceFile)) return {};
  return fail(Code::kConflict,
              join({"this server is a former member: the cluster was reset or restored on another "
                    "server. To join it again, move ",
                    directory,
                    " away and start with --join and --token (`coracle token create --role server` "
                    "on that server prints one). Pods that still run on it go on until then, or "
                    "until `coracle stop`"}));
}

uint64_t fenced_by(const std::string& directory, port::Disk& disk) {
  const Result<std::string> text = disk.read_file(directory + kFenceFile);
  return text ? parse_unsigned(trim(*text)).value_or(0) : 0;
}

Result<> remove_fence(const std::string& directory, port::Disk& disk) {
  return disk.remove(directory + kFenceFile);
}

}  // namespace coracle::store
