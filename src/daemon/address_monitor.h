// SPDX-License-Identifier: GPL-2.0-or-later
// Reports when the node should take another address. Its certificates, its Node and the member list
// all name the address, so the daemon then restarts.
#pragma once

#include "api/client.h"
#include "cluster/host.h"
#include "config/address_check.h"
#include "config/layout.h"
#include "daemon/role.h"

namespace coracle::daemon {

class AddressMonitor final {
 public:
  AddressMonitor(cluster::Host host,
                 const Config& config,
                 const Layout& layout,
                 api::Client& client,
                 LifecycleInputs& inputs)
      : client_(client),
        watch_({config, host.clock(), host.disk(), host.queue(port::QueueName::kNodeState),
                host.links(), client.state()},
               layout.node_name,
               layout.chosen_address,
               [&inputs] { inputs.post(Input::kAddressChanged); }),
        check_(host.clock(), host.links(), config, layout) {
    subscription_ += client_.subscribe({this, &AddressMonitor::on_change});
  }
  AddressMonitor(const AddressMonitor&) = delete;
  AddressMonitor& operator=(const AddressMonitor&) = delete;

  void on_links_changed() { watch_.check(); }

 private:
  void on_change(const api::Change& change) { watch_.observe(change); }

  api::Client& client_;
  AddressWatch watch_;
  AddressCheck check_;
  Handle subscription_;
};

}  // namespace coracle::daemon
