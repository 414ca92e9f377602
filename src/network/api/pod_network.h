// SPDX-License-Identifier: GPL-2.0-or-later
// What the node agent and the network components of a node know of each other.
#pragma once

#include <string>
#include <vector>

#include "api/object.h"
#include "base/result.h"
#include "port/links.h"

namespace coracle::node {

// A Pod that has addresses on the bridge, or is about to be connected to it.
struct NetworkedPod {
  std::string ns;
  api::ObjectRef object;    // null while the API's form of an adopted Pod is unknown
  port::PodLink link;       // network_namespace is empty while the sandbox does not answer
  bool is_running = false;  // its link has been created
};

class NetworkedPods {
 public:
  virtual std::vector<NetworkedPod> networked_pods() const = 0;
  virtual void on_network_status() = 0;  // PodNetwork::status() may have changed

 protected:
  ~NetworkedPods() = default;
};

struct NetworkStatus {
  std::string failure;  // not empty: Pods have no network, and the node is not ready
  // Not empty: some traffic is affected. They are shown as the condition NetworkDegraded.
  std::string reason;
  std::string message;
  bool is_encrypted = false;
};

class PodNetwork {
 public:
  // Called before the link of a Pod is created, when networked_pods() already lists that Pod.
  // After an error the Pod must not be connected.
  virtual Result<> prepare_for_pod() = 0;
  virtual NetworkStatus status() const = 0;

 protected:
  ~PodNetwork() = default;
};

}  // namespace coracle::node
