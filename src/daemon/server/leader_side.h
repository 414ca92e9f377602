// SPDX-License-Identifier: GPL-2.0-or-later
// What runs on one server of the cluster only, the leader: controllers, scheduler, and the list of
// ready API servers behind default/kubernetes. Leases in kube-system show who it is.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <vector>

#include "api/network/address_pool.h"
#include "api/writer.h"
#include "apiserver/local_client.h"
#include "budget/shares.h"
#include "cluster/host.h"
#include "cluster/server_readiness.h"
#include "cluster/tokens/first_token_window.h"
#include "controllers/runner/runner.h"
#include "controllers/usage_metrics.h"
#include "scheduler/scheduler.h"
#include "store/store.h"

namespace coracle::daemon {

struct LeaderOptions {
  std::string node_name;
  pki::KeyAndCertificate authority;
  std::string cluster_cidr;
  std::vector<scheduler::Profile> profiles = {};
  bool balances = true;       // nodes stand in for load balancers
  bool is_agentless = false;  // it hands leadership to a server that has an agent
  api::AddressPool pool = {};
  api::ListenerPorts listeners = {};
  size_t plan_bytes_max = SIZE_MAX;
  size_t queue_bytes_max = SIZE_MAX;
  size_t scheduler_window_bytes_max = SIZE_MAX;
  bool is_paused = false;  // the controllers and the scheduler
};

class LeaderSide final : port::TurnEnd, port::Alarm, controllers::Signer {
 public:
  LeaderSide(cluster::Host machine,
             store::Store& store,
             apiserver::ApiServer& api,
             api::Usages& usages,
             LeaderOptions options);
  ~LeaderSide();
  LeaderSide(const LeaderSide&) = delete;
  LeaderSide& operator=(const LeaderSide&) = delete;

  void start();  // from now on it follows elections
  void stop();
  void note_memory_use(budget::Shares& shares) const;
  void limit_plan_memory(size_t bytes) { controllers_.limit_plan_memory(bytes); }
  void retry_refused_creates() { controllers_.retry_now(); }

 private:
  struct ServerRecord {
    bool has_agent = false;
    std::string forwarded;
  };

  void on_standing() { clock_.at_turn_end(*this); }
  void on_node_alive(std::string_view node) { controllers_.heard_of(node); }
  void on_change(const api::Change& change);
  void on_turn_end() override;
  void on_alarm(port::Timer&) override { clock_.at_turn_end(*this); }
  Result<std::string> sign(const pki::CertificateOptions& options,
                           std::string_view public_key) override {
    return pki::certify_der(options, public_key, options_.authority, random_);
  }
  void recall_ready_servers();
  void publish_servers();
  const ServerRecord& record_of(const store::Member& member);
  void hand_over_if_unsuited();
  void on_membership(const Result<>&) {}
  bool holds_lease(std::string_view name) const;
  void publish_leases();
  void publish_leader(std::string_view name);
  api::Call create_or_patch(const api::Kind& kind,
                            std::string_view ns,
                            std::string_view name,
                            std::string body) const;
  void write_addresses(const api::Kind& kind, std::string body);

  port::Clock& clock_;
  port::Random& random_;
  store::Store& store_;
  const LeaderOptions options_;
  apiserver::LocalClient controller_client_;
  apiserver::LocalClient scheduler_client_;
  apiserver::LocalClient own_client_;
  controllers::UsageMetrics metrics_;
  controllers::Runner controllers_;
  scheduler::Scheduler scheduler_;
  std::optional<cluster::FirstTokenWindow> first_token_;  // while it leads
  std::unique_ptr<port::Timer> poll_;
  cluster::ServerReadiness readiness_;
  std::string published_;         // the servers as last submitted; empty: to be written again
  bool holds_leases_ = false;     // known since they last changed
  bool keeps_endpoints_ = false;  // it has had other members or a port forward while it led
  raft::Term announced_ = 0;      // in the log
  raft::Term counted_term_ = 0;
  std::map<raft::NodeId, ServerRecord> records_;  // read since they last changed
  uint64_t first_commit_ = 0;                     // of this term
  Mono transfer_not_before_;
  bool started_ = false;
  bool leading_ = false;
  api::Writer lease_writer_{
      own_client_, clock_, {{seconds(10), seconds(10)}}, [this] { clock_.at_turn_end(*this); }};
  api::Writer address_writer_{
      own_client_,
      clock_,
      {{seconds(1), seconds(1)}, "daemon: cannot publish the API server addresses"},
      [this] { clock_.at_turn_end(*this); }};
  Handle member_change_;
  Handle subscription_;
};

}  // namespace coracle::daemon
