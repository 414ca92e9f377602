// SPDX-License-Identifier: GPL-2.0-or-later
// Simulated devices, and an administrator who uses their API. The functions run the world.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "cluster/api_call.h"
#include "tests/unit/daemon/simulated_device.h"

namespace coracle::daemon {

class SimulatedCluster {
 public:
  explicit SimulatedCluster(uint64_t seed = 1);

  // It is not started. The first device creates the cluster, and the others join through it.
  SimulatedDevice& add(const std::string& role);
  SimulatedDevice& operator[](size_t index) { return *devices_[index]; }
  void form(size_t servers, size_t agents = 0);

  // They are empty when it is true, and otherwise say what is wrong.
  std::string await_health(SimulatedDevice& device);
  std::string await_voters(size_t count);  // and no other member

  cluster::ApiResponse request(SimulatedDevice& server,
                               const std::string& method,
                               const std::string& path,
                               const std::string& body = {});
  bool write(SimulatedDevice& server, const std::string& name);  // a ConfigMap
  bool has(SimulatedDevice& server, const std::string& name);
  std::string get(SimulatedDevice& server,
                  const std::string& path,
                  std::initializer_list<std::string_view> field);
  std::string term(SimulatedDevice& server);  // of the leader

  port_sim::World world;

 private:
  SimulatedPorts laptop_{world.machine("laptop")};
  std::vector<std::unique_ptr<SimulatedDevice>> devices_;
};

}  // namespace coracle::daemon
