// SPDX-License-Identifier: GPL-2.0-or-later
// The connection to one device plugin (API v1beta1), and the devices that it lists.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <string_view>

#include "base/callback.h"
#include "base/result.h"
#include "grpc/client.h"
#include "node/api/container_devices.h"
#include "port/clock.h"
#include "port/disk.h"
#include "port/net.h"

namespace coracle::node {

class DevicePlugin final : grpc::StreamListener, port::Alarm {
 public:
  DevicePlugin(port::Clock& clock,
               port::Network& network,
               std::string resource,
               const std::string& socket,
               Callback<> on_change);

  // It has listed its devices, and its stream has not ended. Otherwise it has no devices.
  bool is_connected() const { return is_connected_; }
  const std::map<std::string, bool>& devices() const { return devices_; }  // ID -> healthy
  bool is_healthy(const std::string& id) const;
  bool needs_pre_start() const { return needs_pre_start_; }
  bool has_preferences() const { return has_preferences_; }
  grpc::Channel& channel() { return channel_; }

 private:
  void ask_for_options();
  void on_options(const grpc::Status& status, grpc::Message options);
  void on_alarm(port::Timer&) override { ask_for_options(); }
  void on_stream_message(grpc::Message message) override;
  void on_stream_end(const grpc::Status& status) override;

  port::Clock& clock_;
  const std::string resource_;
  Callback<> on_change_;
  const Mono connect_until_;
  std::unique_ptr<port::Timer> retry_;
  grpc::Channel channel_;
  std::unique_ptr<grpc::Call> call_;
  std::map<std::string, bool> devices_;
  bool is_connected_ = false;
  bool needs_pre_start_ = false;
  bool has_preferences_ = false;
};

// Adds a ContainerAllocateResponse. It fails if a device file is missing.
Result<> add_plugin_response(port::Disk& disk, grpc::Message response, ContainerDevices& out);

}  // namespace coracle::node
