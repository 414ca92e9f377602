// SPDX-License-Identifier: GPL-2.0-or-later
// Offers this node for the pool addresses of the LoadBalancer Services that it can serve. The
// Service proxy has the rules for them on every node.
#pragma once

#include "api/client.h"
#include "network/node/proxy/slice_index.h"
#include "network/node/vip/announcer.h"

namespace coracle::proxy {

class PoolAnnouncer final : port::TurnEnd {
 public:
  PoolAnnouncer(api::Client& client,
                const SliceIndex& slices,
                const VipAnnouncer::Context& context,
                std::string node_name);
  PoolAnnouncer(const PoolAnnouncer&) = delete;
  PoolAnnouncer& operator=(const PoolAnnouncer&) = delete;

  void on_host_changed() { announcer_.on_host_changed(); }
  const std::string& problem() const { return announcer_.problem(); }

 private:
  enum class Endpoints : uint8_t { kNone, kOnlyElsewhere, kHere };
  struct Pooled {
    std::vector<Ip> addresses;
    bool is_local = false;  // externalTrafficPolicy
  };

  void on_change(const api::Change& change);
  void on_turn_end() override;
  void take_service(const api::Object& service, bool is_gone);
  bool is_excluded() const;
  Endpoints ready_endpoints(const ServiceName& service, bool is_ip6) const;

  api::Client& client_;
  const SliceIndex& slices_;
  port::Clock& clock_;
  const std::string node_name_;
  std::map<ServiceName, Pooled> services_;
  VipAnnouncer announcer_;
  Handle subscription_;
};

}  // namespace coracle::proxy
