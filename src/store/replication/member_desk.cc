// SPDX-License-Identifier: GPL-2.0-or-later
#include "store/replication/member_desk.h"

#include <utility>

namespace coracle::store {
namespace {

constexpr Duration kWait = seconds(10);
constexpr Duration kTransferWait = seconds(4);  // raft gives up after one election timeout

Error too_late(bool transfer) {
  if (!transfer)
    return fail(Code::kTimeout, "no quorum: it is unknown whether the change will be made");
  return fail(Code::kTimeout,
              "leadership transfer timed out; see `coracle member list` for members that are "
              "unreachable or behind");
}

}  // namespace

Handle MemberDesk::wait(uint64_t sequence, Callback<Result<>> done, Mono now) {
  return (waiting_[sequence] = {std::move(done), raft::kNobody, now}).done.handle();
}

Handle MemberDesk::wait_for_leader(raft::NodeId leader, Callback<Result<>> done, Mono now) {
  return (waiting_[next_transfer_--] = {std::move(done), leader, now}).done.handle();
}

void MemberDesk::answer(uint64_t sequence, Result<> outcome) {
  const auto found = waiting_.find(sequence);
  if (found == waiting_.end()) return;
  answers_.push_back({std::move(found->second.done), std::move(outcome)});
  waiting_.erase(found);
}

Handle MemberDesk::refuse(Callback<Result<>> done, Error error) {
  answers_.push_back({std::move(done), std::move(error)});
  return answers_.back().done.handle();
}

void MemberDesk::leader_is(raft::NodeId leader) {
  for (auto one = waiting_.begin(); one != waiting_.end();) {
    const auto next = std::next(one);
    if (leader != raft::kNobody && one->second.leader == leader) answer(one->first, {});
    one = next;
  }
}

void MemberDesk::expire(Mono now) {
  for (auto one = waiting_.begin(); one != waiting_.end();) {
    const auto next = std::next(one);
    const bool transfer = one->second.leader != raft::kNobody;
    if (one->second.since + (transfer ? kTransferWait : kWait) <= now)
      answer(one->first, too_late(transfer));
    one = next;
  }
}

void MemberDesk::end(const Error& error) {
  while (!waiting_.empty())
    answer(waiting_.begin()->first, Error(error));
}

void MemberDesk::deliver() {
  for (size_t i = 0; i < answers_.size(); ++i)
    answers_[i].done.complete(std::move(answers_[i].outcome));
  answers_.clear();
}

}  // namespace coracle::store
