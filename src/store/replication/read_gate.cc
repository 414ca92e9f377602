// SPDX-License-Identifier: GPL-2.0-or-later
#include "store/replication/read_gate.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "store/unavailable.h"

namespace coracle::store {
namespace {

constexpr Duration kQuorumWait = seconds(4);
constexpr Duration kApplyWait = seconds(15);  // for this member's own disk, after the answer
constexpr Duration kAskAgain = milliseconds(1000);

}  // namespace

void ReadGate::add(Callback<Result<>> done, Mono now, std::optional<Mono> deadline) {
  fresh_.push_back({std::move(done), now, deadline});
  readers_++;
}

void ReadGate::add_at(raft::Index index,
                      Callback<Result<>> done,
                      Mono now,
                      std::optional<Mono> deadline) {
  const bool shared = !rounds_.empty() && rounds_.back().answered && rounds_.back().index == index;
  if (!shared) rounds_.push_back({0, index, true, now, {}});
  rounds_.back().readers.push_back({std::move(done), now, deadline});
  readers_++;
}

std::optional<uint64_t> ReadGate::ask(Mono now) {
  if (fresh_.empty()) return std::nullopt;
  rounds_.push_back({next_, 0, false, now, std::exchange(fresh_, {})});
  return next_++;
}

void ReadGate::ask_again() {
  for (Round& round : rounds_) {
    if (round.answered) continue;
    std::ranges::move(round.readers, std::back_inserter(fresh_));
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
  for (Waiting& reader : round.readers)
    reader.done.complete(error ? Result<>(Error(*error)) : Result<>());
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
    for (Waiting& reader : readers) {
      if (overdue(reader)) late.readers.push_back(std::move(reader));
    }
    std::erase_if(readers, overdue);
  };
  if (!answered) split(fresh_);
  for (Round& round : rounds_) {
    if (round.answered == answered) split(round.readers);
  }
  finish(std::move(late), error);
}

void ReadGate::end(const Error& error) {
  Round all;
  all.readers = std::exchange(fresh_, {});
  for (Round& round : std::exchange(rounds_, {}))
    std::ranges::move(round.readers, std::back_inserter(all.readers));
  finish(std::move(all), error);
}

}  // namespace coracle::store
