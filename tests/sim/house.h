// SPDX-License-Identifier: GPL-2.0-or-later
// The server of one node as the daemon builds it, on a simulated machine: every room from the store
// to the HTTPS port, without the node agent and the proxy.
#pragma once

#include <memory>
#include <vector>

#include "apiserver/local_client.h"
#include "apiserver/server.h"
#include "base/result.h"
#include "controllers/runner/runner.h"
#include "http/server.h"
#include "port/sim/world.h"
#include "scheduler/scheduler.h"
#include "store/store.h"
#include "tests/sim/fleet.h"
#include "tests/sim/gauges.h"
#include "tests/sim/history.h"

namespace coracle::sim {

inline constexpr uint16_t kApiPort = 6443;

class House final : controllers::Signer {
 public:
  House(port_sim::Machine& machine, History& history);
  ~House() { demolish(); }

  void use_options(store::StoreOptions options) { options_ = std::move(options); }
  Result<> open();
  Result<> close();  // an orderly stop
  void demolish();   // the process dies
  // Nobody leads until lead(): what controllers and scheduler have sent is applied, but nobody
  // remembers why, and what changes meanwhile reaches them only through the state.
  void lose_lead();
  void lead();

  bool is_open() const { return rooms_ != nullptr; }
  uint64_t life() const { return life_; }
  store::Store& store() { return *rooms_->store; }
  apiserver::ApiServer& api() { return *rooms_->api; }
  apiserver::LocalClient& node_client(size_t number) { return *rooms_->node_clients[number]; }
  bool controllers_idle() const { return rooms_->controllers->idle(); }

 private:
  // In floor order: destroyed in reverse.
  struct Rooms {
    std::unique_ptr<port::JobQueue> log_queue;
    std::unique_ptr<port::JobQueue> database_queue;
    std::unique_ptr<store::Store> store;
    std::unique_ptr<apiserver::ApiServer> api;
    std::unique_ptr<Gauges> gauges;
    std::unique_ptr<apiserver::LocalClient> controller_client;
    std::unique_ptr<apiserver::LocalClient> scheduler_client;
    std::vector<std::unique_ptr<apiserver::LocalClient>> node_clients;
    std::unique_ptr<controllers::Runner> controllers;
    std::unique_ptr<scheduler::Scheduler> scheduler;
    std::unique_ptr<http::Server> http;
    ~Rooms();
  };
  void on_node_alive(std::string_view node) { rooms_->controllers->heard_of(node); }
  // The key of the tests' authority is not kept: everybody gets the same certificate.
  Result<std::string> sign(const pki::CertificateOptions&, std::string_view) override;
  Result<> build(Rooms& rooms);
  Result<> open_door(Rooms& rooms);

  port_sim::Machine& machine_;
  History& history_;
  // Outlives the server, so that clients resume their sessions: handshakes would be half of what a
  // world costs.
  std::shared_ptr<const http::TlsServerContext> tls_;
  store::StoreOptions options_;
  std::unique_ptr<Rooms> rooms_;
  uint64_t life_ = 0;
  Handle subscription_;
};

}  // namespace coracle::sim
