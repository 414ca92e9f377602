// SPDX-License-Identifier: GPL-2.0-or-later
// Outbound: what the API server asks of others while a request waits, such as webhooks. One answer
// at a time, whole, bounded in size and time; redirects are answers like any other. A few
// connections are kept, so that a webhook costs no handshake each time.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "apiserver/extension/callee.h"
#include "base/callback.h"
#include "budget/budget.h"
#include "http/client.h"
#include "http/tls/system_cas.h"
#include "streams/relay.h"

namespace coracle::apiserver {

inline constexpr size_t kQuestionsWaitingMax = 256;  // of one owner; more are refused with 429
inline constexpr size_t kLinesKeptMax = 4;           // connections for questions to come

struct Heard {
  int status = 0;
  std::string body;
};

// Once, at the end of a turn; the Question may be destroyed from inside.
using HeardCallback = Callback<Result<Heard>>;

class Outbound final : port::TurnEnd {
 public:
  class Question;

  Outbound(port::Clock& clock,
           port::Random& random,
           budget::Budget& budget,
           const std::string& own_authority_pem)
      : clock_(clock),
        random_(random),
        budget_(budget),
        own_authority_pem_(own_authority_pem) {}
  Outbound(const Outbound&) = delete;
  Outbound& operator=(const Outbound&) = delete;

  void use_agents(streams::Agents& agents) { agents_ = &agents; }
  void use_system_cas(const http::SystemCas& system_cas) { system_cas_ = system_cas; }
  // Null for plain HTTP.
  Result<std::shared_ptr<const http::TlsClientContext>> trust(const Callee& callee);
  // Errors: nobody can be called from here, or too many are being called.
  Result<std::unique_ptr<http::Client>> connect(const Callee& callee);
  // Destroying the Question is giving up. `request.path` may be empty: that of the callee.
  // `patience` begins when the owner's share has room for it.
  Result<std::unique_ptr<Question>> ask(const budget::Owner& owner,
                                        Callee callee,
                                        http::Request request,
                                        Duration patience,
                                        HeardCallback done);
  // Without waiting for a turn: only a Question that has had its turn is asked again, and once.
  Result<std::unique_ptr<Question>> ask_again(Callee callee,
                                              http::Request request,
                                              Duration patience,
                                              HeardCallback done);
  void retire(std::unique_ptr<http::Client> client);  // also from inside its own events
  // Whether a call to this address got no answer within the last minute.
  bool failed_lately(std::string_view address) const;
  void note_failure(const std::string& address);

 private:
  struct Line {
    std::string to;  // endpoint, name and authority
    std::unique_ptr<http::Client> client;
  };
  void on_turn_end() override { retired_.clear(); }
  Result<Line> line_to(const Callee& callee);
  void give_back(Line line);
  void forget_failure(const std::string& address);

  port::Clock& clock_;
  port::Random& random_;
  budget::Budget& budget_;
  const std::string& own_authority_pem_;
  http::SystemCas system_cas_;
  streams::Agents* agents_ = nullptr;  // the way out
  std::vector<Line> kept_;
  std::vector<std::unique_ptr<http::Client>> retired_;
  std::vector<std::pair<std::string, Mono>> failures_;  // by address, oldest first
  std::map<std::string, size_t> waiting_;               // by the name of the owner
};

class Outbound::Question final : budget::Waiter, http::ClientEvents, port::Alarm, port::TurnEnd {
 public:
  Question(Outbound& outbound,
           Callee callee,
           http::Request request,
           Duration patience,
           HeardCallback done);
  ~Question();
  Question(const Question&) = delete;
  Question& operator=(const Question&) = delete;

  bool is_unanswered() const { return begun_ && !over_ && heard_.status == 0; }

 private:
  friend class Outbound;
  Result<> begin();
  void stop_waiting();
  void on_granted(budget::Reservation&) override;
  void on_refused(budget::Reservation&, const Error& why) override { end(why.message); }
  void on_head(int status, const std::vector<http::Header>&) override { heard_.status = status; }
  void on_body(std::string_view bytes) override;
  void on_end() override { end({}); }
  void on_failed(std::string_view why) override { end(why); }
  void on_alarm(port::Timer&) override { end("context deadline exceeded"); }
  void on_turn_end() override;
  void end(std::string_view failure);

  Outbound& outbound_;
  const Callee callee_;
  http::Request request_;
  const Duration patience_;
  HeardCallback done_;
  budget::Reservation place_;
  std::string waits_as_;  // the key in Outbound::waiting_, while it waits
  Line line_;
  std::unique_ptr<port::Timer> timer_;
  Heard heard_;
  std::string failure_;
  bool begun_ = false;
  bool over_ = false;
};

}  // namespace coracle::apiserver
