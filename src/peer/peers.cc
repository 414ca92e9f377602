// SPDX-License-Identifier: GPL-2.0-or-later
#include "peer/peers.h"

#include <algorithm>
#include <utility>

#include "base/bytes.h"
#include "base/log.h"
#include "base/log_problems.h"
#include "budget/busiest.h"
#include "budget/refusals.h"
#include "peer/bounds.h"
#include "peer/remedy.h"
#include "pki/certificate.h"
#include "pki/member_name.h"
#include "port/close_reasons.h"
#include "store/backup/fence.h"

namespace coracle::peer {
namespace {

constexpr std::string_view kCaChanged = "the peer CA changed";

}  // namespace

Peers::Peers(PeersOptions options, port::Clock& clock, port::Network& network, port::Random& random)
    : options_(std::move(options)),
      clock_(clock),
      network_(network),
      random_(random),
      around_{clock, delivery_, own_, *this, options_.memory},
      replace_timer_(clock.timer(*this)) {
  own_.cluster = options_.cluster;
  own_.from = options_.self;
  own_.instance = random.next();
  own_.build = options_.build;
  own_.newest = options_.newest;
}

Peers::~Peers() {
  delivery_.events = nullptr;
}

Result<std::unique_ptr<Peers>> Peers::open(PeersOptions options,
                                           const Credentials& credentials,
                                           port::Clock& clock,
                                           port::Network& network,
                                           port::Random& random) {
  std::unique_ptr<Peers> peers(new Peers(std::move(options), clock, network, random));
  TRY(peers->use_credentials(credentials));
  for (const port::Endpoint& at : peers->options_.listen) {
    peers->listeners_.push_back(TRY(network.listen(at, *peers).with("peers")));
  }
  if (!peers->listeners_.empty()) peers->own_.port = peers->local().port;
  return peers;
}

Result<> Peers::use_credentials(const Credentials& credentials) {
  const auto facts = TRY(pki::read_certificate(credentials.certificate_pem).with("peers"));
  const auto name = pki::parse_member_common_name(facts.common_name);
  if (name != pki::MemberName{options_.cluster, options_.self}) {
    return fail(Code::kInternal,
                join({"peers: the certificate is for \"", facts.common_name, "\", not for member ",
                      pki::member_common_name(options_.cluster, options_.self)}));
  }
  http::TlsServerOptions server;
  server.certificate_pem = credentials.certificate_pem;
  server.key_pem = credentials.key_pem;
  server.client_ca_pem = credentials.authority_pem;
  server.http2 = false;
  server.require_client = true;
  // Members learn the time from each other, and each of them can issue itself any dates.
  server.ignore_dates = true;
  http::TlsClientOptions client;
  client.ca_pem = credentials.authority_pem;
  client.certificate_pem = credentials.certificate_pem;
  client.key_pem = credentials.key_pem;
  client.any_server = true;  // it is judged by its certificate's name, wherever it lives
  client.ignore_dates = true;
  auto server_tls = TRY(http::make_tls_server(server, random_).with("peers"));
  client_tls_ = TRY(http::make_tls_client(client, random_).with("peers"));
  server_tls_ = std::move(server_tls);
  return {};
}

void Peers::hint(raft::NodeId member, const port::Endpoint& at) {
  Remote* const known = find(member);
  if (known == nullptr) return;
  known->learn(at);
  if (known->current != nullptr) {
    if (known->current->address().host != at.host) known->current->probe();
    return;
  }
  if (known->calling != nullptr) {
    if (clock_.now() - known->calling->began() < kHintPatience) return;
    const bool has_moved = known->calling->address().host != at.host;
    known->calling->cut(has_moved ? "the peer was discovered at another address"
                                  : "no answer yet; connecting again");
  }
  known->call_at(clock_.now());
}

port::Endpoint Peers::local() const {
  ASSERT(!listeners_.empty());
  return listeners_.front()->local();
}

void Peers::probe() {
  for (const auto& [id, each] : remotes_) {
    if (each->current != nullptr) each->current->probe();
  }
}

std::vector<Contact> Peers::contacts() const {
  std::vector<Contact> all;
  for (const auto& [id, each] : remotes_) {
    Contact contact;
    contact.member = id;
    contact.connected = each->current != nullptr;
    if (contact.connected) contact.address = each->current->address();
    if (contact.connected) contact.is_probed = each->current->is_probing();
    if (contact.connected) contact.build = each->current->hello().build;
    all.push_back(std::move(contact));
  }
  return all;
}

void Peers::start(store::TransportEvents& events) {
  delivery_.events = &events;
  for (const auto& [id, each] : remotes_)
    each->want_call();
}

void Peers::stop() {
  delivery_.events = nullptr;
  listeners_.clear();
  for (const auto& [id, each] : remotes_) {
    each->unlist();
    each->current = each->calling = each->contender = nullptr;
  }
  for (size_t i = 0; i < links_.size(); i++)
    links_[i]->cut("this member is stopping");
}

Remote* Peers::find(raft::NodeId id) {
  const auto found = remotes_.find(id);
  return found == remotes_.end() ? nullptr : found->second.get();
}

Remote& Peers::remote(raft::NodeId id) {
  std::unique_ptr<Remote>& found = remotes_[id];
  if (found != nullptr) return *found;
  RemoteOwner& owner = *this;
  const Duration patience = options_.self > id ? kPatience : Duration();
  found = std::make_unique<Remote>(id, patience, clock_, owner);
  return *found;
}

void Peers::set_members(std::span<const store::PeerAddress> members) {
  const auto is_member = [&](raft::NodeId id) {
    return std::ranges::any_of(members,
                               [&](const store::PeerAddress& each) { return each.id == id; });
  };
  for (const auto& [id, each] : remotes_) {
    if (each->listed() && !is_member(id)) remove(*each);
  }
  for (const store::PeerAddress& member : members) {
    if (member.id == options_.self) continue;
    remote(member.id).list(member.endpoints);
  }
}

void Peers::remove(Remote& gone) {
  gone.unlist();
  if (!store::is_former_member(gone.id()))
    LOG(kInfo, "peer: member removed", kv("member", gone.id()));
  if (gone.current != nullptr) gone.current->refuse(removal(gone.id()));
  if (gone.calling != nullptr) gone.calling->leave("removed");
  if (gone.contender != nullptr) gone.contender->refuse(removal(gone.id()));
  gone.current = gone.calling = gone.contender = nullptr;
  clock_.at_turn_end(*this);
}

void Peers::send(raft::Message message) {
  Remote* to = find(message.to);
  if (to == nullptr) return;  // no longer, or not yet, a member
  if (to->current != nullptr && to->current->outbox().push(std::move(message))) {
    return to->current->wake();
  }
  to->unreachable = true;
  clock_.at_turn_end(*this);
}

void Peers::send_now(raft::Message message) {
  Remote* to = find(message.to);
  send(std::move(message));
  if (to != nullptr && to->current != nullptr) to->current->send_urgent_now();
}

void Peers::send_snapshot(raft::Message message, std::unique_ptr<store::SnapshotSource> rows) {
  Remote& to = remote(message.to);
  if (to.current != nullptr && to.current->outbox().start_snapshot(message, std::move(rows))) {
    LOG(kInfo, "peer: snapshot transfer started", kv("member", to.id()),
        kv("index", message.snapshot.index));
    return to.current->wake();
  }
  to.snapshot_failed = true;
  clock_.at_turn_end(*this);
}

void Peers::call(Remote& to) {
  if (delivery_.events == nullptr || to.calling != nullptr) return;
  if (to.current != nullptr && !to.current->is_outdated()) return;
  const std::optional<port::Endpoint> endpoint = to.next_endpoint();
  if (!endpoint) return;
  if (store::is_former_member(to.id()) && options_.callers != nullptr &&
      !options_.callers->may_connect(endpoint->host, true))
    return to.failed(random_, false);
  links_.push_back(std::make_unique<Link>(around_, to.id()));
  to.calling = links_.back().get();
  to.calling->call(network_, *endpoint, client_tls_);
}

void Peers::on_accept(std::unique_ptr<port::Stream> stream) {
  if (delivery_.events == nullptr) return;  // closes it
  const std::string address = stream->peer().host;
  if (options_.callers != nullptr && !options_.callers->may_connect(address, false)) return;
  if (!failed_handshakes_.allows(address, clock_.now()) || !make_room())
    return budget::count_refusal("peer_connections", budget::Tier::kUnauthenticated, address);
  links_.push_back(std::make_unique<Link>(around_, raft::kNobody));
  links_.back()->accept(std::move(stream), server_tls_);
}

// Who has not shown yet what it is gives way to who comes now.
bool Peers::make_room() {
  size_t greeters = 0;
  budget::BusiestAddress<Link> busiest;
  for (const auto& each : links_) {
    if (each->side() != Link::Side::kCalled || each->is_open() || each->is_over()) continue;
    greeters++;
    busiest.add(each->address().host, *each);
  }
  if (greeters >= kGreetersMax) busiest.first()->cut("too many connections at once");
  return links_.size() < kLinksMax;
}

void Peers::on_greeted(Link& link) {
  if (delivery_.events != nullptr && delivery_.events->was_removed(link.member()))
    return link.refuse(removal(link.member()));
  if (is_fenced(link.member(), link.hello().instance)) return link.refuse(copied(link.member()));
  Remote& from = remote(link.member());
  Link* old = from.current;
  if (old == nullptr && from.contender == nullptr) return link.admit();
  if (from.contender != nullptr)
    return link.leave("another connection with this member ID is being verified");
  if (old->hello().instance != link.hello().instance) {
    from.contender = &link;
    link.hold();
    return old->probe();
  }
  if (!prefers(link, *old)) return link.leave("duplicate connection");
  from.current = nullptr;
  from.unreachable = true;  // what waited in the old one is lost
  clock_.at_turn_end(*this);
  old->leave("replaced by a newer connection");
  link.admit();
}

void Peers::on_open(Link& link) {
  Remote& other = remote(link.member());
  other.current = &link;
  if (other.calling == &link) other.calling = nullptr;
  if (link.side() == Link::Side::kCalled && link.hello().port != 0) {
    other.learn({link.address().host, link.hello().port});
  }
  LOG(kInfo, "peer: connected", kv("member", link.member()), kv("address", link.address().host),
      kv("version", link.hello().build));
  tell_others(link);
  if (!other.listed() && options_.callers != nullptr)
    options_.callers->on_unknown_member(link.address().host);
  if (options_.clocks != nullptr) options_.clocks->on_connected();
}

void Peers::send_clock_report(std::string_view report) {
  for (const auto& [id, each] : remotes_) {
    if (each->current != nullptr) each->current->send_clock_report(report);
  }
}

void Peers::on_clock_report(Link& link, std::string_view report) {
  if (options_.clocks != nullptr) options_.clocks->on_clock_report(link.member(), report);
}

void Peers::reconnect() {
  for (size_t i = 0; i < links_.size(); i++) {
    if (!links_[i]->is_open()) links_[i]->cut(kCaChanged);
  }
  for (const auto& [id, each] : remotes_) {
    Link* const old = each->current;
    if (old == nullptr) continue;
    old->mark_outdated();
    // For a while, the other side keeps a link that the lower id opened: see prefers().
    const bool is_kept = id < options_.self && old->side() == Link::Side::kCalled;
    each->call_at(is_kept ? old->opened() + kGreetingTime + kPatience : clock_.now());
  }
  if (!replace_timer_->armed()) replace_timer_->arm(clock_.now() + kReplaceTime);
}

void Peers::on_alarm(port::Timer&) {
  for (size_t i = 0; i < links_.size(); i++) {
    if (links_[i]->is_outdated()) links_[i]->cut(kCaChanged);
  }
}

uint8_t Peers::protocol_version(raft::NodeId member) const {
  const auto found = remotes_.find(member);
  if (found == remotes_.end() || found->second->current == nullptr) return own_.oldest;
  return std::min(own_.newest, found->second->current->hello().newest);
}

void Peers::on_own_removal() {
  if (delivery_.events != nullptr) delivery_.events->on_removed();
}

void Peers::on_snapshot_settled(Link& link, bool failed, std::string_view why) {
  if (failed) {
    LOG(kWarn, "peer: snapshot transfer failed", kv("member", link.member()), kv("error", why));
  } else {
    LOG(kInfo, "peer: snapshot sent", kv("member", link.member()));
  }
  if (delivery_.events != nullptr) delivery_.events->on_snapshot_sent(link.member(), failed);
}

void Peers::on_retired(Link& link) {
  clock_.at_turn_end(*this);
  if (delivery_.events == nullptr) return;
  const bool was_open = link.opened() != Mono();
  for (const auto& [id, each] : remotes_) {
    if (each->contender == &link) each->contender = nullptr;
    if (each->calling == &link) {
      each->calling = nullptr;
      each->absent = each->current == nullptr && link.why() == port::kConnectionRefused;
      say_lost(*each, link);
      each->failed(random_, link.was_refused());
      return;
    }
    if (each->current == &link) return lost(*each, link);
  }
  if (link.member() == raft::kNobody) failed_handshakes_.spend(link.address().host, clock_.now());
  if (!was_open) say_refused(link);
}

void Peers::lost(Remote& from, const Link& link) {
  say_lost(from, link);
  from.current = nullptr;
  from.unreachable = true;
  if (from.contender != nullptr) return settle_contest(from);
  from.lost(random_, link.was_refused(), clock_.now() - link.opened());
}

void Peers::say_lost(Remote& from, const Link& link) {
  if (store::is_former_member(from.id()) && !link.was_refused()) return;
  if (link.in_peace() || !from.news.is_new(link.why(), clock_.now())) return;
  // A member that starts or restarts is no problem; one that stays away has a metric and an alert.
  const std::string why = with_remedy(link.why(), link.tls_failure());
  log_line(link.was_refused() || link.tls_failure() != http::TlsFailure::kOther ? Level::kWarn
                                                                                : Level::kInfo,
           link.opened() != Mono() ? "peer: connection lost" : "peer: cannot connect",
           {kv("member", from.id()), kv("address", link.address().host), kv("error", why)});
}

// Anybody may knock; the log must not fill with it.
void Peers::say_refused(const Link& link) {
  if (link.in_peace()) return;
  if (options_.callers != nullptr) options_.callers->on_refused_caller(link.address().host);
  if (!refusals_.is_new(link.address().host + link.why(), clock_.now())) return;
  log_unreported("peer: refused a connection",
                 {kv("address", link.address().host), kv("member", link.member()),
                  kv("error", with_remedy(link.why(), link.tls_failure())),
                  kv("suppressed", refusals_.take_unsaid())});
}

void Peers::tell_store(Link& gone) {
  gone.close_inbox();
  if (!gone.outbox().has_snapshot() || delivery_.events == nullptr) return;
  LOG(kWarn, "peer: snapshot transfer failed", kv("member", gone.member()),
      kv("error", gone.why()));
  delivery_.events->on_snapshot_sent(gone.member(), true);
}

void Peers::tell_store(Remote& other) {
  store::TransportEvents* events = delivery_.events;
  const bool unreachable = std::exchange(other.unreachable, false);
  const bool failed = std::exchange(other.snapshot_failed, false);
  const bool absent = std::exchange(other.absent, false);
  if (unreachable && events != nullptr) events->on_unreachable(other.id());
  if (failed && events != nullptr) events->on_snapshot_sent(other.id(), true);
  if (absent && events != nullptr) events->on_absent(other.id());
}

// The store hears everything here and in the events of links, never from inside its own calls.
void Peers::on_turn_end() {
  const auto is_retired = [](const auto& each) { return each->phase() == Link::Phase::kRetired; };
  const auto first_gone = std::stable_partition(
      links_.begin(), links_.end(), [&](const auto& each) { return !is_retired(each); });
  std::vector<std::unique_ptr<Link>> gone(std::make_move_iterator(first_gone),
                                          std::make_move_iterator(links_.end()));
  links_.erase(first_gone, links_.end());
  for (const auto& each : gone)
    tell_store(*each);
  for (const auto& [id, each] : remotes_)
    tell_store(*each);
  std::erase_if(remotes_, [](const auto& each) {
    const Remote& other = *each.second;
    return !other.listed() && other.current == nullptr && other.calling == nullptr &&
           other.contender == nullptr && !other.unreachable && !other.snapshot_failed;
  });
}

}  // namespace coracle::peer
