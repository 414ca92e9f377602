// SPDX-License-Identifier: GPL-2.0-or-later
#include "store/replication/read_gate.h"

#include <algorithm>
#include <utility>

#include "store/unavailable.h"

namespace coracle::store {
namespace {

constexpr Duration kQuorumWait = seconds(4);
constexpr Duration kApplyWait = seconds(15);  // for this member's own disk, after the answer
constexpr Duration kAskAgain = milliseconds(1000);

}  // namespace

void ReadGate::add(ReadWaiter& waiter, Mono now, std::optional<Mono> deadline) {
  fresh_.push_back({&waiter, now, deadline});
  readers_++;
}

void ReadGate::add_at(raft::Index index,
                      ReadWaiter& waiter,
                      Mono now,
                      std::optional<Mono> deadline) {
  const bool shared = !rounds_.empty() && rounds_.back().answered && rounds_.back().index == index;
  if (!shared) rounds_.push_back({0, index, true, now, {}});
  rounds_.back().readers.push_back({&waiter, now, deadline});
  readers_++;
}

void ReadGate::forget(ReadWaiter& waiter) {
  const auto drop = [&waiter](std::vector<Waiting>& readers) {
    for (Waiting& reader : readers) {
      if (reader.waiter == &waiter) reader.waiter = nullptr;
    }
  };
  drop(fresh_);
  drop(delivering_);
  for (Round& round : rounds_)
    drop(round.readers);
}

std::optional<uint64_t> ReadGate::ask(Mono now) {
  if (fresh_.empty()) return std::nullopt;
  rounds_.push_back({next_, 0, false, now, std::exchange(fresh_, {})});
  return next_++;
}

void ReadGate::ask_again() {
  for (Round& round : rounds_) {
    if (round.answered) continue;
    fresh_.insert(fresh_.end(), round.readers.begin(), round.readers.end());
    round.readers.clear();
  }
  std::erase_if(rounds_, [](const Round& round) { return round.readers.empty(); });
}

void ReadGate::answered(const raft::ReadState& state) {
  if (state.request < first_ || state.request >= next_) return;
  for (Round& round : rounds_) {
    if (round.answered || round.request > state.request) continue;
    round.answered = true;
    round.index = state.index;
  }
}

void ReadGate::finish(Round round, const std::optional<Error>& error) {
  readers_ -= round.readers.size();
  delivering_ = std::move(round.readers);
  for (size_t i = 0; i < delivering_.size(); ++i) {
    ReadWaiter* waiter = std::exchange(delivering_[i].waiter, nullptr);
    if (waiter == nullptr) continue;
    waiter->on_confirmed(error ? Result<>(Error(*error)) : Result<>());
  }
  delivering_.clear();
}

void ReadGate::applied(raft::Index index) {
  for (;;) {
    const auto ready = std::ranges::find_if(
        rounds_, [index](const Round& round) { return round.answered && round.index <= index; });
    if (ready == rounds_.end()) return;
    Round round = std::move(*ready);
    rounds_.erase(ready);
    finish(std::move(round), std::nullopt);
  }
}

void ReadGate::expire(Mono now) {
  if (idle()) return;
  const bool slow = std::ranges::any_of(rounds_, [now](const Round& round) {
    return !round.answered && round.asked + kAskAgain <= now;
  });
  if (slow) ask_again();
  fail_overdue(now, false,
               unavailable("there is no leader: no quorum of the servers is reachable"));
  fail_overdue(now, true, unavailable("this server has not caught up with the leader"));
}

void ReadGate::fail_overdue(Mono now, bool answered, const Error& error) {
  const auto overdue = [&](const Waiting& reader) {
    return reader.since + (answered ? kApplyWait : kQuorumWait) <= now ||
           (reader.deadline && *reader.deadline <= now);
  };
  Round late;
  const auto split = [&](std::vector<Waiting>& readers) {
    std::ranges::copy_if(readers, std::back_inserter(late.readers), overdue);
    std::erase_if(readers, overdue);
  };
  if (!answered) split(fresh_);
  for (Round& round : rounds_) {
    if (round.answered == answered) split(round.readers);
  }
  if (!late.readers.empty()) finish(std::move(late), error);
}

void ReadGate::end(const Error& error) {
  ask_again();
  Round all;
  all.readers = std::exchange(fresh_, {});
  for (Round& round : std::exchange(rounds_, {}))
    all.readers.insert(all.readers.end(), round.readers.begin(), round.readers.end());
  if (!all.readers.empty()) finish(std::move(all), error);
}

}  // namespace coracle::store
