// SPDX-License-Identifier: GPL-2.0-or-later
// What the device allocator and the node agent know of each other.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "api/object.h"

namespace coracle::node {

struct DeviceReadiness {
  enum class State : uint8_t {
    kReady,
    kPending,      // a call or a sync is under way
    kUnavailable,  // `message` says why
  };
  State state = State::kReady;
  std::string message = {};
};

class DeviceHost {
 public:
  virtual ~DeviceHost() = default;
  // The Pods that run or will run here, the oldest first.
  virtual std::vector<api::ObjectRef> active_pods() const = 0;
  // None of its containers runs, and none will start.
  virtual bool has_ended(std::string_view pod_uid) const = 0;
  virtual bool is_running(std::string_view pod_uid, std::string_view container) const = 0;
  virtual std::string name_of(std::string_view pod_uid) const = 0;  // "namespace/name"
  virtual void wake_pods() = 0;
  virtual void on_capacity_changed() = 0;
};

}  // namespace coracle::node
