// SPDX-License-Identifier: GPL-2.0-or-later
#include "client/unsaved_pods.h"

#include "api/skim.h"

namespace coracle::client {
namespace {

constexpr Duration kUnsavedMax = seconds(60);

bool starts_only_once(const api::Object& pod) {
  if (api::skim(pod.text(), {"spec", "restartPolicy"}) != "Never") return false;
  json::Tree tree;
  const json::Node spec = pod.parse(tree)["spec"];
  for (const json::Node container : spec["containers"]) {
    if (container["restartPolicy"]) return false;
  }
  return spec["initContainers"].size() == 0;
}

}  // namespace

bool UnsavedPods::take(const api::Change& change, Mono now) {
  const api::Object& pod = *change.after;
  const Name name(pod.ns(), pod.name());
  if (change.type == api::ChangeType::kAdded && starts_only_once(pod))
    due_[name] = now + kUnsavedMax;
  const auto found = due_.find(name);
  if (found == due_.end()) return false;
  const std::string_view phase = api::skim(pod.text(), {"status", "phase"});
  if (phase == "Succeeded" || phase == "Failed") found->second.reset();
  if (change.type == api::ChangeType::kDeleted) due_.erase(found);
  return true;
}

std::optional<Mono> UnsavedPods::due() const {
  std::optional<Mono> first;
  for (const auto& [name, at] : due_) {
    if (at && (!first || *at < *first)) first = at;
  }
  return first;
}

}  // namespace coracle::client
