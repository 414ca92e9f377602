// SPDX-License-Identifier: GPL-2.0-or-later
// A simulated user of the API: acts when its timer fires, and gives up on a late reply.
#pragma once

#include <cstdint>
#include <memory>
#include <utility>

#include "port/sim/world.h"
#include "tests/sim/findings.h"
#include "tests/sim/servers/api_client.h"
#include "tests/sim/servers/ledger.h"

namespace coracle::sim {

struct UserContext {
  port::Clock& clock;
  port_sim::Dice& dice;
  ApiClient& client;
  const Ledger& ledger;
  Findings& findings;
};

class User : protected Receiver, port::Alarm {
 public:
  explicit User(const UserContext& context)
      : context_(context),
        timer_(context.clock.timer(*this)) {
    act_within(milliseconds(100));
  }
  virtual ~User() { context_.client.forget(*this); }
  User(const User&) = delete;
  User& operator=(const User&) = delete;

  virtual void finish() {}  // the last checks, once the cluster is at rest
  void stop() { stopped_ = true; }

 protected:
  virtual void act() = 0;
  virtual void handle(const Reply& reply) = 0;

  void act_within(Duration most) {
    const uint64_t ms = context_.dice.below(static_cast<uint64_t>(most.ms()) + 1);
    timer_->arm(context_.clock.now() + milliseconds(static_cast<int64_t>(ms)));
  }
  // One request at a time.
  void send(size_t server, http::Request request, Duration patience = seconds(7)) {
    waiting_ = true;
    server_ = server;
    timer_->arm(context_.clock.now() + patience);
    context_.client.send(server, std::move(request), *this);
  }
  size_t any_server() const { return static_cast<size_t>(context_.dice.below(kServers)); }

  const UserContext context_;

 private:
  void on_reply(const Reply& reply) final {
    waiting_ = false;
    timer_->disarm();
    handle(reply);
  }
  void on_alarm(port::Timer&) final {
    if (waiting_) {
      context_.client.forget(*this);
      return on_reply({server_, 0, {}});
    }
    if (!stopped_) act();
  }

  std::unique_ptr<port::Timer> timer_;
  size_t server_ = 0;
  bool waiting_ = false;
  bool stopped_ = false;
};

// Each judges what it is answered.
std::unique_ptr<User> make_cached_reader(const UserContext& context, size_t server);
std::unique_ptr<User> make_watcher(const UserContext& context, size_t server);
std::unique_ptr<User> make_revoker(const UserContext& context);
// Sends writes that compete through several servers at once; invariants.h judges the result.
std::unique_ptr<User> make_contender(const UserContext& context);

}  // namespace coracle::sim
