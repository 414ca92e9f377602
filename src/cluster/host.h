// SPDX-License-Identifier: GPL-2.0-or-later
// The port interfaces of the machine that this module runs on. Host is a cheap
// reference to a port_linux::Machine, or to any other type with the same member functions.
#pragma once

#include <concepts>

#include "port/clock.h"
#include "port/disk.h"
#include "port/jobs.h"
#include "port/links.h"
#include "port/net.h"
#include "port/random.h"

namespace coracle::cluster {

class Host {
 public:
  template <class Machine>
  requires(!std::same_as<Machine, Host>)
      Host(Machine& machine)  // NOLINT(google-explicit-constructor): it stands in for a reference
      : clock_(&machine.clock()),
        random_(&machine.random()),
        network_(&machine.network()),
        disk_(&machine.disk()),
        queues_(&machine.queues()),
        links_(&machine.links()) {}

  port::Clock& clock() const { return *clock_; }
  port::Random& random() const { return *random_; }
  port::Network& network() const { return *network_; }
  port::Disk& disk() const { return *disk_; }
  port::JobQueues& queues() const { return *queues_; }
  port::JobQueue& queue(port::QueueName name) const { return queues_->queue(name); }
  port::Links& links() const { return *links_; }

 private:
  port::Clock* clock_;
  port::Random* random_;
  port::Network* network_;
  port::Disk* disk_;
  port::JobQueues* queues_;
  port::Links* links_;
};

}  // namespace coracle::cluster
