// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/host/node_context.h"

namespace coracle::node {

NodeContext::NodeContext(api::Client& api_client,
                         const AgentPorts& agent_ports,
                         AgentOptions agent_options)
    : NodeFiles{agent_ports.disk, agent_options.data_directory, agent_options.run_directory,
                agent_options.log_link_directory, agent_options.cri != nullptr},
      client(api_client),
      ports(agent_ports),
      options(std::move(agent_options)),
      machine(read_machine(disk, options.has_secret_cmdline)),
      node_ip(options.node_ip),
      is_confirmed(options.is_confirmed),
      events(client, ports.clock, ports.random, {"kubelet", options.node_name}),
      cgroups(disk, options.cgroup_mount, options.cgroup_parent) {}

}  // namespace coracle::node
