// SPDX-License-Identifier: GPL-2.0-or-later
// The reactor that keeps the kernel's Service table as the API wants it: Change -> dirty Services
// -> at the end of the turn one transaction. Owned by the daemon, one per node.
#pragma once

#include <map>
#include <optional>
#include <set>
#include <vector>

#include "api/client.h"
#include "api/event_recorder.h"
#include "api/pacer.h"
#include "network/api/listeners.h"
#include "network/node/proxy/local_pods.h"
#include "network/node/proxy/rule_shares.h"
#include "network/node/proxy/slice_index.h"
#include "port/clock.h"
#include "port/packet_filter.h"

namespace coracle::proxy {

struct ProxyOptions {
  Networks service_cidr;
  Networks pod_cidr;
  std::string pod_link;  // leads to the pods of this node
  std::string node_name;
  // What this node serves itself, whatever Services say of the same ports: the cluster DNS.
  std::vector<port::VirtualService> own;
  api::EventRecorder* events = nullptr;  // for Services that exceed their budget
  std::optional<Ip> gateway = {};        // the primary address of pod_link
  uint64_t rule_bytes_max = UINT64_MAX;  // memory for the rules of all Services
  api::ListenerPorts listeners = {};
  std::vector<Ip> node_ips = {};
  std::optional<Ip> api_vip = {};
};

class ServiceProxy final : port::TurnEnd, port::Alarm {
 public:
  ServiceProxy(api::Client& client,
               port::Clock& clock,
               port::PacketFilter& filter,
               ProxyOptions options);
  ServiceProxy(const ServiceProxy&) = delete;
  ServiceProxy& operator=(const ServiceProxy&) = delete;

  // Reads all Services once and programs them; follows changes from then on.
  void start();
  // The host's network or nftables changed. No cluster IP takes the place of `host_addresses`.
  void repair(std::vector<Ip> host_addresses);
  // Host ports lead to these addresses: a Pod's status is outdated while no server takes writes.
  void on_local_pods_changed(const std::vector<LocalPod>& pods);
  std::string problem() const;  // why the kernel lacks the current rules; empty: it has them
  Wall last_update() const { return last_update_; }  // of the rules
  const SliceIndex& slices() const { return slices_; }

 private:
  // Each has rules of its own, which the kernel may refuse without harm to the other's.
  struct Family {
    Cidr service_cidr;
    Cidr pod_cidr;
    std::unique_ptr<port::Timer> again;
    std::string error = {};
    std::set<port::VirtualPort> contested = {};  // wanted more than once, as of the last apply()
  };

  struct LocalAddresses {
    std::string uid;
    std::vector<Ip> addresses;
  };

  void on_change(const api::Change& change);
  void on_turn_end() override;
  void on_alarm(port::Timer& timer) override;
  void mark(ServiceName service);
  void mark_pod(const api::Object& pod);
  std::vector<port::VirtualService> plan(const ServiceName& name, const api::Object& object);
  bool is_node_address(const Ip& address) const;
  void leave_out_own_ports(const api::Object& object, std::vector<port::VirtualService>& services);
  void report_excess(const api::Object& service, std::string_view why);
  void mark_all();
  void replan_incomplete();
  bool learn_node();
  std::vector<port::ServiceChanges> plan_dirty();  // one for each family
  bool is_served(const Family& family, const port::VirtualPort& at) const;
  bool update(Family& family, const port::ServiceChanges& changes);
  void apply(Family& family);

  api::Client& client_;
  port::Clock& clock_;
  port::PacketFilter& filter_;
  ProxyOptions options_;
  std::set<ServiceName> dirty_;
  std::map<ServiceName, std::vector<port::VirtualService>> planned_;  // Pods: see mark_pod
  RuleShares shares_;
  std::set<ServiceName> incomplete_;  // served in part; planned again when others use less
  std::unique_ptr<port::Timer> replan_;
  api::Pacer pacer_{clock_, *this};
  size_t most_slices_ = 0;  // of one Service that this turn has planned
  std::multimap<ServiceName, LocalAddresses> local_pods_;  // those with host ports
  SliceIndex slices_;
  std::string zone_;           // of this node
  std::vector<Ip> addresses_;  // likewise
  std::vector<Ip> host_addresses_;
  std::vector<Cidr> added_cidrs_;
  std::vector<Family> families_;
  Wall last_update_;
  bool applies_all_ = true;  // at the end of this turn, not only what has changed
  Handle subscription_;
};

}  // namespace coracle::proxy
