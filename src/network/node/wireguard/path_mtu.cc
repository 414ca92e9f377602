// SPDX-License-Identifier: GPL-2.0-or-later
#include "network/node/wireguard/path_mtu.h"

#include <algorithm>

namespace coracle::node {
namespace {

constexpr uint8_t kMtuRounds = 3;  // A size is too large when this many probes are lost.
constexpr int64_t kChecksPerRaise = 15;

}  // namespace

std::vector<uint16_t> PathMtu::step(Mono now, uint16_t ceiling, Duration interval) {
  if (round_ == 0 && now < due_) return {};
  if (round_ == 0) answered_ = 0;
  const uint16_t current = value_ == 0 ? ceiling : std::min(value_, ceiling);
  if (answered_ >= current || round_ == kMtuRounds) {
    // Congestion looks like a smaller MTU, so the next search tries the larger sizes again.
    if (answered_ != 0 && answered_ < current) raise_due_ = {};
    if (answered_ != 0) value_ = answered_;
    round_ = 0;
    due_ = now + interval;
    return {};
  }
  const bool is_first = round_++ == 0;
  const bool raises = is_first && current < ceiling && now >= raise_due_;
  if (raises) raise_due_ = now + interval * kChecksPerRaise;
  std::vector<uint16_t> sizes = {current};
  if (raises) sizes.push_back(ceiling);
  for (const uint16_t size : kMtuSteps) {
    if (is_first ? raises && size > current && size < ceiling : size < current && size > answered_)
      sizes.push_back(size);
  }
  return sizes;
}

void PathMtu::on_reply(uint16_t size) {
  if (size < std::end(kMtuSteps)[-1]) return;
  answered_ = std::max(answered_, size);
  value_ = std::max(value_, size);
}

}  // namespace coracle::node
