// SPDX-License-Identifier: GPL-2.0-or-later
// The one allocator of a node's devices: those of the option `device`, which Pods get as extended
// resources or through ResourceClaims, and those of device plugins. It supplies the Node's capacity
// and its ResourceSlices, and decides whether a container can start. README.md has the invariants.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "api/client.h"
#include "node/api/container_devices.h"
#include "node/device/checkpoint.h"
#include "node/device/device_host.h"
#include "node/device/device_options.h"
#include "node/device/local_devices.h"
#include "node/device/plugin_registry.h"
#include "node/device/slice_publisher.h"
#include "port/file_watch.h"
#include "port/jobs.h"

namespace coracle::node {

struct DevicePorts {
  port::Clock& clock;
  port::Disk& disk;
  port::Network& network;
  port::JobQueues& queues;
  port::FileWatcher* files;  // may be null without patterns
  budget::Budget& budget;
};

class Devices final : port::FileEvents, port::TurnEnd, port::Alarm {
 public:
  Devices(const DevicePorts& ports, api::Client& client, DeviceOptions options);
  Devices(const Devices&) = delete;
  Devices& operator=(const Devices&) = delete;

  // Once the agent has adopted its Pods, and before any of them starts a container.
  void start(std::unique_ptr<DeviceHost> host);
  void schedule();  // Pods may have ended
  void on_pod_changed(json::Node pod);

  // Whether the container `id` can start now. If so, of() has its devices until the next call.
  // Otherwise DeviceHost::wake_pods() follows when that may have changed.
  DeviceReadiness prepare(json::Node pod, json::Node container, const std::string& id);
  ContainerDevices of(std::string_view pod_uid, std::string_view container) const;

  void put_resources(json::Node capacity, json::Node allocatable) const;

 private:
  struct Request {  // of one container for one extended resource
    json::Node pod;
    std::string uid;
    std::string container;
    std::string resource;
    size_t count = 0;
  };
  struct PluginCall {  // at most one for a container
    std::unique_ptr<grpc::Call> call;
    std::string error;  // of the last one, which is not repeated before `retry_at`
    Mono retry_at;
    std::optional<std::vector<std::string>> preferred;
  };
  using ContainerKey = std::pair<std::string, std::string>;  // Pod UID, container

  // --- devices.cc
  void on_change(const api::Change& change);
  void on_files_changed() override;
  void on_turn_end() override;
  void on_alarm(port::Timer&) override { wake(); }
  void on_plugins_changed();
  void wake();
  void listen_for_plugins();
  void advertise(const std::string& resource);
  void release_ended();
  bool is_local(std::string_view resource) const;
  std::vector<Request> requests_of(json::Node pod, json::Node container) const;
  DeviceAllocation* find(const Request& request);
  // The devices of the Pod's init containers that this one may have too.
  std::vector<std::string> reusable(const Request& request) const;
  void assign(const Request& request, std::vector<std::string> devices);
  bool may_replace(DeviceAllocation& allocation);

  // --- local_allocation.cc
  Result<> allocate_local(json::Node pod);
  Result<> allocate_claim(json::Node pod, json::Node entry);
  Result<> allocate_resource(const Request& request, std::vector<std::string> kept);
  std::set<std::string> claimed_devices() const;
  const LocalDevice* local(std::string_view name) const;
  const DeviceGrant* stale_grant(const LocalDevice& device) const;
  Result<> add_local(json::Node pod, json::Node container);
  Result<> replace_missing(const Request& request);
  Result<> add_local_devices(std::string_view name, const std::vector<std::string>& devices);
  std::vector<PublishedDevice> published_devices() const;

  // --- plugin_allocation.cc
  Result<bool> add_plugin(const Request& request, const std::string& id);  // false: not yet
  Result<bool> choose_from(DevicePlugin& plugin, const Request& request);
  void ask_preference(DevicePlugin& plugin, const Request& request, const grpc::Writer& question);
  void ask_allocate(DevicePlugin& plugin, const Request& request);
  void ask_pre_start(DevicePlugin& plugin, const Request& request, const std::string& id);
  void fail_call(const Request& request, std::string error);
  PluginCall& end_call(const Request& request, std::string_view method, const grpc::Status& status);

  DevicePorts ports_;
  api::Client& client_;
  const DeviceOptions options_;
  std::unique_ptr<DeviceHost> host_;  // from start() on
  DeviceCheckpoint checkpoint_;
  DeviceState& state_ = checkpoint_.state;
  std::vector<LocalDevice> local_;
  std::map<std::string, std::unique_ptr<port::FileWatch>> watches_;
  std::set<std::string>
      wanted_watches_;  // the others end with the turn: one of them may be calling
  std::unique_ptr<SlicePublisher> publisher_;
  std::unique_ptr<PluginRegistry> registry_;

  std::string listen_tried_for_;  // a Pod's UID
  std::map<ContainerKey, PluginCall> calls_;
  std::unique_ptr<port::Timer> replace_timer_;
  ContainerKey prepared_for_;
  ContainerDevices prepared_;
  std::vector<DeviceGrant> prepared_grants_;
  bool must_wake_ = false;
  Handle subscription_;
};

}  // namespace coracle::node
