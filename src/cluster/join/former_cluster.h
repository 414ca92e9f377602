// SPDX-License-Identifier: GPL-2.0-or-later
// Keeps a server that has forgotten its cluster from running a second one: a first server that was
// reflashed, or restored from an image that was taken before the others joined.
//
// What a search has found is kept in <data-dir>/found-cluster.json until this server has joined.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>

#include "base/backoff.h"
#include "base/callback.h"
#include "cluster/identity.h"
#include "cluster/join/join_site.h"
#include "cluster/report/node_warnings.h"
#include "cluster/search/cluster_search.h"
#include "store/store.h"

namespace coracle::cluster {

// Before plan_server_start(). Acts on what an earlier search has found, and returns whether this
// start must search first. With --force, clusters on the network are ignored from then on.
Result<bool> prepare_search(Host host, const Config& config);
// If a cluster expects this new server, sets `config.join`, or fails with the command to use.
Result<> use_search_result(port::Disk& disk, Config& config, std::optional<FoundCluster> found);

// The server that a search has found, for a store that knows no other member.
std::optional<port::Endpoint> found_server(port::Disk& disk, const std::string& data_dir);
Result<> forget_found_cluster(port::Disk& disk, const std::string& data_dir);

// Searches, less and less often, while a running server is the only member: the other servers may
// be switched on later. If they expect it, `on_found` must restart the server, provided
// that nothing is lost by that. Otherwise it warns, and admits no device.
class FormerClusterWatch final : port::Alarm {
 public:
  struct Parts {
    Host host;
    port::DatagramNetwork& network;
    store::Membership& membership;
    api::Client& client;
    JoinSite& joins;
    const Identity& identity;
    const Config& config;
    bool is_first_start;
  };
  FormerClusterWatch(const Parts& parts, Callback<> on_found);
  FormerClusterWatch(const FormerClusterWatch&) = delete;
  FormerClusterWatch& operator=(const FormerClusterWatch&) = delete;

  // Former peers keep calling the member that they miss, also from beyond a router.
  void on_refused_caller(const std::string& host);
  // The only member knows all that were ever admitted, unless its card is an older image.
  void on_unknown_member(const std::string& host);

 private:
  void on_search_ended(const std::optional<FoundCluster>& found);
  void on_standing() { search(); }
  void on_alarm(port::Timer&) override { search(); }
  void search();
  void on_expected_elsewhere(const FoundCluster& found);
  void refuse_joins(const FoundCluster& found);
  void end_warning();
  bool is_unused() const;
  void restart_with(const FoundCluster& found);
  port::JobQueue& job_queue() const { return parts_.host.queue(port::QueueName::kNodeState); }

  const Parts parts_;
  Callback<> on_found_;
  const Mono started_;
  ClusterSearch search_;
  NodeWarnings warnings_;
  std::unique_ptr<port::Timer> next_;
  Backoff backoff_{seconds(1), minutes(10)};
  std::map<std::string, int> callers_;  // with the searches that each has caused
  std::string unknown_member_;          // its host
  bool has_warned_ = false;
  bool is_deferred_ = false;  // as the file says
  bool is_settled_ = false;   // It has joined, or is meant to be a cluster of its own.
  port::JobHandle restarting_;
  Handle subscription_;
};

}  // namespace coracle::cluster
