// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/surroundings.h"

#include "storage/node/local/kept_store.h"

namespace coracle::node {

ImageOptions image_options(port::Disk& disk, const AgentOptions& options) {
  return {.directory = options.data_directory + "/images",
          .firmware_directory = options.firmware_images,
          .import_directory = options.data_directory + "/import",
          .platform = read_platform(disk),
          .registries = options.registries,
          .collection = options.image_collection,
          .eviction = options.eviction,
          .spare = std::make_shared<KeptStore>(disk, options)};
}

Surroundings::Surroundings(api::Client& api_client,
                           const AgentPorts& agent_ports,
                           AgentOptions agent_options)
    : NodeFiles{agent_ports.disk, agent_options.data_directory, agent_options.run_directory,
                agent_options.log_link_directory, agent_options.cri != nullptr},
      client(api_client),
      ports(agent_ports),
      options(std::move(agent_options)),
      machine(read_machine(disk, options.has_secret_cmdline)),
      node_ip(options.node_ip),
      events(client, ports.clock, ports.random, {"kubelet", options.node_name}),
      registration(client, ports.clock, disk, ports.links, options),
      pods(client, ports.clock, options.node_name),
      steps(ports.clock),
      pod_trees(ports.clock),
      running(ports.clock, disk, ports.queues, data_directory, pods),
      gate(ports.clock, pods, running, options.is_confirmed),
      health(ports, options, pods, registration),
      crun(disk, ports.sandboxes, options.runtime_version, options.runtime),
      runtime(options.cri != nullptr ? *options.cri : crun),
      image_users(pods.all(), registration, client, events, options.node_name),
      images({ports.clock, disk, ports.random, ports.queues},
             image_options(disk, options),
             image_users),
      cgroups(disk, options.cgroup_mount, options.cgroup_parent),
      addresses(options.pod_cidr),
      link_names(options.bridge, options.has_connman_link_names),
      link_removals(ports.queues.create("pod-links", port::Priority::kNormal)) {}

}  // namespace coracle::node
