// SPDX-License-Identifier: GPL-2.0-or-later
// The options api-vip and load-balancer-pool of a server, and its part in serving the first.
#pragma once

#include "api/network/address_pool.h"
#include "config/layout.h"
#include "daemon/platform.h"
#include "network/node/vip/announcer.h"
#include "store/store.h"

namespace coracle::daemon {

// Without a layout only the syntax is checked: a server that joins learns the cluster's ranges
// later.
Result<api::AddressPool> read_address_pool(const Config& config, const Layout* layout);

class MemberHealth final : public proxy::ClusterHealth {
 public:
  explicit MemberHealth(store::Store& store) : store_(store) {}
  bool is_healthy() override;

 private:
  store::Store& store_;
};

// Gives the address up when it is destroyed.
class ApiVip final : proxy::VipAnnouncer::Listener {
 public:
  // Null without the option; then it only removes what an earlier daemon may have left.
  static std::unique_ptr<ApiVip> start(Platform& machine,
                                       const Layout& layout,
                                       store::Store& store,
                                       proxy::VipReporter& reporter);
  ApiVip(Platform& machine,
         const Layout& layout,
         store::Store& store,
         proxy::VipReporter& reporter);
  ~ApiVip();
  ApiVip(const ApiVip&) = delete;
  ApiVip& operator=(const ApiVip&) = delete;

  void on_host_changed();

 private:
  void on_holding(bool holds) override;

  port::Redirect& redirect_;
  const Layout& layout_;
  MemberHealth health_;
  bool holds_ = false;
  proxy::VipAnnouncer announcer_;
};

}  // namespace coracle::daemon
