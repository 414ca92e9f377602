// SPDX-License-Identifier: GPL-2.0-or-later
// An agent's part in a CA rotation: when its Node asks for other CAs than it trusts, it renews its
// certificate, then the tokens of its Pods, and then reports on its Node that it is done.
#pragma once

#include <string>

#include "api/client.h"
#include "api/writer.h"
#include "base/backoff.h"
#include "port/clock.h"

namespace coracle::cluster {

class AgentRotation final {
 public:
  class Owner {
   public:
    virtual std::string saved_ca_bundle() const = 0;  // what the agent trusts after a restart
    virtual void renew_certificate() = 0;
    virtual void renew_pod_tokens() = 0;
    virtual bool is_renewing_pod_tokens() const = 0;

   protected:
    ~Owner() = default;
  };

  AgentRotation(api::Client& client, port::Clock& clock, std::string node_name, Owner& owner);
  AgentRotation(const AgentRotation&) = delete;
  AgentRotation& operator=(const AgentRotation&) = delete;

  void check();  // after the certificate was renewed

 private:
  void on_change(const api::Change& change);
  void reconcile();

  api::Client& client_;
  port::Clock& clock_;
  const std::string node_name_;
  Owner& owner_;
  std::string certificate_asked_for_;  // pins
  std::string tokens_renewed_for_;     // likewise
  Mono ask_again_;
  Backoff backoff_{seconds(3), minutes(10)};
  api::Writer writer_{
      client_, clock_, {{seconds(3), seconds(3)}}, {this, &AgentRotation::reconcile}};
  Handle subscription_;
};

}  // namespace coracle::cluster
