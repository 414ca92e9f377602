// SPDX-License-Identifier: GPL-2.0-or-later
// The read-only pages of the kubelet API. Each is computed when it is asked for; the object exists
// from the first request on.
#pragma once

#include <string>

#include "http/server.h"
#include "node/agent.h"
#include "nodeapi/stats/storage_stats.h"

namespace coracle::nodeapi {

class NodePages {
 public:
  explicit NodePages(node::Agent& agent);

  static bool takes(std::string_view path);
  Result<> answer(const http::Request& request, http::Response& response);

 private:
  std::string summary(const http::Request& request);
  std::string pod_list() const;
  std::string running_pod_list() const;
  std::string configuration() const;

  node::Agent& agent_;
  StorageStats claims_;
  StorageStats storage_;
  node::CpuMeter meter_;
};

}  // namespace coracle::nodeapi
