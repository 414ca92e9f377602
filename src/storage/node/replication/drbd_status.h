// SPDX-License-Identifier: GPL-2.0-or-later
// One device in /proc/drbd of DRBD 8.4.
#pragma once

#include <cstdint>
#include <string_view>

namespace coracle::node {

inline constexpr const char* kDrbdStatusPath = "/proc/drbd";

enum class DrbdConnection : uint8_t { kStandAlone, kConnecting, kSyncing, kConnected };
enum class DrbdDisk : uint8_t { kUnknown, kFailed, kInconsistent, kUpToDate };

struct DrbdStatus {
  bool exists = false;
  DrbdConnection connection = DrbdConnection::kStandAlone;
  bool is_primary = false;
  bool is_peer_primary = false;
  DrbdDisk disk = DrbdDisk::kUnknown;
  DrbdDisk peer_disk = DrbdDisk::kUnknown;
  bool is_suspended = false;  // No write completes.
  uint64_t out_of_sync_bytes = 0;

  bool has_peer() const { return connection >= DrbdConnection::kSyncing; }
};

DrbdStatus parse_drbd_status(std::string_view text, int64_t minor);

}  // namespace coracle::node
