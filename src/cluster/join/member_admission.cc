// SPDX-License-Identifier: GPL-2.0-or-later
#include "cluster/join/member_admission.h"

#include <algorithm>

#include "base/bytes.h"
#include "base/log.h"
#include "cluster/agent_identity.h"
#include "cluster/join/server_join.h"

namespace coracle::cluster {

namespace {

constexpr Duration kPatience = seconds(20);
constexpr Duration kRetryAfter = milliseconds(200);
constexpr size_t kQueueMax = 8;

Result<store::Member> read_member(json::Node request, std::string_view family) {
  const bool uses_second = family == "IPv6" && request["peerAddress6"];
  store::Member member;
  member.name = std::string(request["nodeName"].string());
  member.addresses = {std::string(request[uses_second ? "peerAddress6" : "peerAddress"].string())};
  member.api_address = std::string(request[uses_second ? "apiAddress6" : "apiAddress"].string());
  member.wants_vote = true;
  const auto peer = parse_server(member.addresses[0]);
  if (!peer || is_loopback_host(peer->host))
    return fail(Code::kBadRequest,
                "this server has no address that other servers can reach; set --node-ip, and do "
                "not use a loopback address for --bind-address");
  if (ip_family(peer->host) != family)
    return fail(Code::kBadRequest,
                join({"the cluster's servers use ", family, ", but this server's address is ",
                      peer->host, "; give it an ", family, " address, and check --node-ip"}));
  return member;
}

std::string_view family_of_members(const std::vector<store::Member>& members) {
  for (const store::Member& member : members) {
    if (!member.addresses.empty()) return ip_family(host_of(member.addresses.front()));
  }
  return "IPv4";
}

}  // namespace

MemberAdmission::MemberAdmission(store::Membership& membership,
                                 port::Clock& clock,
                                 const Identity& identity,
                                 const store::Vault& vault)
    : membership_(membership),
      clock_(clock),
      identity_(identity),
      vault_(vault),
      retry_(clock.timer(*this)) {}

Result<Handle> MemberAdmission::admit(json::Node request, Callback<Result<std::string>> done) {
  store::Member member = TRY(read_member(request, family_of_members(membership_.members())));
  if (queue_.size() >= kQueueMax)
    return fail(Code::kUnavailable, "too many servers are joining at once; try again later");
  queue_.push_back({std::move(member), std::move(done), clock_.now() + kPatience});
  if (queue_.size() == 1) retry_->arm(clock_.now());
  return queue_.back().done.handle();
}

Result<std::string> MemberAdmission::welcome_of(uint64_t cluster, uint64_t member) const {
  const auto& members = membership_.members();
  const auto found = std::ranges::find(members, member, &store::Member::id);
  if (cluster == membership_.cluster() && found != members.end()) return welcome(*found);
  return fail(Code::kForbidden, "the asking server is not a member of this cluster");
}

void MemberAdmission::next() {
  if (queue_.empty() || asked_) return;
  const store::Member& wanted = queue_.front().member;
  const auto& members = membership_.members();
  const auto old = std::ranges::find_if(
      members, [&](const store::Member& each) { return each.name == wanted.name; });
  asked_ = true;
  if (old == members.end())
    return member_change_ +=
           membership_.put_member(wanted, {this, &MemberAdmission::on_membership});
  if (old->id == membership_.standing().self) {
    asked_ = false;
    return answer(fail(
        Code::kConflict,
        join({"\"", wanted.name,
              "\" is the name of the server given in --join; choose another with --node-name"})));
  }
  LOG(kInfo, "daemon: a server is rejoining with an empty store", kv("name", wanted.name),
      kv("member", old->id));
  member_change_ += membership_.remove(old->id, {this, &MemberAdmission::on_membership});
}

void MemberAdmission::on_membership(Result<> outcome) {
  asked_ = false;
  if (queue_.empty()) return;
  const Application& first = queue_.front();
  if (!outcome) {
    const Code code = outcome.error().code;
    const bool passes = code == Code::kUnavailable || code == Code::kTimeout ||
                        code == Code::kConflict || code == Code::kNotFound;
    if (!passes || clock_.now() >= first.until) return answer(outcome.error());
    retry_->arm(clock_.now() + kRetryAfter);
    return;
  }
  for (const store::Member& each : membership_.members()) {
    if (each.name == first.member.name && each.addresses == first.member.addresses &&
        each.wants_vote)
      return answer(welcome(each));
  }
  retry_->arm(clock_.now());  // the old one is gone, or the new one not seen here yet
}

void MemberAdmission::answer(Result<std::string> text) {
  Callback<Result<std::string>> done = std::move(queue_.front().done);
  queue_.pop_front();
  if (!queue_.empty()) retry_->arm(clock_.now());
  done.complete(std::move(text));
}

std::string MemberAdmission::welcome(const store::Member& member) const {
  Welcome welcome;
  welcome.keys = identity_.shared();
  welcome.joining = {membership_.cluster(), member.id, membership_.members()};
  welcome.secrets_keys = vault_.text();
  return welcome_text(welcome);
}

}  // namespace coracle::cluster
