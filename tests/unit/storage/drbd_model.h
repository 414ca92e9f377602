// SPDX-License-Identifier: GPL-2.0-or-later
// DRBD 8.4 between simulated nodes, as far as safety depends on it: generations, fencing, a loss of
// the connection that each side notices by itself, and a secondary that flushes late.
#pragma once

#include <array>
#include <bitset>

#include "storage/node/replication/replica_plan.h"

namespace coracle::node::drbd_model {

using Records = std::bitset<4096>;

struct Image {
  int64_t id = -1;
  Records cached = {};
  Records durable = {};
  int generation = 0;
  int base = 0;  // the generation that the peer was last seen with, if this one has moved on
  bool is_consistent = false;
  bool was_primary = false;  // when it crashed
  bool is_ahead = false;
};

struct Device {
  Image image;
  DrbdStatus status;
  std::string key;
  bool is_fenced = false;
  bool discards = false;
  Device* peer = nullptr;  // while the connection really works
};

class Drbd {
 public:
  void break_link(Device& device) {
    if (device.peer != nullptr) device.peer->peer = nullptr;
    device.peer = nullptr;
  }

  void notice_loss(Device& device) {
    DrbdStatus& status = device.status;
    if (device.peer != nullptr || !status.has_peer()) return;
    if (status.is_primary && device.is_fenced && status.peer_disk == DrbdDisk::kUpToDate)
      status.is_suspended = true;
    else if (status.is_primary)
      diverge(device.image);
    status.connection = DrbdConnection::kConnecting;
    status.peer_disk = DrbdDisk::kUnknown;
    status.is_peer_primary = false;
  }

  void disconnect(Device& device) {
    break_link(device);
    notice_loss(device);
    device.status.connection = DrbdConnection::kStandAlone;
  }

  void handshake(Device& a, Device& b) {
    if (a.status.connection != DrbdConnection::kConnecting ||
        b.status.connection != DrbdConnection::kConnecting)
      return;
    Device* target = is_behind(a, b) ? &a : is_behind(b, a) ? &b : nullptr;
    const bool is_split = target == nullptr && a.image.generation != b.image.generation;
    if (is_split && a.discards != b.discards) target = a.discards ? &a : &b;
    if (a.key != b.key || (a.status.is_primary && b.status.is_primary) ||
        (target != nullptr ? target->status.is_primary : is_split)) {
      a.status.connection = b.status.connection = DrbdConnection::kStandAlone;
      return;
    }
    a.peer = &b;
    b.peer = &a;
    if (target != nullptr) set_consistent(*target, false);
    for (Device* each : {&a, &b}) {
      each->status.connection =
          target != nullptr ? DrbdConnection::kSyncing : DrbdConnection::kConnected;
      each->status.is_suspended = each->discards = false;
      each->status.peer_disk = each->peer->status.disk;
      each->status.is_peer_primary = each->peer->status.is_primary;
    }
  }

  // The target finishes first.
  void finish_sync(Device& device) {
    if (device.peer == nullptr || device.status.connection != DrbdConnection::kSyncing ||
        !device.peer->image.is_consistent)
      return;
    Image& image = device.image;
    if (!image.is_consistent) {
      image.cached = image.durable = device.peer->image.cached;
      image.generation = device.peer->image.generation;
      set_consistent(device, true);
    }
    for (Image* each : {&image, &device.peer->image}) {
      each->base = 0;
      each->was_primary = false;
    }
    device.status.connection = DrbdConnection::kConnected;
    device.status.peer_disk = DrbdDisk::kUpToDate;
  }

  bool initialize(Device& device, bool is_new) {
    if (device.peer == nullptr) return false;
    ++generations_;
    if (!is_new) {
      set_consistent(device, true);
      device.status.connection = device.peer->status.connection = DrbdConnection::kSyncing;
      return true;
    }
    for (Device* each : {&device, device.peer}) {
      set_consistent(*each, true);
      each->image.generation = generations_;
      each->status.peer_disk = DrbdDisk::kUpToDate;
    }
    return true;
  }

  bool set_role(Device& device, bool is_primary) {
    DrbdStatus& status = device.status;
    if (is_primary && (status.is_peer_primary ||
                       (device.peer == nullptr &&
                        (device.is_fenced || status.has_peer() || !device.image.is_consistent))))
      return false;
    status.is_primary = is_primary;
    device.discards = false;
    if (device.peer != nullptr) device.peer->status.is_peer_primary = is_primary;
    if (device.peer == nullptr && is_primary) diverge(device.image);
    return true;
  }

  // Of a connected primary. Its metadata stay as they are, and the secondary notes the loss.
  void fail_disk(Device& device) {
    device.status.disk = device.peer->status.peer_disk = DrbdDisk::kFailed;
    diverge(device.peer->image);
  }

  void resume(Device& device) {
    if (std::exchange(device.status.is_suspended, false)) diverge(device.image);
  }

  static bool can_write(const Device& device) {
    const DrbdStatus& status = device.status;
    return status.is_primary && !status.is_suspended && status.disk == DrbdDisk::kUpToDate &&
           (device.peer != nullptr || !status.has_peer());
  }

  static void write(Device& device, const Records& records) {
    const Records changed = device.image.cached ^ records;
    device.image.cached = device.image.durable = records;
    if (device.peer != nullptr)
      device.peer->image.cached = (device.peer->image.cached & ~changed) | (records & changed);
  }

  static void set_consistent(Device& device, bool is_consistent) {
    device.image.is_consistent = is_consistent;
    device.status.disk = is_consistent ? DrbdDisk::kUpToDate : DrbdDisk::kInconsistent;
  }

 private:
  void diverge(Image& image) {
    if (image.base == 0) image.base = std::exchange(image.generation, ++generations_);
  }

  static bool is_behind(const Device& one, const Device& other) {
    if (!one.image.is_consistent || !other.image.is_consistent) return other.image.is_consistent;
    if (one.image.generation == other.image.generation) return other.image.was_primary;
    return other.image.base == one.image.generation;
  }

  int generations_ = 0;
};

}  // namespace coracle::node::drbd_model
