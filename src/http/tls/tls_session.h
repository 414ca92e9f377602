// SPDX-License-Identifier: GPL-2.0-or-later
// One end of one TLS connection: bytes in, bytes out, no socket and no clock. Owned by a
// connection.
//
//   session.receive(cipher); session.handshake() until kOpen; session.read(...) until 0;
//   session.keep_rest(); session.write(plain); stream.send(session.take_output());
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "base/time.h"
#include "http/message.h"
#include "http/tls/tls.h"
#include "http/tls/tls_failure.h"

namespace coracle::http {

// What a client keeps of a session to resume it: a handshake without a signature. Empty until a
// session was saved.
class TlsTicket {
 public:
  TlsTicket();
  ~TlsTicket();
  TlsTicket(const TlsTicket&) = delete;
  TlsTicket& operator=(const TlsTicket&) = delete;

 private:
  friend class TlsSession;
  struct Saved;
  std::shared_ptr<Saved> saved_;
};

class TlsSession {
 public:
  enum class State : uint8_t { kHandshaking, kOpen, kClosed, kFailed };

  // Certificates are checked against `now`; mbedTLS's own clock is not asked.
  TlsSession(std::shared_ptr<const TlsServerContext> context, Wall now);
  TlsSession(std::shared_ptr<const TlsClientContext> context, Wall now, const TlsTicket& ticket);
  ~TlsSession();
  TlsSession(const TlsSession&) = delete;
  TlsSession& operator=(const TlsSession&) = delete;

  void receive(
      std::string_view cipher);  // borrowed until keep_rest(), which must follow in the same event
  void keep_rest();
  State handshake();                     // as far as the input goes
  State handshake_one_record();          // which costs at most two public-key operations
  bool has_handshake_input() const;      // kept, and not yet read by the handshake
  size_t read(char* out, size_t bytes);  // 0: needs more input, or state() changed
  void write(std::string_view plain);    // only when open
  void close();                          // close_notify
  std::string take_output();
  size_t output_bytes() const;

  State state() const;
  std::string_view why() const;  // of kFailed
  TlsFailure failure() const;
  // The cause of a client's kFailed, worded for an operator.
  std::string explain_failure() const;
  bool chose_http2() const;
  PeerIdentity peer() const;  // once open
  // Server side: false if `context` no longer trusts the CA that this client relies on, or may yet
  // rely on in an unfinished handshake.
  bool is_trusted_by(const TlsServerContext& context) const;
  bool resumed() const;  // client side: the handshake skipped the certificates
  // The handshake failed with a saved session. The next one does without it, and may succeed.
  bool failed_to_resume() const;
  // After a client's failed handshake: a session that may succeed on a new connection, or null.
  std::unique_ptr<TlsSession> second_attempt() const;
  void save(TlsTicket& ticket) const;
  // For the next session of the same context that brings no ticket, with whatever server.
  void remember() const;

 private:
  struct Core;
  std::unique_ptr<Core> core_;
};

}  // namespace coracle::http
