// SPDX-License-Identifier: GPL-2.0-or-later
#include "http/server.h"

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

#include "base/log.h"
#include "base/sort.h"
#include "budget/busiest.h"
#include "budget/refusals.h"
#include "http/connection.h"

namespace coracle::http {
namespace {

// While others wait, a handshake that does not get on gives up its slot.
constexpr Duration kHandshakePatience = seconds(3);
// A public-key operation takes longer than this, and everything else waits for the end of the turn.
constexpr Duration kHandshakeTimePerTurnMin = nanoseconds(500'000);
constexpr Duration kHandshakeTimePerTurnMax = milliseconds(100);
constexpr Duration kHandshakePauseMax = milliseconds(20);
// After so long in the queue, a client may give up before its handshake ends.
constexpr Duration kQueueTimeMax = seconds(1);
constexpr size_t kPlainConnectionsMax = 32;
constexpr size_t kLocalConnectionsMax = 64;

}  // namespace

class Server::State final : public port::Acceptor,
                            public ConnectionOwner,
                            public port::TurnEnd,
                            public port::Alarm {
 public:
  State(port::Clock& clock, budget::Budget& budget, Site& site)
      : around_{clock, site, budget, *this},
        patience_(clock.timer(*this)),
        next_turn_(clock.timer(*this)) {}

  void on_accept(std::unique_ptr<port::Stream> stream) override;
  void on_handshake_input() override { around_.clock.at_turn_end(*this); }
  void on_handshake_over() override { around_.clock.at_turn_end(*this); }
  void on_retired() override {
    ++retired_;
    around_.clock.at_turn_end(*this);
  }
  void on_turn_end() override;
  void on_alarm(port::Timer& timer) override;
  Connection* admit(std::unique_ptr<port::Stream> stream);  // Null: there is no room for it.
  void stop_accepting();
  void drop_untrusted();
  Connection& add_cleartext(std::unique_ptr<port::Stream> stream,
                            size_t limit,
                            std::string_view metric_label);

  std::shared_ptr<const TlsServerContext> tls;
  std::vector<std::unique_ptr<port::Listener>> listeners;
  size_t connections() const;

 private:
  Connection* next_waiting() const;
  bool is_monopolized_against(const Connection& waiting) const;
  Connection* next_to_step();
  void step_handshakes();
  bool make_room_for(const std::string& address);
  template <class Is>
  Connection* oldest_of_busiest(Is is) const;
  static void drop_for_room(Connection& connection);
  void delete_retired();
  void move_established();
  std::vector<Connection*> open_connections() const;
  size_t handshakes_of(const std::string& address) const;
  bool drop_unknown(const std::string* address);
  bool drop_surplus(const std::string& newcomer);
  void drop_strangers_above(size_t most);
  size_t count(bool (Connection::*is)() const) const;

  Connection::Surroundings around_;
  std::unique_ptr<port::Timer> patience_;
  std::unique_ptr<port::Timer> next_turn_;
  std::optional<Wall> resume_at_;  // when handshakes that were interrupted should go on
  std::vector<std::unique_ptr<Connection>> connections_;  // in order of arrival
  // Authenticated TLS connections move here, so that thousands of them do not slow the searches
  // above.
  std::vector<std::unique_ptr<Connection>> established_;
  size_t retired_ = 0;  // in both
};

void Server::State::on_accept(std::unique_ptr<port::Stream> stream) {
  if (tls != nullptr) admit(std::move(stream));  // Otherwise it is closed.
}

Connection* Server::State::admit(std::unique_ptr<port::Stream> stream) {
  if (make_room_for(stream->peer().host))
    return connections_.emplace_back(std::make_unique<Connection>(around_, std::move(stream)))
        .get();
  budget::count_refusal("connections", budget::Tier::kUnauthenticated, {});
  return nullptr;
}

Connection& Server::State::add_cleartext(std::unique_ptr<port::Stream> stream,
                                         size_t limit,
                                         std::string_view metric_label) {
  ASSERT(tls == nullptr);  // The limits of the kinds of connection do not combine.
  if (connections() >= limit) {
    Connection& oldest = *oldest_of_busiest([](const Connection&) { return true; });
    budget::count_eviction(metric_label, oldest.memory().tier(), {});
    oldest.drop();
  }
  return *connections_.emplace_back(std::make_unique<Connection>(around_, std::move(stream)));
}

size_t Server::State::connections() const {
  return connections_.size() + established_.size() - retired_;
}

std::vector<Connection*> Server::State::open_connections() const {
  std::vector<Connection*> all;
  for (const auto* list : {&established_, &connections_}) {
    for (const auto& each : *list) {
      if (!each->is_retired()) all.push_back(each.get());
    }
  }
  return all;
}

// Where there is no room, who is not known yet gives way to who comes now, the oldest first: a
// client that knows what it wants is done sooner than one that holds on. Known clients of one
// address, such as the agents behind a router, may be more than strangers as long as others do not
// need the room.
bool Server::State::make_room_for(const std::string& address) {
  const auto same = std::count_if(connections_.begin(), connections_.end(), [&](const auto& each) {
    return !each->is_retired() && !each->is_known() && each->peer_address() == address;
  });
  if (static_cast<size_t>(same) >= limits::kConnectionsPerAddressMax) return drop_unknown(&address);
  // The budget limits those that have authenticated.
  if (connections_.size() - count(&Connection::is_retired) >= limits::kConnectionsMax &&
      drop_unknown(nullptr))
    return true;
  return connections() < around_.budget.connections.capacity() || drop_unknown(nullptr) ||
         drop_surplus(address);
}

// The newest of the address that has most, if that is more than its share.
bool Server::State::drop_surplus(const std::string& newcomer) {
  std::vector<Connection*> held = open_connections();
  sort(held, [](const Connection* a, const Connection* b) {
    return a->peer_address() < b->peer_address();
  });
  size_t most = 0;
  Connection* last = nullptr;  // of the address that has most
  for (size_t at = 0, same = 0; at < held.size(); ++at) {
    same = at > 0 && held[at]->peer_address() == held[at - 1]->peer_address() ? same + 1 : 1;
    if (same < most) continue;
    most = same;
    last = held[at];
  }
  if (most <= limits::kConnectionsPerAddressMax || last->peer_address() == newcomer) return false;
  drop_for_room(*last);
  return true;
}

// The oldest connection of the address that has most of those that `is` selects.
template <class Is>
Connection* Server::State::oldest_of_busiest(Is is) const {
  budget::BusiestAddress<Connection> busiest;
  for (const auto& each : connections_) {
    if (!each->is_retired() && is(*each)) busiest.add(each->peer_address(), *each);
  }
  return busiest.first();
}

void Server::State::drop_for_room(Connection& connection) {
  budget::count_eviction("connections", connection.memory().tier(), {});
  connection.drop();
}

bool Server::State::drop_unknown(const std::string* address) {
  Connection* const victim = oldest_of_busiest([address](const Connection& each) {
    return !each.is_known() && (address == nullptr || each.peer_address() == *address);
  });
  if (victim != nullptr) drop_for_room(*victim);
  return victim != nullptr;
}

void Server::State::drop_strangers_above(size_t most) {
  for (size_t strangers = count(&Connection::is_stranger); strangers > most; --strangers)
    drop_for_room(*oldest_of_busiest([](const Connection& each) { return each.is_stranger(); }));
}

size_t Server::State::count(bool (Connection::*is)() const) const {
  const auto found = std::count_if(connections_.begin(), connections_.end(),
                                   [is](const auto& each) { return (*each.*is)(); });
  return static_cast<size_t>(found);
}

size_t Server::State::handshakes_of(const std::string& address) const {
  return static_cast<size_t>(std::ranges::count_if(connections_, [&address](const auto& each) {
    return each->is_shaking_hands() && each->peer_address() == address;
  }));
}

// The first that came; under overload the last, whose client will still be there at the end. An
// address without a handshake in progress goes before the others.
Connection* Server::State::next_waiting() const {
  std::vector<std::string_view> served;
  for (const auto& each : connections_) {
    if (each->is_shaking_hands()) served.push_back(each->peer_address());
  }
  for (const bool is_served : {false, true}) {
    Connection* next = nullptr;
    for (const auto& each : connections_) {
      if (!each->is_waiting()) continue;
      if ((std::ranges::find(served, each->peer_address()) != served.end()) != is_served) continue;
      if (next == nullptr && around_.clock.now() - each->started() < kQueueTimeMax)
        return each.get();
      next = each.get();
    }
    if (next != nullptr) return next;
  }
  return nullptr;
}

bool Server::State::is_monopolized_against(const Connection& waiting) const {
  const Connection* const busiest =
      oldest_of_busiest([](const Connection& each) { return each.is_shaking_hands(); });
  return handshakes_of(waiting.peer_address()) == 0 &&
         handshakes_of(busiest->peer_address()) > limits::kHandshakesMax / 4;
}

// A handshake that has begun goes before a new one.
Connection* Server::State::next_to_step() {
  for (const auto& each : connections_) {
    if (each->has_handshake_input()) return each.get();
  }
  Connection* next = next_waiting();
  if (next == nullptr) return nullptr;
  // One address may fill all slots. Another then gets one beyond them.
  const size_t slots = count(&Connection::is_shaking_hands);
  if (slots >= 2 * limits::kHandshakesMax ||
      (slots >= limits::kHandshakesMax && !is_monopolized_against(*next)))
    return nullptr;
  next->start(tls);
  return next;
}

// A request needs several turns. So that it does not wait for a public-key operation in each, many
// handshakes take only half of the time. Where other work makes the turns long, they take as long
// as they were delayed, or they would starve. Only the wall clock advances within a turn.
void Server::State::step_handshakes() {
  const Wall began = around_.clock.wall();
  const Duration delay = began - std::exchange(resume_at_, std::nullopt).value_or(began);
  const Duration allowed = std::clamp(delay, kHandshakeTimePerTurnMin, kHandshakeTimePerTurnMax);
  while (Connection* next = next_to_step()) {
    next->step_handshake();
    const Duration spent = around_.clock.wall() - began;
    if (spent < allowed) continue;
    const bool are_many = count(&Connection::is_shaking_hands) + count(&Connection::is_waiting) > 2;
    const Duration pause =
        are_many ? std::clamp(spent - delay, Duration{}, kHandshakePauseMax) : Duration{};
    resume_at_ = began + spent + pause;
    return next_turn_->arm(around_.clock.now() + (pause.ns > 0 ? spent + pause : pause));
  }
}

// The Site may drop further connections while it hears of one.
void Server::State::delete_retired() {
  if (std::exchange(retired_, 0) == 0) return;
  std::vector<std::unique_ptr<Connection>> retired;
  for (auto* list : {&established_, &connections_}) {
    for (auto& each : *list) {
      if (each->is_retired()) retired.push_back(std::move(each));
    }
    std::erase(*list, nullptr);
  }
  for (const auto& each : retired)
    each->release();
}

void Server::State::move_established() {
  if (tls == nullptr) return;
  for (auto& each : connections_) {
    if (each->is_known()) established_.push_back(std::move(each));
  }
  std::erase(connections_, nullptr);
}

void Server::State::on_turn_end() {
  delete_retired();
  move_established();
  if (!next_turn_->armed()) step_handshakes();
  drop_strangers_above(limits::kStrangersMax);
  if (next_waiting() == nullptr) return patience_->disarm();
  if (!patience_->armed()) patience_->arm(around_.clock.now() + kHandshakePatience);
}

void Server::State::on_alarm(port::Timer& timer) {
  if (&timer == next_turn_.get()) return around_.clock.at_turn_end(*this);
  for (const auto& each : connections_) {
    const bool waits_for_client = each->is_shaking_hands() && !each->has_handshake_input();
    if (waits_for_client && each->handshake_client_time() >= kHandshakePatience) each->drop();
  }
  around_.clock.at_turn_end(*this);
}

void Server::State::stop_accepting() {
  listeners.clear();
  for (Connection* each : open_connections())
    each->stop();
}

void Server::State::drop_untrusted() {
  for (const auto& each : open_connections()) {
    if (!each->is_trusted_by(*tls)) each->drop();
  }
}

std::optional<budget::Owner> Site::identify(const Request& head) {
  if (!head.peer.verified) return std::nullopt;
  return budget::user_owner(head.peer.common_name);
}

Server::Server(port::Clock& clock, budget::Budget& budget, Site& site)
    : state_(std::make_unique<State>(clock, budget, site)) {}
Server::~Server() = default;

void Server::use_tls(std::shared_ptr<const TlsServerContext> tls) {
  state_->tls = std::move(tls);
  if (state_->tls != nullptr) state_->drop_untrusted();
}

Result<> Server::listen(port::Network& network, const port::Endpoint& at) {
  state_->listeners.push_back(TRY(network.listen(at, *state_).with("listen")));
  return {};
}

void Server::serve_plain(std::unique_ptr<port::Stream> stream, uint16_t local_port) {
  state_->add_cleartext(std::move(stream), kPlainConnectionsMax, "health_connections")
      .start_plain(local_port);
}

void Server::serve_loopback(std::unique_ptr<port::Stream> stream) {
  if (Connection* connection = state_->admit(std::move(stream))) connection->start_cleartext();
}

void Server::serve_local(std::unique_ptr<port::Stream> stream, const budget::Owner& owner) {
  state_->add_cleartext(std::move(stream), kLocalConnectionsMax, "connections").start_local(owner);
}

port::Endpoint Server::local() const {
  ASSERT(!state_->listeners.empty());
  return state_->listeners.front()->local();
}

void Server::stop_accepting() {
  state_->stop_accepting();
}
size_t Server::connections() const {
  return state_->connections();
}

}  // namespace coracle::http
