// SPDX-License-Identifier: GPL-2.0-or-later
#include "store/key_turns.h"

#include <algorithm>
#include <utility>

namespace coracle::store {
namespace {

constexpr Duration kTurnWait = milliseconds(500);
constexpr size_t kTurnsMax = 64;

}  // namespace

std::deque<KeyTurns::Turn>::iterator KeyTurns::current(std::string_view key) {
  return std::ranges::find(turns_, key, &Turn::key);
}

void KeyTurns::reserve(std::string_view key, raft::NodeId member, raft::Index index) {
  const bool known = std::ranges::any_of(
      turns_, [&](const Turn& turn) { return turn.member == member && turn.key == key; });
  if (!known && turns_.size() < kTurnsMax) turns_.push_back({std::string(key), member, index});
}

bool KeyTurns::delay(std::string_view key, raft::NodeId member, Pending& pending) {
  const auto turn = current(key);
  if (turn == turns_.end() || turn->member == member) return false;
  if (turn->delayed.size() >= limits::kProposalsMax) return false;
  turn->delayed.push_back(std::move(pending));
  return true;
}

void KeyTurns::used(std::string_view key, raft::NodeId member, ProposalQueue& queue) {
  const auto turn = current(key);
  if (turn != turns_.end() && turn->member == member) end(turn, queue);
}

void KeyTurns::expire(Mono now, raft::Index applied, ProposalQueue& queue) {
  for (size_t i = turns_.size(); i-- > 0;) {
    const auto turn = turns_.begin() + static_cast<ptrdiff_t>(i);
    if (turn->index > applied || turn != current(turn->key)) continue;
    if (!turn->ends) turn->ends = now + kTurnWait;
    if (*turn->ends <= now) end(turn, queue);
  }
}

void KeyTurns::end_all(ProposalQueue& queue) {
  while (!turns_.empty())
    end(turns_.begin(), queue);
}

void KeyTurns::end(const std::deque<Turn>::iterator& turn, ProposalQueue& queue) {
  for (Pending& pending : turn->delayed)
    queue.push(std::move(pending));
  turns_.erase(turn);
}

}  // namespace coracle::store
