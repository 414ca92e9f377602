// SPDX-License-Identifier: GPL-2.0-or-later
// Limits the input that is on its way to a device, so that it adds about half a second to the
// round-trip time. More would overflow the queue of a slow link, and other requests in the node's
// tunnel would time out.
#pragma once

#include <cstddef>
#include <optional>

#include "api/commands/command_frames.h"
#include "base/time.h"

namespace coracle::cli {

class UploadWindow {
 public:
  size_t available() const { return size_ > in_flight_ ? size_ - in_flight_ : 0; }
  void on_sent(size_t bytes, Mono now);
  void on_receipts(size_t count, Mono now);

 private:
  static constexpr size_t kSizeMin = 2 * api::kInputReceiptBytes;
  static constexpr size_t kSizeMax = size_t{16} * 1024 * 1024;
  void resize(Duration round_trip);

  size_t size_ = kSizeMin;
  size_t in_flight_ = 0;
  // A round trip is measured from when the window is full until all of that has arrived.
  Mono full_at_;
  size_t awaited_receipts_ = 0;
  std::optional<Duration> shortest_round_trip_;
};

}  // namespace coracle::cli
