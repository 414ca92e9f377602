// SPDX-License-Identifier: GPL-2.0-or-later
#include "cli/remote/upload_window.h"

#include <algorithm>
#include <cstdint>

namespace coracle::cli {

void UploadWindow::on_sent(size_t bytes, Mono now) {
  in_flight_ += bytes;
  if (available() > 0 || awaited_receipts_ > 0) return;
  full_at_ = now;
  awaited_receipts_ = in_flight_ / api::kInputReceiptBytes;
}

void UploadWindow::on_receipts(size_t count, Mono now) {
  in_flight_ -= std::min(in_flight_, count * api::kInputReceiptBytes);
  if (awaited_receipts_ == 0) return;
  awaited_receipts_ -= std::min(awaited_receipts_, count);
  if (awaited_receipts_ == 0) resize(now - full_at_);
}

// It grows by at most half, since a link lets the first bytes through in a burst.
void UploadWindow::resize(Duration round_trip) {
  constexpr Duration kQueueDelay = milliseconds(500);
  const Duration shortest = std::min(shortest_round_trip_.value_or(round_trip), round_trip);
  shortest_round_trip_ = shortest;
  const uint64_t wanted = uint64_t{size_} * static_cast<uint64_t>((shortest + kQueueDelay).ms()) /
                          static_cast<uint64_t>(round_trip.ms() + 1);
  const size_t largest = std::min(size_ + size_ / 2, kSizeMax);
  const auto size = static_cast<size_t>(std::clamp<uint64_t>(wanted, kSizeMin, largest));
  // The last byte of a full window must cause a receipt, or the round trip would seem too short.
  size_ = (size + api::kInputReceiptBytes - 1) / api::kInputReceiptBytes * api::kInputReceiptBytes;
}

}  // namespace coracle::cli
