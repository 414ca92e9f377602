// SPDX-License-Identifier: GPL-2.0-or-later
#include "apiserver/rest/connected_agents.h"

#include "base/bytes.h"
#include "base/log.h"
#include "base/metrics.h"

namespace coracle::apiserver {

namespace {

constinit metrics::Family connected_agents({metrics::Endpoint::kServer, metrics::Type::kGauge,
                                            "coracle_connected_agents",
                                            "Agents that use this server."});

}  // namespace

void ConnectedAgents::on_count_changed() {
  budget_.set_agents(watches_.size());
  connected_agents.set({}, watches_.size());
}

Result<> ConnectedAgents::add_watch(const std::string& node) {
  if (watches_.size() >= budget_.agents_max() && !watches_.contains(node)) {
    std::string message =
        join({"this server has reached its limit of ", std::to_string(budget_.agents_max()),
              " agents; add a server, or raise its memory or memory-budget"});
    if (clock_.now() >= next_warning_) {
      next_warning_ = clock_.now() + minutes(10);
      LOG(kWarn, "apiserver: refusing agents", kv("error", message));
    }
    return fail(Code::kUnavailable, std::move(message));
  }
  if (++watches_[node] == 1) on_count_changed();
  return {};
}

void ConnectedAgents::remove_watch(const std::string& node) {
  if (--watches_[node] > 0) return;
  watches_.erase(node);
  on_count_changed();
}

}  // namespace coracle::apiserver
