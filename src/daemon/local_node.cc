// SPDX-License-Identifier: GPL-2.0-or-later
#include "daemon/local_node.h"

#include "api/pod_cidrs.h"
#include "base/log.h"

namespace coracle::daemon {

std::optional<Networks> own_pod_range(const api::State& state, std::string_view node_name) {
  const api::ObjectRef own = state.get(api::kNode, {}, node_name);
  json::Tree tree;
  return own ? api::pod_cidrs(own->parse(tree)) : std::nullopt;
}

void log_range_change(const Networks& old, const Networks& now) {
  LOG(kWarn,
      "daemon: this node's Pod range was given to another or removed; its Pods restart in a new "
      "one",
      kv("old", old.text()), kv("new", now.text()));
}

bool has_other_pod_range(const api::State& state, const Layout& layout) {
  const std::optional<Networks> range = own_pod_range(state, layout.node_name);
  if (!range || *range == layout.node_cidr) return false;
  log_range_change(layout.node_cidr, *range);
  return true;
}

bool is_network_command(const std::vector<std::string>& words) {
  return words.size() == 2 && words[0] == "network";
}

Result<std::string> answer_network_command(LocalNode* node, const std::vector<std::string>& words) {
  if (node == nullptr || node->agent() == nullptr)
    return fail(
        Code::kUnavailable,
        "this device has no Pod network: it runs with disable-agent, or has not joined yet");
  return node->report_network(words[1] == "probe");
}

}  // namespace coracle::daemon
