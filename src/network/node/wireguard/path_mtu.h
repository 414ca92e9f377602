// SPDX-License-Identifier: GPL-2.0-or-later
// Finds the largest packet that reaches one peer, by padded probes and without ICMP (RFC 8899).
#pragma once

#include <cstdint>
#include <vector>

#include "base/time.h"

namespace coracle::node {

// WireGuard pads a packet to a multiple of 16 bytes, so only such sizes are worth a probe.
inline constexpr uint16_t kMtuSteps[] = {1408, 1392, 1360, 1328, 1280, 1200, 1120, 1008, 576};

class PathMtu {
 public:
  // Called each second while the path is in use. Returns the sizes of the probes to send.
  std::vector<uint16_t> step(Mono now, uint16_t ceiling, Duration interval);
  void on_reply(uint16_t size);
  void expire() { due_ = raise_due_ = {}; }  // The path may be another one now.

  uint16_t value() const { return value_; }  // 0: unknown
  bool is_searching() const { return round_ > 0; }

 private:
  uint16_t value_ = 0;
  uint16_t answered_ = 0;  // the largest size in this search
  uint8_t round_ = 0;
  Mono due_;
  Mono raise_due_;
};

}  // namespace coracle::node
