// SPDX-License-Identifier: GPL-2.0-or-later
// One simulated cluster from one seed: three servers, an agent and the users of their API. The
// functions here block while the world runs; faults.h and recovery.h are written with them.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "port/sim/world.h"
#include "tests/sim/findings.h"
#include "tests/sim/peer_net.h"
#include "tests/sim/servers/agent.h"
#include "tests/sim/servers/api_client.h"
#include "tests/sim/servers/ledger.h"
#include "tests/sim/servers/server.h"
#include "tests/sim/servers/user.h"

namespace coracle::sim {

class Cluster {
 public:
  explicit Cluster(uint64_t seed);

  void form();  // founds it, joins the others, and creates what users rely on
  void add(Device& device, size_t through);  // sometimes with power cuts on the way
  void start(Device& device);                // if it is down

  // False if the condition did not come true, or something else was found wrong meanwhile.
  template <class Condition>
  bool wait_for(Condition condition, Duration limit) {
    return world.run_until([&] { return !findings.none() || condition(); }, limit) &&
           findings.none();
  }
  template <class Condition>
  bool expect(std::string_view what, Duration limit, Condition condition) {
    if (wait_for(condition, limit)) return true;
    findings.add("not within " + std::to_string(limit.ms()) + " ms: " + std::string(what));
    return false;
  }
  void run_for(Duration time) {
    wait_for([] { return false; }, time);
  }
  Duration up_to(Duration most);  // a random time

  Reply call(size_t server, http::Request request, Duration limit = seconds(7));
  Reply call(ApiClient& as, size_t server, http::Request request, Duration limit = seconds(7));
  void create(size_t server, const std::string& path, const std::string& body);  // until it exists

  void heal();      // ends all faults, and waits until the three servers are ready
  size_t leader();  // kServers: none
  Server& server(size_t index) { return *servers[index]; }
  std::vector<Device*> devices();
  bool is_api_endpoint(Server& server) const;
  UserContext user_context();
  // On a laptop whose clock is right.
  std::unique_ptr<ApiClient> make_client(const pki::KeyAndCertificate& own, bool checks_dates);
  Wall right_time() { return world.machine("laptop").clock().wall(); }

  Findings findings;
  port_sim::World world;
  port_sim::Dice& dice = world.dice();
  PeerNet net;
  ClockReports clock_reports;
  Ledger ledger{findings};
  std::vector<std::unique_ptr<Server>> servers;
  std::unique_ptr<Agent> agent;
  std::unique_ptr<ApiClient> client;
  uint64_t power_cuts_in_joins = 0;

 private:
  void connect_client();
  void create_fixtures();

  std::string first_ca_;  // as the founder made it
};

}  // namespace coracle::sim
