// SPDX-License-Identifier: GPL-2.0-or-later
#include "update/api/node_update.h"

#include <algorithm>

#include "api/conditions.h"
#include "api/pod/image_name.h"
#include "api/skim.h"
#include "base/bytes.h"

namespace coracle::api {
namespace {

constexpr size_t kUpdateProblemBytesMax = 400;
constexpr size_t kUpdateReportBytesMax = 4096;  // enough for a problem that is all escapes
constexpr std::string_view kUpdateStepNames =
    "|Hold|Download|Install|Drain|Reboot|Failed|Updated|Done";
constexpr std::string_view kUpdateStateNames =
    "|Unsupported|Downloading|Downloaded|Installing|Installed|Cancelling|Rebooting|Verifying|"
    "Updated|Failed";

// 0 for an unknown name.
size_t position_of_name(std::string_view names, std::string_view name) {
  const std::vector<std::string_view> all = split(names, '|');
  return static_cast<size_t>(std::ranges::find(all, name) - all.begin()) % all.size();
}

std::string problem_line(std::string_view problem) {
  std::string line(problem.substr(0, kUpdateProblemBytesMax));
  for (char& c : line) {
    if (c < ' ' || c > '~') c = ' ';
  }
  return line;
}

json::Node write_attempt(json::Tree& tree, const UpdateAttempt& attempt) {
  const json::Node root = tree.make_object();
  set_or_remove(root, "plan", attempt.plan_uid);
  set_or_remove(root, "digest", attempt.digest);
  root.set("retry", attempt.retry);
  return root;
}

// The root, or a null Node. The digest becomes a file name, so it must be valid.
json::Node read_attempt(json::Tree& tree, std::string_view text, UpdateAttempt& attempt) {
  if (!tree.parse(text) || !is_sha256_digest(tree.root()["digest"].string())) return {};
  const json::Node root = tree.root();
  attempt.plan_uid = root["plan"].string();
  attempt.digest = root["digest"].string();
  attempt.retry = root["retry"].integer();
  return root;
}

}  // namespace

std::string_view update_state_name(UpdateState state) {
  return split(kUpdateStateNames, '|')[static_cast<size_t>(state)];
}

std::string UpdateOrder::text() const {
  if (step == UpdateStep::kNone) return {};
  json::Tree tree;
  const json::Node root = write_attempt(tree, attempt);
  set_or_remove(root, "step", split(kUpdateStepNames, '|')[static_cast<size_t>(step)]);
  set_or_remove(root, "source", source);
  if (has_cordoned) root.set("cordoned", true);
  set_or_remove(root, "since", since);
  set_or_remove(root, "pods", pods);
  set_or_remove(root, "failure", failure);
  return json::write(root);
}

UpdateOrder UpdateOrder::parse(std::string_view text) {
  UpdateOrder order;
  if (text.empty()) return order;
  json::Tree tree;
  const json::Node root = read_attempt(tree, text, order.attempt);
  order.step = static_cast<UpdateStep>(position_of_name(kUpdateStepNames, root["step"].string()));
  if (order.step == UpdateStep::kNone) order.step = UpdateStep::kHold;
  order.source = root["source"].string();
  order.has_cordoned = root["cordoned"].boolean();
  order.since = root["since"].string();
  order.pods = root["pods"].string();
  order.failure = root["failure"].string();
  return order;
}

std::string UpdateReport::text() const {
  if (state == UpdateState::kNone) return {};
  json::Tree tree;
  const json::Node root = write_attempt(tree, attempt);
  set_or_remove(root, "state", update_state_name(state));
  set_or_remove(root, "problem", problem_line(problem));
  if (received_mib > 0) root.set("receivedMiB", received_mib);
  set_or_remove(root, "bootID", boot_id);
  set_or_remove(root, "slot", slot);
  return json::write(root);
}

UpdateReport UpdateReport::parse(std::string_view text) {
  UpdateReport report;
  if (text.empty() || text.size() > kUpdateReportBytesMax) return report;
  json::Tree tree;
  const json::Node root = read_attempt(tree, text, report.attempt);
  report.state =
      static_cast<UpdateState>(position_of_name(kUpdateStateNames, root["state"].string()));
  report.problem = problem_line(root["problem"].string());
  report.received_mib = root["receivedMiB"].integer();
  report.boot_id = root["bootID"].string();
  report.slot = root["slot"].string();
  return report;
}

std::string update_annotation(const Object& node, std::string_view key) {
  const std::string_view value = skim_value(node.text(), {"metadata", "annotations", key});
  if (value.empty()) return {};
  json::Tree tree;
  return std::string(tree.parse(value) ? tree.root().string() : "");
}

Call update_annotation_call(const Object& node,
                            std::string_view key,
                            std::string_view text,
                            std::optional<bool> unschedulable) {
  json::Tree tree;
  const json::Node patch = tree.make_object();
  const json::Node annotations = patch.object("metadata").object("annotations");
  annotations.set_null(key);
  if (!text.empty()) annotations.set(key, text);
  if (unschedulable) patch.object("spec").set("unschedulable", *unschedulable);
  Call call;
  call.verb = CallVerb::kMergePatch;
  call.key.kind = &kNode;
  call.key.name = node.name();
  call.body = json::write(patch);
  call.expected_version = node.version();
  return call;
}

}  // namespace coracle::api
