// SPDX-License-Identifier: GPL-2.0-or-later
// What the daemon tells the node agent once.
#pragma once

#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "base/ip.h"
#include "base/limits.h"
#include "base/time.h"
#include "image/node/registry/registry_session.h"
#include "image/node/store/collector.h"
#include "node/api/pressure.h"
#include "port/block_devices.h"
#include "port/nfs.h"
#include "port/runtime.h"
#include "storage/api/kubelet_directory.h"

namespace coracle::node {

class Attachments;
class Devices;
class PodNetwork;
class Runtime;

inline constexpr Duration kKubeletHeartbeat = seconds(10);

struct AgentOptions {
  std::string node_name;
  std::string hardware_digest;      // empty: unknown
  bool has_secret_cmdline = false;  // see Machine
  std::string data_directory;       // "/var/lib/coracle": pods/ and images/ are made in it
  std::string run_directory;        // "/run/coracle": in memory on a device
  std::string log_link_directory;   // "/var/log": see log_links.h; empty: no links
  Networks pod_cidr;                // of this node; the first address is the bridge's
  std::string bridge = "coracle0";
  bool has_connman_link_names = false;  // for new Pods; see runtime/links.h
  std::string cgroup_parent = "coracle";
  std::string cgroup_mount = "/sys/fs/cgroup";
  int64_t pods_max = limits::kPodsPerNodeMax;
  std::vector<std::pair<std::string, std::string>>
      labels;               // beside kubernetes.io/hostname, os, arch
  std::string taints;       // JSON of spec.taints for a Node that is created; may be empty
  std::string cluster_dns;  // empty: pods use the node's resolver
  std::string cluster_domain = "cluster.local";
  std::string resolv_conf = "/etc/resolv.conf";
  PodNetwork* network = nullptr;  // outlives the agent; null: the agent only sets up the bridge
  // One address, or "192.0.2.1,2001:db8::1"; empty: the first address of port::Links. One that
  // names no IPv6 address gets the first that the links have, if pods have some, too.
  std::string node_ip;
  std::vector<Ip> external_ips;
  port::NfsClient* nfs = nullptr;               // null: NFS claims cannot be exported or imported
  port::BlockDevices* block_devices = nullptr;  // null: kept replicas cannot be recovered
  Devices* devices = nullptr;                   // outlives the agent; null: containers get none
  Attachments* attachments = nullptr;           // outlives the agent; null: no second interfaces
  std::string runtime_version;                  // of crun: "1.8.1"
  std::shared_ptr<port::Runtime> runtime;       // Jobs share it. Null: it has every feature
  Runtime* cri = nullptr;                       // outlives the agent; null: Pods run in crun
  std::string kubelet_version = "v1.36.2";
  int64_t reserved_memory_bytes = 0;  // allocatable = capacity - reserved
  int64_t reserved_cpu_millis = 0;
  std::vector<std::string> allowed_unsafe_sysctls;  // names, and patterns such as "net.*"
  std::string storage_directory() const { return data_directory + "/storage"; }
  std::string kubelet_directory{kKubeletDirectory};  // where it is on the node
  std::string replication;                           // the Node's annotation api::kReplication
  bool monitor_data_disk = false;
  Thresholds eviction = default_thresholds();
  std::string firmware_images;  // a read-only image store; empty: none
  RegistryAccess registries;
  CollectionThresholds image_collection;
  // Between the heartbeats of a node whose servers are elsewhere; 0 on a server.
  Duration remote_heartbeat;
  // The control plane is an ordinary Kubernetes: it reads the Lease's time, and admits any Pod.
  bool has_foreign_server = false;
  // At the start, the client's state comes from servers, not from the memory of an earlier run.
  bool is_confirmed = true;
};

}  // namespace coracle::node
