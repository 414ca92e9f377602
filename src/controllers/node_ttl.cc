// SPDX-License-Identifier: GPL-2.0-or-later
// Tells Nodes how long what they know of Secrets and ConfigMaps may be used without a question
// (upstream pkg/controller/ttl): the more Nodes there are, the longer.
#include <algorithm>

#include "base/bytes.h"
#include "base/search.h"
#include "controllers/census.h"
#include "controllers/controller.h"
#include "controllers/owners.h"
#include "controllers/rows.h"

namespace coracle::controllers {

namespace {

// Steps overlap, so that a Node that comes and goes does not change all others.
struct Step {
  int64_t least;  // Nodes
  int64_t most;
  std::string_view ttl;  // seconds
};
constexpr Step kSteps[] = {
    {0, 100, "0"}, {90, 500, "15"}, {450, 1000, "30"}, {900, 2000, "60"}, {1800, INT64_MAX, "300"}};

constexpr std::string_view kAnnotation = "\"node.alpha.kubernetes.io/ttl\":";

std::string annotation(std::string_view ttl) {
  return join({kAnnotation, "\"", ttl, "\""});
}

// Its name stands for its uid, as in the Events of kubelets.
Result<api::Plan> tell_removed(const std::string& name) {
  api::Plan plan;
  const api::ObjectRef gone =
      TRY(api::make_object(api::kNode,
                           join({R"({"kind":"Node","apiVersion":"v1","metadata":{"name":")", name,
                                 R"(","uid":")", name, "\"}}"}),
                           0));
  plan.notes.push_back({gone, false, "RemovingNode",
                        join({"Node ", name, " event: Removing Node ", name, " from Controller"})});
  return plan;
}

Result<api::Plan> plan_ttl(const Now& now, const api::Key& key) {
  api::Plan plan;
  const api::ObjectRef node = now.state.get(api::kNode, {}, key.name);
  if (!node) return tell_removed(key.name);
  if (node->deleting()) return plan;
  const auto nodes = static_cast<int64_t>(now.census.nodes().size());
  const Step* wanted = nullptr;
  for (const Step& step : kSteps) {
    if (nodes < step.least || nodes > step.most) continue;
    if (contains(node->text(), annotation(step.ttl))) return plan;
    if (wanted == nullptr) wanted = &step;
  }
  // Nobody has met this Node before. Upstream's node-controller tells so.
  if (!contains(node->text(), kAnnotation)) {
    plan.notes.push_back(
        {node, false, "RegisteredNode",
         join({"Node ", key.name, " event: Registered Node ", key.name, " in Controller"})});
  }
  plan.calls.push_back(merge_patch_call(
      parse(node), join({"{\"metadata\":{\"annotations\":{", annotation(wanted->ttl), "}}}"})));
  return plan;
}

constexpr Watch kWatches[] = {{&api::kNode, wake_itself}};

}  // namespace

const Controller kNodeTtlController{"node-controller", kWatches, plan_ttl, nullptr};

}  // namespace coracle::controllers
