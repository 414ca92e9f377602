// SPDX-License-Identifier: GPL-2.0-or-later
// Takes part in the election of each VIP on the link whose network has it, and answers ARP and
// neighbour solicitations for those that this node holds. No link gets the address: a daemon that
// dies or hangs leaves nothing that answers. Without addresses it has no socket and no timer.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>

#include "network/node/vip/election.h"
#include "network/node/vip/vip_reporter.h"
#include "port/clock.h"
#include "port/frames.h"
#include "port/host_network.h"

namespace coracle::proxy {

class ClusterHealth {
 public:
  virtual bool is_healthy() = 0;  // this node is in contact with a quorum

 protected:
  ~ClusterHealth() = default;
};

class VipAnnouncer final : port::Alarm {
 public:
  class Listener {
   public:
    virtual void on_holding(bool holds) = 0;  // before the first announcement

   protected:
    ~Listener() = default;
  };
  struct Context {
    port::Clock& clock;
    port::FrameNetwork& frames;
    port::HostNetwork& host;
    ClusterHealth& health;
    Duration doubt;  // how long an unhealthy holder keeps its addresses against a healthy node
    Listener* listener = nullptr;
    VipReporter* reporter = nullptr;
  };

  explicit VipAnnouncer(const Context& context);
  ~VipAnnouncer();  // sends nothing: a daemon that restarts at once keeps its addresses

  void set_addresses(std::set<Ip> addresses);  // those that this node can serve
  void on_host_changed();
  void resign();                                           // of all addresses, at once
  const std::string& problem() const { return problem_; }  // empty: none

 private:
  class OnLink;
  void on_alarm(port::Timer& timer) override;
  Result<> assign_to_links();
  VipHealth health();
  void schedule();

  Context context_;
  std::set<Ip> addresses_;
  std::set<Ip> elsewhere_;  // those that no link's network has, as logged
  std::map<std::string, std::unique_ptr<OnLink>> links_;
  std::optional<Mono> unhealthy_since_;
  std::string problem_;
  std::unique_ptr<port::Timer> step_;
  std::unique_ptr<port::Timer> retry_;
};

}  // namespace coracle::proxy
