// SPDX-License-Identifier: GPL-2.0-or-later
// Which addresses of service-cidr and of added ServiceCIDRs are taken. Rebuilt from the store at
// start; the store's changes keep it right afterwards. A write claims the addresses and node ports
// that it takes (store::Claim), so two Services never get the same one, through whichever servers.
#pragma once

#include <map>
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

class ServiceAddresses final {
 public:
  ServiceAddresses(store::Store& store,
                   port::Random& random,
                   const Networks& ranges,
                   const Networks& pods);
  ServiceAddresses(const ServiceAddresses&) = delete;
  ServiceAddresses& operator=(const ServiceAddresses&) = delete;

  void load();  // once the store is ready
  const Networks& ranges() const { return ranges_; }
  Ip first() const { return ranges_.primary().nth(1); }  // default/kubernetes
  Ip dns() const { return ranges_.primary().nth(10); }   // kube-system/kube-dns

  // Fills in clusterIP, clusterIPs, ipFamilies, ipFamilyPolicy and node ports of a Service, and
  // adds what it takes to `claims`. `old` may be a null Node.
  Result<> fill(json::Node service, json::Node old, std::vector<store::Claim>& claims);

  // Puts a free address or node port into the Service, in place of `value`.
  Result<> reassign(json::Node service, std::string_view value);

  const Allocations<Ip>& addresses() const { return addresses_; }
  const Allocations<uint64_t>& node_ports() const { return node_ports_.allocations(); }

 private:
  struct Range {
    Cidr cidr;
    std::string object;  // the name of its ServiceCIDR; empty: it is configured
  };
  struct Choice {
    Ip address;
    std::string object;  // of its Range
  };
  void on_change(const api::Change& change);
  std::vector<Range> open_ranges(bool six) const;
  bool is_free(const Ip& address, const std::string& owner) const;
  Result<std::vector<Choice>> fill_addresses(json::Node service, json::Node old);
  Result<Choice> check_given(json::Node service,
                             std::string_view address,
                             const std::string& owner) const;
  Result<Choice> find_free(bool six, const std::string& owner);
  void update(const std::string& owner, json::Node before, json::Node after);
  void update_range(const api::Object& object, bool exists);

  store::Store& store_;
  port::Random& random_;
  const Networks ranges_;
  const Networks pods_;
  NodePorts node_ports_;
  Allocations<Ip> addresses_;
  std::map<std::string, std::vector<Cidr>> added_;  // the ServiceCIDRs that give out addresses
  Handle subscription_;
};

}  // namespace coracle::apiserver
