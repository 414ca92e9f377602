// SPDX-License-Identifier: GPL-2.0-or-later
#include "storage/node/csi/claim_expansion.h"

#include "api/conditions.h"
#include "api/quantity.h"
#include "base/bytes.h"

namespace coracle::node {

std::optional<ClaimExpansion> pending_expansion(const api::State& state,
                                                json::Node persistent_volume) {
  const json::Node spec = persistent_volume["spec"];
  if (!spec["claimRef"]) return std::nullopt;
  api::Call call;
  call.key = {&api::kPersistentVolumeClaim, std::string(spec["claimRef"]["namespace"].string()),
              std::string(spec["claimRef"]["name"].string())};
  const api::ObjectRef claim = state.get(*call.key.kind, call.key.ns, call.key.name);
  if (!claim) return std::nullopt;
  json::Tree claim_tree;
  const json::Node status = claim->parse(claim_tree)["status"];
  const std::string_view size = spec["capacity"]["storage"].string("0");
  const bool is_nodes_turn =
      status["allocatedResourceStatuses"]["storage"].string().starts_with("NodeResize") ||
      api::is_condition_true(status, "FileSystemResizePending");
  if (!is_nodes_turn ||
      api::compare_quantities(size, status["capacity"]["storage"].string("0")) <= 0)
    return std::nullopt;

  json::Tree tree;
  const json::Node patch = tree.make_object().object("status");
  patch.object("capacity").set("storage", size);
  patch.object("allocatedResourceStatuses").set_null("storage");
  const json::Node conditions = patch.array("conditions");
  for (const json::Node condition : status["conditions"]) {
    if (!has_word("Resizing,FileSystemResizePending,ControllerResizeError,NodeResizeError", ',',
                  condition["type"].string()))
      conditions.append(condition);
  }
  call.verb = api::CallVerb::kMergePatch;
  call.subresource = api::Subresource::kStatus;
  call.body = json::write(tree.root());
  call.expected_version = claim->version();
  return ClaimExpansion{claim, api::quantity_value(size).value_or(0), std::move(call)};
}

}  // namespace coracle::node
