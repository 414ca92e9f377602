// SPDX-License-Identifier: GPL-2.0-or-later
// Which addresses of the Service CIDRs, one a family, are taken. Rebuilt from the store at start;
// the store's changes keep it right afterwards. A write claims the addresses and node ports that it
// takes (store::Claim), so two Services never get the same one, through whichever servers.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "api/client.h"
#include "api/schema/errors.h"
#include "apiserver/resources/node_ports.h"
#include "base/ip.h"
#include "json/tree.h"
#include "store/store.h"

namespace coracle::apiserver {

class ServiceAddresses final : public api::Feed {
 public:
  ServiceAddresses(store::Store& store, port::Random& random, const Networks& ranges);
  ~ServiceAddresses();
  ServiceAddresses(const ServiceAddresses&) = delete;
  ServiceAddresses& operator=(const ServiceAddresses&) = delete;

  void load();  // once the store is ready
  const Networks& ranges() const { return ranges_; }
  Ip4 first() const { return {ranges_.four.network().value + 1}; }  // default/kubernetes
  Ip4 dns() const { return {ranges_.four.network().value + 10}; }   // kube-system/kube-dns

  // Fills in clusterIP, clusterIPs, ipFamilies, ipFamilyPolicy and node ports of a Service, and
  // adds what it takes to `claims`. `old` may be a null Node.
  Result<> fill(json::Node service, json::Node old, std::vector<store::Claim>& claims);

  const Allocations& addresses() const { return addresses_; }
  const Allocations& node_ports() const { return node_ports_.allocations(); }
  std::string address_text(uint64_t value) const;  // of a value of addresses()

 private:
  void on_change(const api::Change& change) override;
  Result<std::vector<std::string>> fill_addresses(json::Node service, json::Node old);
  Result<std::string> check_given(json::Node service,
                                  std::string_view address,
                                  const std::string& owner) const;
  Result<std::string> find_free(bool six, const std::string& owner);
  void update(const std::string& owner, json::Node before, json::Node after);
  std::optional<uint64_t> place(const std::optional<Ip>& address) const;

  store::Store& store_;
  port::Random& random_;
  const Networks ranges_;
  NodePorts node_ports_;
  Allocations addresses_;  // by place()
};

}  // namespace coracle::apiserver
