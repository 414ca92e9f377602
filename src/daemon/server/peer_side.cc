// SPDX-License-Identifier: GPL-2.0-or-later
#include "daemon/server/peer_side.h"

#include <algorithm>

#include "api/ports.h"
#include "base/log.h"
#include "config/release.h"
#include "pki/bundle.h"
#include "pki/member_name.h"

namespace coracle::daemon {

namespace {

constexpr Duration kTellAgain = seconds(2);
constexpr Duration kSearchFirst = seconds(1);

}  // namespace

PeerSide::PeerSide(Platform& machine, const Layout& layout, cluster::ClusterTime& time)
    : machine_(machine),
      layout_(layout),
      time_(time),
      reachable_(!is_loopback(layout.bind_address) && !is_loopback(layout.node_ip)),
      timer_(machine.clock().timer(*this)),
      search_(machine.clock().timer(*this)) {}

PeerSide::~PeerSide() = default;

bool PeerSide::is_probing() const {
  return peers_ != nullptr && std::ranges::any_of(peers_->contacts(), &peer::Contact::is_probed);
}

bool PeerSide::is_connected(raft::NodeId member) const {
  return peers_ != nullptr && std::ranges::any_of(peers_->contacts(), [&](const auto& contact) {
           return contact.member == member && contact.connected;
         });
}

void PeerSide::close() {
  former_cluster_ = nullptr;
  is_closed_ = true;
  guard_.reset();
  if (membership_ == nullptr) return;
  subscription_.cancel();
  member_change_.cancel();
  membership_ = nullptr;
}

store::Member PeerSide::self() const {
  store::Member self;
  self.name = layout_.node_name;
  if (reachable_) {
    self.addresses = {host_and_port(layout_.node_ip.text(), api::kMemberPort)};
    self.api_address = layout_.advertised;
  }
  return self;
}

std::string PeerSide::member_name() const {
  if (membership_ == nullptr) return {};
  return pki::member_common_name(membership_->cluster(), membership_->standing().self);
}

Result<> PeerSide::open(store::Membership& membership,
                        const cluster::Identity& identity,
                        const cluster::IdentityOptions& options) {
  if (!reachable_) return {};
  membership_ = &membership;
  peer::PeersOptions peers;
  peers.cluster = membership.cluster();
  peers.self = membership.standing().self;
  peers.listen = {{layout_.bind_address.text(), api::kMemberPort}};
  peers.build = kRelease.version;
  peers.newest = kRelease.protocol_version;
  peers.clocks = this;
  peers.callers = this;
  peers.memory = &machine_.budget().memory;
  const pki::KeyAndCertificate member = TRY(
      cluster::member_certificate(options, identity.peer_authority, member_name(), machine_.disk(),
                                  machine_.random(), machine_.clock().trusted()));
  const peer::Credentials own{identity.peer_bundle, member.certificate_pem, member.key_pem};
  peers_ = TRY(peer::Peers::open(std::move(peers), own, machine_.clock(), machine_.network(),
                                 machine_.random())
                   .with("cannot start the peer transport"));
  cluster::BeaconOptions beacon;
  beacon.authority_pem = identity.ca_bundle;
  beacon.member = membership.standing().self;
  beacon.peer_port = api::kMemberPort;
  beacon.api_port = layout_.port;
  beacon.is_ip6 = layout_.node_ip.is_ip6();
  if (auto made = cluster::Beacon::open(beacon, machine_.datagrams(), machine_.links(),
                                        {this, &PeerSide::on_found}))
    beacon_ = std::move(*made);
  else
    LOG(kWarn, "daemon: cannot start server discovery", kv("error", made.error().message));
  authorities_ = pki::split_bundle(identity.peer_bundle).size();
  line_.connect(*peers_);
  subscription_ += membership.subscribe_to_standing({this, &PeerSide::on_standing});
  timer_->arm(machine_.clock().now());
  return {};
}

Result<> PeerSide::renew(const cluster::Identity& identity, const pki::KeyAndCertificate& member) {
  if (peers_ == nullptr) return {};
  if (beacon_ != nullptr) beacon_->use_authorities(identity.ca_bundle);
  TRY(peers_->use_credentials({identity.peer_bundle, member.certificate_pem, member.key_pem}));
  // Links that were made under a retired CA must end.
  const size_t trusted = pki::split_bundle(identity.peer_bundle).size();
  if (std::exchange(authorities_, trusted) > trusted) peers_->reconnect();
  return {};
}

void PeerSide::on_refused_caller(const std::string& host) {
  if (former_cluster_ != nullptr) former_cluster_->on_refused_caller(host);
}

void PeerSide::on_unknown_member(const std::string& host) {
  if (former_cluster_ != nullptr) former_cluster_->on_unknown_member(host);
}

void PeerSide::on_standing() {
  if (!telling_) timer_->arm(machine_.clock().now());
}

void PeerSide::on_alarm(port::Timer& timer) {
  if (&timer == search_.get()) return search();
  const bool lonely = membership_ != nullptr && membership_->members().size() > 1 &&
                      membership_->standing().leader == raft::kNobody;
  if (lonely && !search_->armed()) search_->arm(machine_.clock().now() + kSearchFirst);
  tell_addresses();
}

// All addresses may have changed at once: whoever is near is asked, now and then, until somebody
// leads.
void PeerSide::search() {
  const bool lonely = membership_ != nullptr && beacon_ != nullptr &&
                      membership_->standing().leader == raft::kNobody &&
                      !membership_->standing().removed;
  if (!lonely) {
    search_backoff_.reset();
    return;
  }
  beacon_->call();
  search_->arm(machine_.clock().now() + search_backoff_.next());
}

void PeerSide::on_found(uint64_t member, const port::Endpoint& server) {
  if (peers_ != nullptr) peers_->hint(member, server);
}

void PeerSide::tell_addresses() {
  if (membership_ == nullptr || telling_) return;
  const store::Standing standing = membership_->standing();
  if (standing.leader == raft::kNobody) return;
  for (const store::Member& member : membership_->members()) {
    if (member.id != standing.self) continue;
    store::Member now = self();
    if (member.addresses == now.addresses && member.api_address == now.api_address) return;
    now.id = member.id;
    now.role = member.role;
    now.wants_vote = member.wants_vote;
    now.name = member.name;
    telling_ = true;
    LOG(kInfo, "daemon: the address of this server changed",
        kv("from", member.addresses.empty() ? std::string("none") : member.addresses.front()),
        kv("to", now.addresses.front()));
    return member_change_ +=
           membership_->put_member(std::move(now), {this, &PeerSide::on_membership});
  }
}

void PeerSide::on_membership(const Result<>& outcome) {
  telling_ = false;
  if (!outcome) timer_->arm(machine_.clock().now() + kTellAgain);
}

}  // namespace coracle::daemon
