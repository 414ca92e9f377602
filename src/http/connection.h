// SPDX-License-Identifier: GPL-2.0-or-later
// One accepted connection: waits for its client's hello, then for a handshake slot, does TLS, then
// speaks the version of HTTP that was agreed on. Owned by the server, which deletes it at the end
// of the turn in which it retired. A retired connection neither reads, writes nor starts a request.
#pragma once

#include <memory>
#include <optional>
#include <string>

#include "base/limits.h"
#include "budget/budget.h"
#include "http/server.h"
#include "http/tls/secure_stream.h"

namespace coracle::http {

// From here on a Site may be waiting for on_drained.
constexpr size_t kDrainBytes = limits::kSendBufferBytesMax / 2;

// A version of HTTP on one connection: Http1 or Http2.
class Protocol {
 public:
  virtual ~Protocol() = default;
  virtual void receive(std::string_view plain) = 0;
  virtual void turn() = 0;  // end of the turn: write what is ready
  virtual void sent() = 0;  // everything written has left
  // The connection has retired: tell the Site about open answers, and release their memory. This
  // frees no object, since the protocol may be on the stack.
  virtual void gone() = 0;
  virtual void stop() = 0;       // finish what is in progress, take nothing new
  virtual void timed_out() = 0;  // the deadline that this protocol set
};

class Connection;

// What a connection tells its server.
class ConnectionOwner {
 public:
  virtual void on_handshake_input() = 0;
  virtual void on_handshake_over() = 0;
  virtual void on_retired() = 0;

 protected:
  ~ConnectionOwner() = default;
};

class Connection final : public budget::Evictable,
                         private SecureEvents,
                         private port::StreamEvents,
                         private port::Alarm {
 public:
  struct Surroundings {
    port::Clock& clock;
    Site& site;
    budget::Budget& budget;
    ConnectionOwner& owner;
  };
  Connection(const Surroundings& around, std::unique_ptr<port::Stream> stream);
  ~Connection();
  Connection(const Connection&) = delete;
  Connection& operator=(const Connection&) = delete;

  void start(std::shared_ptr<const TlsServerContext> tls);  // takes a handshake slot
  void start_plain(uint16_t local_port);                    // instead, right after the constructor
  void start_local(const budget::Owner& owner);             // likewise
  void start_cleartext();                                   // likewise
  void step_handshake();                                    // while has_handshake_input()
  void stop();
  // Retires it at once, without telling the peer. It is safe anywhere, also inside a call to the
  // Site, which hears of it only in release().
  void drop();
  void release();  // once retired; it may be repeated
  void evict() override;

  bool is_waiting() const { return greeted_ && secure_ == nullptr && !retired_; }
  bool is_shaking_hands() const { return secure_ != nullptr && protocol_ == nullptr && !retired_; }
  bool has_handshake_input() const { return is_shaking_hands() && secure_->has_handshake_input(); }
  bool is_stranger() const { return protocol_ != nullptr && !known_ && !retired_; }
  bool is_trusted_by(const TlsServerContext& tls) const {
    return secure_ == nullptr || secure_->tls().is_trusted_by(tls);
  }
  bool is_plain() const { return plain_port_ != 0; }
  bool is_local() const { return is_local_; }
  bool is_known() const { return known_; }
  bool is_retired() const { return retired_; }
  Mono started() const { return started_; }
  Duration handshake_client_time() const;  // spent waiting for the client, not for this server
  const std::string& peer_address() const { return peer_address_; }

  // For the protocols.
  port::Clock& clock() { return around_.clock; }
  Site& site() { return around_.site; }
  const budget::Reservation& memory() const { return memory_; }
  void charge_buffers(size_t bytes);  // those of the protocol
  SecureStream& stream() { return *secure_; }
  const PeerIdentity& peer() const { return peer_; }
  void describe_peer(Request& request) const;
  Result<> adopt(const budget::Owner& owner);  // A connection keeps its first owner.
  void expire_after(Duration wait);  // then Protocol::timed_out(); replaces the earlier deadline
  void expire_never();               // apart from limit_silence()
  void limit_silence(Duration limit);
  void finish();  // after everything written

 private:
  void on_bytes(std::string_view bytes) override;         // until start()
  void on_closed(std::string_view) override { evict(); }  // until start()
  void on_handshake_input() override;
  void on_open() override;
  void on_plain(std::string_view bytes) override;
  void on_turn() override;
  void on_sent() override;
  void on_ended(std::string_view why) override;
  void on_alarm(port::Timer& timer) override;

  Surroundings around_;
  budget::Reservation memory_{budget::Purpose::kFixed, this};
  budget::Reservation counted_;            // among the connections of its owner
  std::unique_ptr<port::Stream> waiting_;  // until start()
  std::string hello_;                      // until start(): what came
  std::unique_ptr<SecureStream> secure_;
  std::unique_ptr<Protocol> protocol_;
  std::unique_ptr<port::Timer> timer_;  // handshake, then the protocol's deadline
  std::string peer_address_;
  PeerIdentity peer_;
  Mono started_;
  std::optional<Mono> deadline_;               // of timer_, while it may be extended
  std::optional<Mono> awaiting_client_since_;  // in the handshake
  Duration earlier_client_time_;
  Mono last_input_;
  Duration silence_max_;  // 0: no limit
  uint16_t plain_port_ = 0;
  size_t plain_bytes_ = 0;  // received
  bool greeted_ = false;    // hello_ is whole
  bool known_ = false;      // it has an owner
  bool is_local_ = false;
  bool released_ = false;
  bool retired_ = false;
};

std::unique_ptr<Protocol> speak_http1(Connection& connection);
std::unique_ptr<Protocol> speak_http2(Connection& connection);

}  // namespace coracle::http
