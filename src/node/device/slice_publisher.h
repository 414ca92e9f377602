// SPDX-License-Identifier: GPL-2.0-or-later
// Keeps this node's ResourceSlices equal to its devices. They form one pool with the node's name.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "api/client.h"
#include "base/backoff.h"
#include "node/device/local_devices.h"
#include "port/clock.h"

namespace coracle::node {

struct PublishedDevice {
  struct Taint {
    std::string_view key;
    std::string value;
  };
  LocalDevice device;
  std::vector<Taint> taints;
};

class PublisherListener {
 public:
  virtual void on_publisher_ready() = 0;  // call publish() again

 protected:
  ~PublisherListener() = default;
};

class SlicePublisher final : port::Alarm {
 public:
  SlicePublisher(api::Client& client,
                 port::Clock& clock,
                 std::string node_name,
                 PublisherListener& listener);
  SlicePublisher(const SlicePublisher&) = delete;
  SlicePublisher& operator=(const SlicePublisher&) = delete;

  // Makes at most one call. `slices` is how many may exist. The caller keeps that number, so that
  // the slices are also removed after a restart without devices, when the node does not watch them.
  void publish(const std::vector<PublishedDevice>& devices, int64_t& slices);

 private:
  void on_answer(uint64_t token, Result<api::ObjectRef> answer);
  void on_alarm(port::Timer&) override { listener_.on_publisher_ready(); }
  bool write(const api::Object& node, int64_t index, json::Node spec);
  void submit(api::CallVerb verb, int64_t index, std::string body);
  std::string name_of(int64_t index) const;

  api::Client& client_;
  port::Clock& clock_;
  const std::string node_name_;
  PublisherListener& listener_;
  std::unique_ptr<port::Timer> retry_;
  Backoff backoff_{milliseconds(200), seconds(30)};
  bool is_pending_ = false;
  bool has_warned_ = false;
  int64_t deleting_ = -1;
  int64_t deleted_ = -1;
  // Guards against a webhook that stores something else than was sent: index -> body, version.
  struct Written {
    std::string body;
    uint64_t version = 0;
  };
  std::vector<Written> written_;
  Handle calls_;
};

}  // namespace coracle::node
