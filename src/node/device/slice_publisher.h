// SPDX-License-Identifier: GPL-2.0-or-later
// Keeps this node's ResourceSlices equal to its devices. They form one pool with the node's name.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "api/client.h"
#include "api/writer.h"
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

class SlicePublisher final {
 public:
  SlicePublisher(api::Client& client,
                 port::Clock& clock,
                 std::string node_name,
                 Callback<> on_ready);  // It should call publish() again.
  SlicePublisher(const SlicePublisher&) = delete;
  SlicePublisher& operator=(const SlicePublisher&) = delete;

  // Makes at most one call. `slices` is how many may exist. The caller keeps that number, so that
  // the slices are also removed after a restart without devices, when the node does not watch them.
  void publish(const std::vector<PublishedDevice>& devices, int64_t& slices);

 private:
  void on_answer(size_t index, Result<api::ObjectRef> answer);
  bool write(const api::Object& node, int64_t index, json::Node spec);
  void submit(api::CallVerb verb, int64_t index, std::string body);
  std::string name_of(int64_t index) const;

  api::Client& client_;
  const std::string node_name_;
  bool has_warned_ = false;
  int64_t deleting_ = -1;
  int64_t deleted_ = -1;
  // Guards against a webhook that stores something else than was sent: index -> body, version.
  struct Written {
    std::string body;
    uint64_t version = 0;
  };
  std::vector<Written> written_;
  api::Writer writer_;
};

}  // namespace coracle::node
