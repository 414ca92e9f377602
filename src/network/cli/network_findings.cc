// SPDX-License-Identifier: GPL-2.0-or-later
#include "network/cli/network_findings.h"

#include "base/bytes.h"
#include "cluster/network_files.h"
#include "json/tree.h"
#include "network/api/overlap.h"
#include "network/node/links/foreign_configuration.h"
#include "network/node/links/network_reconciler.h"
#include "port/linux/disk.h"
#include "port/linux/netlink/links.h"
#include "port/linux/random.h"

namespace coracle::cli {

namespace {

// A device that has joined uses the cluster's ranges, whatever its own options say.
std::vector<Cidr> ranges_in_use(const Config& config, std::string_view member, std::string text) {
  for (const char* file : {"/agent.json", cluster::kFoundedFile, cluster::kJoinedFile}) {
    const Result<std::string> saved =
        port_linux::RealDisk().read_file(config.data_dir + file, 1 << 20);
    json::Tree tree;
    if (const Result<json::Node> root = tree.parse(saved ? *saved : "{}"))
      text = std::string((*root)[member].string(text));
  }
  const std::optional<Networks> networks = parse_networks(text);
  return networks ? ranges_of(*networks) : std::vector<Cidr>();
}

}  // namespace

void check_host_network(const Config& config, std::vector<port_linux::Finding>& findings) {
  port_linux::RouteLinks host;
  std::vector<Cidr> ranges = ranges_in_use(config, "clusterCidr", config.cluster_cidr);
  port_linux::RealDisk disk;
  port_linux::KernelRandom random;
  for (const Cidr& range : cluster::cached_pod_ranges(disk, random, config.data_dir))
    ranges.push_back(range);
  port_linux::Finding firewall{"firewall", "", false, true, {}, {}};
  for (const Cidr& pods : ranges) {
    const Result<std::string> chain = host.find_forward_drop(pods, config.bridge);
    if (!chain || chain->empty()) continue;
    firewall.present = false;
    firewall.detail = join({"the chain \"", *chain, "\" drops the traffic of Pods"});
    firewall.remedy = node::forward_drop_remedy(config.bridge);
  }
  findings.push_back(std::move(firewall));
  for (const Cidr& range : ranges_in_use(config, "serviceCidr", config.service_cidr))
    ranges.push_back(range);
  port_linux::Finding apart{"address ranges", "", false, true, {}, {}};
  const Result<port::NetworkState> state = host.read_state();
  for (const Cidr& range : state ? ranges : std::vector<Cidr>()) {
    const std::optional<node::Overlap> overlap = node::find_overlap(*state, config.bridge, range);
    if (!overlap) continue;
    apart.present = false;
    apart.detail = join({range.text(), " overlaps ", overlap->text});
    apart.remedy =
        "renumber that network, or create the cluster with another cluster-cidr and service-cidr";
  }
  findings.push_back(std::move(apart));
  ranges.emplace_back(node::kProvisionalPodRange);
  const std::string foreign =
      state ? node::find_foreign_configuration(*state, config.bridge, ranges) : "";
  findings.push_back({"network manager", "", false, foreign.empty(), foreign,
                      std::string(foreign.empty() ? "" : node::kForeignConfigurationRemedy)});
}

}  // namespace coracle::cli
