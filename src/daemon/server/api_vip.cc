// SPDX-License-Identifier: GPL-2.0-or-later
#include "daemon/server/api_vip.h"

#include "base/bytes.h"
#include "base/log.h"
#include "control/health.h"
#include "port/redirect.h"

namespace coracle::daemon {

namespace {

// An election does not move the address; a server that is left without a quorum loses it.
constexpr Duration kApiDoubt = seconds(1);

}  // namespace

Result<api::AddressPool> read_address_pool(const Config& config, const Layout* layout) {
  api::AddressPool pool =
      TRY(api::AddressPool::parse(config.load_balancer_pool).with("load-balancer-pool"));
  if (!pool.empty() && config.load_balancer == "none")
    return fail(Code::kBadRequest,
                "load-balancer-pool and `load-balancer: none` exclude each other");
  TRY(parse_api_vip(config));
  if (layout == nullptr) return pool;
  if (layout->api_vip) pool.reserve(*layout->api_vip);
  for (const Networks* networks : {&layout->cluster_cidr, &layout->service_cidr}) {
    for (const Cidr& range : ranges_of(*networks)) {
      if (pool.overlaps(range))
        return fail(Code::kBadRequest, join({"load-balancer-pool: overlaps the cluster's range ",
                                             range.text(), "; use addresses of the nodes' LAN"}));
    }
  }
  return pool;
}

bool MemberHealth::is_healthy() {
  return control::check_member_health(store_).has_value();
}

std::unique_ptr<ApiVip> ApiVip::start(Platform& machine,
                                      const Layout& layout,
                                      store::Store& store,
                                      proxy::VipReporter& reporter) {
  // A server on loopback never had it, and may share the machine with one that does.
  if (!is_loopback(layout.bind_address)) static_cast<void>(machine.redirect().remove());
  return layout.api_vip ? std::make_unique<ApiVip>(machine, layout, store, reporter) : nullptr;
}

ApiVip::ApiVip(Platform& machine,
               const Layout& layout,
               store::Store& store,
               proxy::VipReporter& reporter)
    : redirect_(machine.redirect()),
      layout_(layout),
      health_(store),
      announcer_({machine.clock(), machine.frames(), machine.host_network(), health_, kApiDoubt,
                  this, &reporter}) {
  announcer_.set_addresses({*layout.api_vip});
}

ApiVip::~ApiVip() {
  announcer_.resign();
}

void ApiVip::on_host_changed() {
  announcer_.on_host_changed();
  if (holds_) on_holding(true);
}

void ApiVip::on_holding(bool holds) {
  holds_ = holds;
  const Ip listener = layout_.bind_address.is_any() ? layout_.node_ip : layout_.bind_address;
  const Result<> done =
      holds ? redirect_.apply(*layout_.api_vip, listener, layout_.port) : redirect_.remove();
  if (!done)
    LOG(kError, "daemon: cannot change the rule for api-vip", kv("error", done.error().message));
}

}  // namespace coracle::daemon
