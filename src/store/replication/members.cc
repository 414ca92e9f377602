// SPDX-License-Identifier: GPL-2.0-or-later
// Who keeps the store, and how that changes.
#include <algorithm>
#include <utility>

#include "base/bytes.h"
#include "base/log.h"
#include "store/backup/fence.h"
#include "store/replicated_store.h"
#include "store/unavailable.h"

namespace coracle::store {
namespace {

constexpr Duration kHandOverNext = seconds(1);    // to another one, if it came back
constexpr Duration kHandOverAgain = seconds(20);  // once each was tried
constexpr raft::Index kCaughtUp = 128;  // entries that a learner may lack and still be promoted

// "192.0.2.7:6444", "[2001:db8::7]:6444"
std::optional<port::Endpoint> endpoint_of(std::string_view address) {
  const size_t colon = address.rfind(':');
  if (colon == std::string_view::npos) return std::nullopt;
  const auto number = parse_unsigned(address.substr(colon + 1));
  if (!number || *number > UINT16_MAX) return std::nullopt;
  std::string_view host = address.substr(0, colon);
  if (host.size() > 2 && host.front() == '[' && host.back() == ']')
    host = host.substr(1, host.size() - 2);
  return port::Endpoint{std::string(host), static_cast<uint16_t>(*number)};
}

}  // namespace

Standing ReplicatedStore::standing() const {
  const raft::Machine& machine = core_->machine();
  Standing standing;
  standing.self = parts_.identity.member;
  standing.leader = stopped() || removed_ ? raft::kNobody : machine.leader();
  standing.term = machine.term();
  standing.leading = stance() == Stance::kLeading;
  standing.damaged = !damage_.empty();
  standing.commit = machine.log().committed();
  standing.applied = last_applied_.index;
  standing.removed = removed_;
  standing.failed = failed_;
  standing.stalled = !failed_ && stalled();
  if (!leads()) return standing;
  for (const auto& [id, progress] : machine.tracker().progress)
    standing.members.push_back({id, progress.match(), hears(id)});
  return standing;
}

Duration ReplicatedStore::patience() const {
  const Timing& timing = parts_.options.timing;
  return timing.tick * timing.election_ticks * 2;
}

bool ReplicatedStore::hears(raft::NodeId member) const {
  if (member == parts_.identity.member) return true;
  const auto heard = heard_.find(member);
  return heard != heard_.end() && parts_.clock.now() - heard->second < patience();
}

Error ReplicatedStore::removal() const {
  return fail(Code::kUnavailable,
              join({"this server (member ", std::to_string(parts_.identity.member),
                    ") was removed from the cluster; to rejoin, empty its data directory and start "
                    "it with --join and --token"}));
}

void ReplicatedStore::tell_standing() {
  const Standing now = standing();
  const bool same = now.leader == told_.leader && now.term == told_.term &&
                    now.leading == told_.leading && now.removed == told_.removed &&
                    now.damaged == told_.damaged && now.failed == told_.failed &&
                    now.stalled == told_.stalled && !members_changed_;
  if (same) return;
  if (now.stalled && !told_.stalled)
    LOG(kError, "store: the disk does not complete writes; this server is not ready");
  if (!now.stalled && told_.stalled && !now.failed) LOG(kInfo, "store: the disk responds again");
  if (now.leader != told_.leader || now.leading != told_.leading) {
    LOG(kInfo, "store: leader changed", kv("id", now.leader), kv("term", now.term),
        kv("here", now.leading ? "yes" : "no"));
  }
  if (now.leading) desk_.leader_is(now.self);  // not before it takes changes
  told_ = now;
  members_changed_ = false;
  desk_.tell_listeners();
}

void ReplicatedStore::put_member(Member member, MembershipWaiter& waiter) {
  if (member.id == raft::kNobody) member.id = roster_.fresh_id();
  ask_for_change({parts_.identity.member, 0, MemberVerb::kPut, std::move(member)}, waiter);
}

void ReplicatedStore::promote(raft::NodeId id, MembershipWaiter& waiter) {
  MemberRequest request{parts_.identity.member, 0, MemberVerb::kPromote, {}};
  request.member.id = id;
  ask_for_change(std::move(request), waiter);
}

void ReplicatedStore::remove(raft::NodeId id, MembershipWaiter& waiter) {
  MemberRequest request{parts_.identity.member, 0, MemberVerb::kRemove, {}};
  request.member.id = id;
  ask_for_change(std::move(request), waiter);
}

void ReplicatedStore::transfer(raft::NodeId to, MembershipWaiter& waiter) {
  parts_.clock.at_turn_end(*this);
  const Member* member = roster_.find(to);
  const raft::NodeId leader = stopped() ? raft::kNobody : core_->machine().leader();
  if (member == nullptr) return desk_.refuse(waiter, fail(Code::kNotFound, "no such member"));
  if (member->role != MemberRole::kVoter)
    return desk_.refuse(waiter, fail(Code::kConflict, "only a voter can become the leader"));
  if (leader == raft::kNobody) return desk_.refuse(waiter, unavailable("there is no leader"));
  // Writes would wait in vain for it.
  if (leads() && knows_who_is_there() && !hears(to))
    return desk_.refuse(waiter, fail(Code::kConflict, join({member->name, " is unreachable"})));
  desk_.wait_for_leader(to, waiter, parts_.clock.now());
  if (leader == to) return desk_.leader_is(to);
  give({.kind = raft::Input::Kind::kTransfer, .node = to});
}

void ReplicatedStore::ask_for_change(MemberRequest request, MembershipWaiter& waiter) {
  parts_.clock.at_turn_end(*this);
  request.sequence = proposer_.fresh_origin().sequence;
  const Stance now = closing_ ? Stance::kWaiting : stance();
  Result<> asked =
      now == Stance::kWaiting ? Result<>(unavailable("there is no leader")) : Result<>();
  if (asked && now == Stance::kFollowing) {
    raft::ConfChange change;
    asked = roster_.judge(request, change);
    if (asked) asked = core_->give({.kind = raft::Input::Kind::kChange, .change = change});
  }
  if (!asked) return desk_.refuse(waiter, std::move(asked).error());
  desk_.wait(request.sequence, waiter, parts_.clock.now());
  if (now == Stance::kLeading) take_change(std::move(request));
}

// On the leader, of any member. A new leader waits until it knows who is there.
void ReplicatedStore::take_change(MemberRequest request) {
  if (request.verb != MemberVerb::kPut && !knows_who_is_there() && undecided_.size() < kMembersMax)
    return undecided_.push_back(std::move(request));
  const Result<> proposed = propose_change(request);
  if (proposed) return;
  if (request.asker == parts_.identity.member)
    return desk_.answer(request.sequence, Error(proposed.error()));
  const Refusal refusal{{request.asker, request.sequence}, Error(proposed.error())};
  raft::Input input{.kind = raft::Input::Kind::kPropose};
  input.data = raft::Payload(refusal.encode());
  give(std::move(input));
}

bool ReplicatedStore::knows_who_is_there() const {
  const auto& all = roster_.members();
  return parts_.clock.now() - led_since_ >= patience() ||
         std::ranges::all_of(all, [&](const Member& each) { return hears(each.id); });
}

// Without a quorum nobody could undo the change.
Result<> ReplicatedStore::check_quorum_stays(const MemberRequest& request, bool has_heir) const {
  const Member* member = roster_.find(request.member.id);
  if (member == nullptr) return {};  // a server that is being added has no vote yet
  const Member& changed = *member;
  if (request.verb == MemberVerb::kPromote && !keeps_up(changed))
    return fail(Code::kConflict, join({changed.name,
                                       " is unreachable or behind (`coracle member list`): it can "
                                       "be promoted when it has caught up"}));
  const bool voter_goes = request.verb == MemberVerb::kRemove && changed.role == MemberRole::kVoter;
  if (!voter_goes || !hears(changed.id)) return {};
  size_t voters = has_heir ? 1 : 0;
  size_t here = voters;
  std::string_view silent;
  for (const Member& each : roster_.members()) {
    if (each.role != MemberRole::kVoter || each.id == changed.id) continue;
    voters++;
    if (hears(each.id))
      here++;
    else
      silent = each.name;
  }
  if (here > voters / 2) return {};
  return fail(Code::kConflict,
              join({"without ", changed.name, " there would be no quorum, because ", silent,
                    " is unreachable: start ", silent, " or remove it first"}));
}

// On the leader. Who waits for a vote gets that of the voter that goes, in one step: the cluster
// never has fewer voters than before.
Result<> ReplicatedStore::propose_change(const MemberRequest& request) {
  const raft::ConfState& now = roster_.configuration();
  if (last_change_ > last_applied_.index || !now.voters_outgoing.empty())
    return unavailable("another membership change is in progress");
  raft::ConfChange change;
  TRY(roster_.judge(request, change));
  const bool voter_goes = request.verb == MemberVerb::kRemove &&
                          roster_.find(request.member.id)->role == MemberRole::kVoter;
  const Member* heir = voter_goes ? caught_up() : nullptr;
  TRY(check_quorum_stays(request, heir != nullptr));
  if (heir != nullptr) change.changes.push_back({raft::Change::Type::kAddVoter, heir->id});
  if (!core_->give({.kind = raft::Input::Kind::kChange, .change = std::move(change)}))
    return unavailable("the leader cannot accept a membership change now");
  last_change_ = core_->machine().log().last_index();
  return {};
}

void ReplicatedStore::apply_change(const raft::Entry& entry) {
  const Result<raft::ConfChange> change = raft::decode_conf_change(entry.data.view());
  if (!change) {
    LOG(kError, "store: cannot decode a membership change", kv("index", entry.index));
    return;
  }
  const std::optional<MemberRequest> request = MemberRequest::decode(change->context);
  const Result<> applied = apply_request(*change, request.value_or(MemberRequest{}));
  if (request && request->asker == parts_.identity.member) {
    desk_.answer(
        request->sequence,
        applied ? Result<>() : Result<>(fail(applied.error().code, applied.error().message)));
  }
}

// Judged again: every member holds the same roster here, so all come to the same end.
Result<> ReplicatedStore::apply_request(const raft::ConfChange& change,
                                        const MemberRequest& request) {
  const bool leaves_joint = change.changes.empty();
  raft::ConfChange same;
  if (!leaves_joint) TRY(roster_.judge(request, same));
  raft::ConfState configuration = TRY(core_->apply(change));
  if (!leaves_joint) roster_.granted(request);
  roster_.configured(std::move(configuration));
  roster_changed();
  return {};
}

void ReplicatedStore::roster_changed() {
  raft_log_.configured(roster_);
  members_changed_ = true;
  std::erase_if(heard_, [&](const auto& each) { return roster_.find(each.first) == nullptr; });
  if (roster_.find(parts_.identity.member) == nullptr) on_removed();
  parts_.clock.at_turn_end(*this);
  if (parts_.options.transport == nullptr) return;
  std::vector<PeerAddress> peers;
  for (const Member& member : roster_.members()) {
    if (member.id == parts_.identity.member) continue;
    PeerAddress& peer = peers.emplace_back();
    peer.id = member.id;
    for (const std::string& address : member.addresses) {
      if (auto endpoint = endpoint_of(address)) peer.endpoints.push_back(std::move(*endpoint));
    }
  }
  raft::NodeId former = kFirstFormerMember;
  for (const std::string& address : former_addresses_) {
    const bool in_use = std::ranges::any_of(roster_.members(), [&](const Member& member) {
      return std::ranges::find(member.addresses, address) != member.addresses.end();
    });
    const std::optional<port::Endpoint> endpoint = endpoint_of(address);
    if (endpoint && !in_use) peers.push_back({former, {*endpoint}});
    former++;
  }
  parts_.options.transport->set_members(peers);
}

// A further voter beside a dead one may be what the quorum then hangs on: if the newcomer failed,
// those who were enough before could not even remove it. The dead one is to be removed first.
bool ReplicatedStore::can_bear_another_voter() const {
  const auto& voters = roster_.configuration().voters;
  const auto here = static_cast<size_t>(
      std::count_if(voters.begin(), voters.end(), [&](raft::NodeId id) { return hears(id); }));
  const size_t quorum = (voters.size() + 1) / 2 + 1;
  return here == voters.size() || here >= quorum;
}

bool ReplicatedStore::keeps_up(const Member& member) const {
  const raft::Machine& machine = core_->machine();
  const raft::Progress* progress = machine.tracker().find(member.id);
  return progress != nullptr && hears(member.id) && progress->match() != 0 &&
         progress->match() + kCaughtUp >= machine.log().committed();
}

// A learner that waits for its vote and has what it needs for it; null: none.
const Member* ReplicatedStore::caught_up() const {
  for (const Member& member : roster_.members()) {
    if (member.role == MemberRole::kLearner && member.wants_vote && keeps_up(member))
      return &member;
  }
  return nullptr;
}

void ReplicatedStore::promote_who_caught_up() {
  if (last_change_ > last_applied_.index || !can_bear_another_voter()) return;
  const Member* member = caught_up();
  if (member == nullptr) return;
  MemberRequest request{
      parts_.identity.member, proposer_.fresh_origin().sequence, MemberVerb::kPromote, {}};
  request.member.id = member->id;
  const Result<> proposed = propose_change(request);
  LOG(kInfo, "store: learner caught up", kv("id", member->id),
      kv("promoted", proposed ? "asked" : proposed.error().message));
}

// A leader without room must refuse what others could store, and one with damaged rows cannot judge
// writes to them. Whether the next one can is not known: each is tried in turn, then not too often.
void ReplicatedStore::hand_over_if_unfit() {
  const bool hangs = stalled();
  const bool unfit = hangs || flusher_.full() || state_.damaged_rows() > damage_known_;
  if (!unfit) handed_to_ = raft::kNobody;
  if (!unfit || sole_voter() || parts_.clock.now() < next_hand_over_) return;
  const raft::Machine& machine = core_->machine();
  const auto fit = [&](const Member& member) {
    const raft::Progress* progress = machine.tracker().find(member.id);
    return member.id != parts_.identity.member && member.role == MemberRole::kVoter &&
           progress != nullptr && progress->recently_active &&
           (!hangs || progress->match() > last_applied_.index) &&
           progress->match() + kCaughtUp >= machine.log().committed();
  };
  const Member* chosen = nullptr;
  for (const Member& member : roster_.members()) {
    if (!fit(member)) continue;
    const bool later = member.id > handed_to_;
    const bool chosen_later = chosen != nullptr && chosen->id > handed_to_;
    if (chosen == nullptr || (later && !chosen_later)) chosen = &member;
  }
  if (chosen == nullptr) return;
  const bool tried_all = chosen->id <= handed_to_;
  next_hand_over_ = parts_.clock.now() + (tried_all ? kHandOverAgain : kHandOverNext);
  handed_to_ = chosen->id;
  damage_known_ = state_.damaged_rows();
  LOG(kWarn, "store: this server is unhealthy; transferring leadership", kv("to", chosen->id),
      kv("error", hangs             ? "the disk does not respond"
                  : flusher_.full() ? "disk full"
                                    : "damaged rows"));
  give({.kind = raft::Input::Kind::kTransfer, .node = chosen->id});
}

}  // namespace coracle::store
