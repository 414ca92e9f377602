// SPDX-License-Identifier: GPL-2.0-or-later
#include "storage/node/replication/drbd_status.h"

#include <string>
#include <vector>

#include "base/bytes.h"

namespace coracle::node {
namespace {

DrbdDisk drbd_disk(std::string_view name) {
  if (name == "UpToDate") return DrbdDisk::kUpToDate;
  if (name == "Inconsistent") return DrbdDisk::kInconsistent;
  return name == "Diskless" || name == "Failed" ? DrbdDisk::kFailed : DrbdDisk::kUnknown;
}

DrbdConnection drbd_connection(std::string_view name) {
  if (name == "StandAlone" || name == "Unconfigured") return DrbdConnection::kStandAlone;
  if (name == "Connected" || name.starts_with("Verify")) return DrbdConnection::kConnected;
  const bool is_syncing = name.find("Sync") != name.npos || name.starts_with("WFBitMap");
  return is_syncing ? DrbdConnection::kSyncing : DrbdConnection::kConnecting;
}

}  // namespace

//  0: cs:Connected ro:Primary/Secondary ds:UpToDate/UpToDate C r-----
//     ns:0 nr:0 dw:0 dr:0 al:0 bm:0 lo:0 pe:0 ua:0 ap:0 ep:1 wo:f oos:0
DrbdStatus parse_drbd_status(std::string_view text, int64_t minor) {
  DrbdStatus status;
  const std::string start = std::to_string(minor) + ": cs:";
  for (const std::string_view line : split(text, '\n')) {
    if (status.exists) {
      status.out_of_sync_bytes =
          parse_unsigned(line.substr(line.rfind(':') + 1)).value_or(0) * 1024;
      break;
    }
    if (!trim(line).starts_with(start)) continue;
    const std::vector<std::string_view> words = split(trim(line).substr(start.size()), ' ');
    status.exists = true;
    status.disk = DrbdDisk::kFailed;
    if (words.size() < 4 || !words[2].starts_with("ds:")) break;  // Unconfigured
    const std::vector<std::string_view> disks = split(words[2].substr(3), '/');
    status.connection = drbd_connection(words[0]);
    status.is_primary = words[1].starts_with("ro:Primary");
    status.is_peer_primary = words[1].ends_with("/Primary");
    status.disk = drbd_disk(disks.front());
    status.peer_disk = drbd_disk(disks.back());
    status.is_suspended = words.back().starts_with('s');
  }
  return status;
}

}  // namespace coracle::node
