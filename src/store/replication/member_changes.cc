// SPDX-License-Identifier: GPL-2.0-or-later
#include "store/replication/member_changes.h"

#include <algorithm>
#include <utility>

#include "base/bytes.h"
#include "base/log.h"
#include "store/backup/fence.h"
#include "store/unavailable.h"

namespace coracle::store {

namespace {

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

MemberChanges::MemberChanges(const Replica& replica,
                             FollowerTracker& followers,
                             StandingReport& report)
    : parts_(replica.parts),
      status_(replica.status),
      raft_(replica.raft),
      proposer_(replica.proposer),
      desk_(replica.desk),
      followers_(followers),
      report_(report) {}

Handle MemberChanges::put_member(Member member, Callback<Result<>> done) {
  if (member.id == raft::kNobody) member.id = raft_.roster().fresh_id();
  return ask_for_change({parts_.identity.member, 0, MemberVerb::kPut, std::move(member)},
                        std::move(done));
}

Handle MemberChanges::promote(raft::NodeId id, Callback<Result<>> done) {
  MemberRequest request{parts_.identity.member, 0, MemberVerb::kPromote, {}};
  request.member.id = id;
  return ask_for_change(std::move(request), std::move(done));
}

Handle MemberChanges::remove(raft::NodeId id, Callback<Result<>> done) {
  MemberRequest request{parts_.identity.member, 0, MemberVerb::kRemove, {}};
  request.member.id = id;
  return ask_for_change(std::move(request), std::move(done));
}

Handle MemberChanges::transfer(raft::NodeId to, Callback<Result<>> done) {
  status_.schedule_turn();
  const Member* member = raft_.roster().find(to);
  const raft::NodeId leader = status_.stopped() ? raft::kNobody : raft_.machine().leader();
  if (member == nullptr)
    return desk_.refuse(std::move(done), fail(Code::kNotFound, "no such member"));
  if (member->role != MemberRole::kVoter)
    return desk_.refuse(std::move(done),
                        fail(Code::kConflict, "only a voter can become the leader"));
  if (leader == raft::kNobody)
    return desk_.refuse(std::move(done), unavailable("there is no leader"));
  // Writes would wait in vain for it.
  if (raft_.leads() && followers_.knows_who_is_there() && !followers_.hears(to))
    return desk_.refuse(std::move(done),
                        fail(Code::kConflict, join({member->name, " is unreachable"})));
  Handle handle = desk_.wait_for_leader(to, std::move(done), parts_.clock.now());
  if (leader == to)
    desk_.leader_is(to);
  else
    raft_.give({.kind = raft::Input::Kind::kTransfer, .node = to});
  return handle;
}

Handle MemberChanges::ask_for_change(MemberRequest request, Callback<Result<>> done) {
  status_.schedule_turn();
  request.sequence = proposer_.fresh_origin().sequence;
  const Stance now = status_.is_closing() ? Stance::kWaiting : raft_.stance();
  Result<> asked =
      now == Stance::kWaiting ? Result<>(unavailable("there is no leader")) : Result<>();
  if (asked && now == Stance::kFollowing) {
    raft::ConfChange change;
    asked = raft_.roster().judge(request, change);
    if (asked) asked = raft_.core().give({.kind = raft::Input::Kind::kChange, .change = change});
  }
  if (!asked) return desk_.refuse(std::move(done), std::move(asked).error());
  Handle handle = desk_.wait(request.sequence, std::move(done), parts_.clock.now());
  if (now == Stance::kLeading) take_change(std::move(request));
  return handle;
}

// On the leader, of any member. A new leader waits until it knows who is there.
void MemberChanges::take_change(MemberRequest request) {
  if (request.verb != MemberVerb::kPut && !followers_.knows_who_is_there() &&
      undecided_.size() < kMembersMax)
    return undecided_.push_back(std::move(request));
  const Result<> proposed = propose_change(request);
  if (proposed) return;
  if (request.asker == parts_.identity.member)
    return desk_.answer(request.sequence, Error(proposed.error()));
  const Refusal refusal{{request.asker, request.sequence}, Error(proposed.error())};
  raft::Input input{.kind = raft::Input::Kind::kPropose};
  input.data = raft::Payload(refusal.encode());
  raft_.give(std::move(input));
}

void MemberChanges::decide_waiting() {
  for (MemberRequest& request : std::exchange(undecided_, {}))
    take_change(std::move(request));
  promote_who_caught_up();
}

// Without a quorum nobody could undo the change.
Result<> MemberChanges::check_quorum_stays(const MemberRequest& request, bool has_heir) const {
  const Member* member = raft_.roster().find(request.member.id);
  if (member == nullptr) return {};  // a server that is being added has no vote yet
  const Member& changed = *member;
  if (request.verb == MemberVerb::kPromote && !followers_.keeps_up(changed))
    return fail(Code::kConflict, join({changed.name,
                                       " is unreachable or behind (`coracle member list`): it can "
                                       "be promoted when it has caught up"}));
  const bool voter_goes = request.verb == MemberVerb::kRemove && changed.role == MemberRole::kVoter;
  if (!voter_goes || !followers_.hears(changed.id)) return {};
  size_t voters = has_heir ? 1 : 0;
  size_t here = voters;
  std::string_view silent;
  for (const Member& each : raft_.roster().members()) {
    if (each.role != MemberRole::kVoter || each.id == changed.id) continue;
    voters++;
    if (followers_.hears(each.id))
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
Result<> MemberChanges::propose_change(const MemberRequest& request) {
  const raft::ConfState& now = raft_.roster().configuration();
  if (last_change_ > raft_.applied().index || !now.voters_outgoing.empty())
    return unavailable("another membership change is in progress");
  raft::ConfChange change;
  TRY(raft_.roster().judge(request, change));
  const bool voter_goes = request.verb == MemberVerb::kRemove &&
                          raft_.roster().find(request.member.id)->role == MemberRole::kVoter;
  const Member* heir = voter_goes ? followers_.caught_up() : nullptr;
  TRY(check_quorum_stays(request, heir != nullptr));
  if (heir != nullptr) change.changes.push_back({raft::Change::Type::kAddVoter, heir->id});
  if (!raft_.core().give({.kind = raft::Input::Kind::kChange, .change = std::move(change)}))
    return unavailable("the leader cannot accept a membership change now");
  last_change_ = raft_.machine().log().last_index();
  return {};
}

void MemberChanges::apply_change(const raft::Entry& entry) {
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
Result<> MemberChanges::apply_request(const raft::ConfChange& change,
                                      const MemberRequest& request) {
  const bool leaves_joint = change.changes.empty();
  raft::ConfChange same;
  if (!leaves_joint) TRY(raft_.roster().judge(request, same));
  raft::ConfState configuration = TRY(raft_.core().apply(change));
  if (!leaves_joint) raft_.roster().granted(request);
  raft_.roster().configured(std::move(configuration));
  roster_changed();
  return {};
}

void MemberChanges::read_former_addresses() {
  former_addresses_ = former_addresses(parts_.options.directory, parts_.disk);
}

void MemberChanges::roster_changed() {
  raft_.log().configured(raft_.roster());
  report_.on_members_changed();
  followers_.forget_removed();
  if (raft_.roster().find(parts_.identity.member) == nullptr) status_.on_removed();
  status_.schedule_turn();
  if (parts_.options.transport == nullptr) return;
  std::vector<PeerAddress> peers;
  for (const Member& member : raft_.roster().members()) {
    if (member.id == parts_.identity.member) continue;
    PeerAddress& peer = peers.emplace_back();
    peer.id = member.id;
    for (const std::string& address : member.addresses) {
      if (auto endpoint = endpoint_of(address)) peer.endpoints.push_back(std::move(*endpoint));
    }
  }
  raft::NodeId former = kFirstFormerMember;
  for (const std::string& address : former_addresses_) {
    const bool in_use = std::ranges::any_of(raft_.roster().members(), [&](const Member& member) {
      return std::ranges::find(member.addresses, address) != member.addresses.end();
    });
    const std::optional<port::Endpoint> endpoint = endpoint_of(address);
    if (endpoint && !in_use) peers.push_back({former, {*endpoint}});
    former++;
  }
  parts_.options.transport->set_members(peers);
}

void MemberChanges::promote_who_caught_up() {
  if (last_change_ > raft_.applied().index || !followers_.can_bear_another_voter()) return;
  const Member* member = followers_.caught_up();
  if (member == nullptr) return;
  MemberRequest request{
      parts_.identity.member, proposer_.fresh_origin().sequence, MemberVerb::kPromote, {}};
  request.member.id = member->id;
  const Result<> proposed = propose_change(request);
  LOG(kInfo, "store: learner caught up", kv("id", member->id),
      kv("promoted", proposed ? "asked" : proposed.error().message));
}

// A member that is not connected counts too, because it reads the log when it returns.
bool MemberChanges::all_members_support(uint8_t protocol_version) const {
  return std::ranges::all_of(members(), [&](const Member& member) {
    return member.id == parts_.identity.member ||
           (parts_.options.transport != nullptr &&
            parts_.options.transport->protocol_version(member.id) >= protocol_version);
  });
}

}  // namespace coracle::store
