// SPDX-License-Identifier: GPL-2.0-or-later
#include "nodeapi/stats/node_pages.h"

#include <algorithm>

#include "api/monitoring/process_metrics.h"
#include "api/ports.h"
#include "api/quantity.h"
#include "base/bytes.h"
#include "base/limits.h"
#include "http/gzip.h"
#include "nodeapi/stats/cadvisor_metrics.h"
#include "nodeapi/stats/kubelet_metrics.h"
#include "nodeapi/stats/summary.h"

namespace coracle::nodeapi {

namespace {

constexpr std::string_view kPagePaths =
    "/configz /metrics /metrics/cadvisor /metrics/probes /metrics/resource /metrics/slis /pods "
    "/runningpods /stats/summary";

std::string_view page_of(std::string_view path) {
  return path.substr(0, path.find_last_not_of('/') + 1);
}

void write_eviction_thresholds(const node::NodeContext& around,
                               const node::NodeHealth& health,
                               json::Node into) {
  constexpr std::string_view kSignalNames[node::kSignals] = {"memory.available", "nodefs.available",
                                                             "nodefs.inodesFree", "pid.available"};
  port::Disk& disk = around.ports.disk;
  port::Space space;
  if (!health.disk_blocks_callers()) {
    if (const Result<port::Space> found = disk.space(around.options.data_directory)) space = *found;
  }
  const uint64_t totals[node::kSignals] = {static_cast<uint64_t>(around.machine.memory_bytes),
                                           space.total, space.inodes, node::process_ids(disk).most};
  for (size_t at = 0; at < node::kSignals; ++at) {
    const node::Threshold& threshold = around.options.eviction[at];
    // With an amount as well, the smaller one is in force.
    const std::string text = threshold.percent && !threshold.amount
                                 ? std::to_string(*threshold.percent) + "%"
                                 : std::to_string(node::limit_of(threshold, totals[at]));
    into.set(kSignalNames[at], std::string_view(text));
  }
}

}  // namespace

NodePages::NodePages(node::Agent& agent)
    : agent_(agent),
      claims_(agent, StorageStats::Scope::kClaims),
      storage_(agent, StorageStats::Scope::kAll) {}

bool NodePages::takes(std::string_view path) {
  return has_word(kPagePaths, ' ', page_of(path));
}

Result<> NodePages::answer(const http::Request& request, http::Response& response) {
  if (request.method != "GET") return fail(Code::kMethodNotAllowed, "method not allowed");
  const node::NodeContext& around = agent_.context();
  const std::string_view page = page_of(request.path);
  std::string body;
  if (page == "/metrics") {
    claims_.refresh();
    body = kubelet_metrics(agent_, claims_);
  } else if (page == "/metrics/cadvisor") {
    body = cadvisor_metrics(sample_node(around, agent_.actors()), around.machine);
  } else if (page == "/metrics/probes") {
    body = probe_metrics(agent_.actors());
  } else if (page == "/metrics/resource") {
    body = node::resource_metrics_text(agent_.usage());
  } else if (page == "/metrics/slis") {
    const api::HealthCheck checks[] = {{"ping", "healthz"}};
    body = api::sli_metrics(checks);
  } else if (page == "/stats/summary") {
    body = summary(request);
  } else if (page == "/runningpods") {
    body = running_pod_list();
  } else {
    body = page == "/pods" ? pod_list() : configuration();
  }
  std::vector<http::Header> headers;
  if (body.size() > http::kGzipBytesMin && http::accepts_gzip(request.header("accept-encoding"))) {
    body = http::gzip(body);
    headers = {{"content-encoding", "gzip"}, {"vary", "Accept-Encoding"}};
  }
  response.answer(200, page.starts_with("/metrics") ? metrics::kContentType : "application/json",
                  body, headers);
  return {};
}

std::string NodePages::summary(const http::Request& request) {
  for (const auto& [name, value] : http::parse_query(request.query)) {
    if (name == "only_cpu_and_memory" && value == "true") return node::summary_text(agent_.usage());
  }
  storage_.refresh();
  const NodeSample sample = sample_node(agent_.context(), agent_.actors());
  return full_summary({agent_.context(), agent_.health(), sample, storage_, meter_});
}

std::string NodePages::pod_list() const {
  std::string text = R"({"kind":"PodList","apiVersion":"v1","metadata":{},"items":[)";
  for (const auto& [uid, actor] : agent_.actors()) {
    if (!actor->object() || actor->record().gone) continue;
    if (!text.ends_with('[')) text += ',';
    actor->object()->write_to(text);
  }
  return text + "]}\n";
}

// What runs, even if the API no longer has it. As in the kubelet, only names and images.
std::string NodePages::running_pod_list() const {
  json::Tree tree;
  const json::Node list = tree.make_object();
  list.set("kind", "PodList");
  list.set("apiVersion", "v1");
  list.object("metadata");
  const json::Node items = list.array("items");
  for (const auto& [uid, actor] : agent_.actors()) {
    const node::PodRecord& record = actor->record();
    if (std::ranges::none_of(record.containers, &node::ContainerState::alive)) continue;
    const json::Node pod = items.append_object();
    pod.object("metadata").set("name", std::string_view(record.name));
    pod.object("metadata").set("namespace", std::string_view(record.ns));
    pod.object("metadata").set("uid", std::string_view(uid));
    for (const node::ContainerState& state : record.containers) {
      if (!state.alive()) continue;
      const json::Node container = pod.object("spec").array("containers").append_object();
      container.set("name", std::string_view(state.name));
      container.set("image", std::string_view(state.image));
    }
  }
  return json::write(list);
}

// The fields of a KubeletConfiguration that have a counterpart here.
std::string NodePages::configuration() const {
  const node::AgentOptions& options = agent_.context().options;
  json::Tree tree;
  const json::Node config = tree.make_object().object("kubeletconfig");
  const auto set = [](json::Node into, std::string_view name, const std::string& text) {
    if (!text.empty()) into.set(name, std::string_view(text));
  };
  config.set("kind", "KubeletConfiguration");
  config.set("apiVersion", "kubelet.config.k8s.io/v1beta1");
  config.set("enableServer", true);
  config.set("port", int64_t{api::kAgentPort});
  config.object("authentication").object("anonymous").set("enabled", false);
  config.object("authentication").object("webhook").set("enabled", true);
  config.object("authorization").set("mode", "Webhook");
  set(config, "clusterDomain", options.cluster_domain);
  if (!options.cluster_dns.empty())
    config.array("clusterDNS").append(std::string_view(options.cluster_dns));
  set(config, "resolvConf", options.resolv_conf);
  set(config, "podCIDR", options.pod_cidr.text());
  config.set("maxPods", options.pods_max);
  config.set("cgroupDriver", "cgroupfs");
  config.set("cgroupsPerQOS", true);
  if (!options.log_link_directory.empty())
    set(config, "podLogsDir", options.log_link_directory + "/pods");
  set(config, "containerLogMaxSize", api::bytes_quantity(int64_t{limits::kLogBytesMax}));
  config.set("containerLogMaxFiles", int64_t{limits::kLogFilesMax});
  const json::Node reserved = config.object("systemReserved");
  set(reserved, "cpu", api::millis_quantity(options.reserved_cpu_millis));
  set(reserved, "memory", api::bytes_quantity(options.reserved_memory_bytes));
  write_eviction_thresholds(agent_.context(), agent_.health(), config.object("evictionHard"));
  for (const std::string& pattern : options.allowed_unsafe_sysctls)
    config.array("allowedUnsafeSysctls").append(std::string_view(pattern));
  return json::write(tree.root());
}

}  // namespace coracle::nodeapi
