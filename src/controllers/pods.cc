// SPDX-License-Identifier: GPL-2.0-or-later
#include "controllers/pods.h"

#include <algorithm>
#include <bit>

#include "base/backoff.h"
#include "base/bytes.h"
#include "base/sort.h"

namespace coracle::controllers {

namespace {

int phase_rank(json::Node pod) {
  const std::string_view phase = pod["status"]["phase"].string();
  return phase == "Pending" ? 0 : phase == "Unknown" ? 1 : 2;
}

int64_t deletion_cost(json::Node pod) {
  const std::string_view text =
      pod["metadata"]["annotations"]["controller.kubernetes.io/pod-deletion-cost"].string();
  return parse_signed(text).value_or(0);
}

bool is_sidecar(json::Node pod, std::string_view name) {
  for (const json::Node container : pod["spec"]["initContainers"]) {
    if (container["name"].string() == name) return container["restartPolicy"].string() == "Always";
  }
  return false;
}

int64_t restarts(json::Node pod) {
  int64_t most = 0;
  for (const json::Node container : pod["status"]["containerStatuses"])
    most = std::max(most, container["restartCount"].integer());
  return most;
}

int64_t sidecar_restarts(json::Node pod) {
  int64_t most = 0;
  for (const json::Node container : pod["status"]["initContainerStatuses"]) {
    if (is_sidecar(pod, container["name"].string()))
      most = std::max(most, container["restartCount"].integer());
  }
  return most;
}

json::Node ready_since(json::Node pod) {
  return find_condition(pod["status"], "Ready")["lastTransitionTime"];
}

// 0 for the future and for what is unknown.
int magnitude(Duration age) {
  return age.ns <= 0 ? 0 : static_cast<int>(std::bit_width(static_cast<uint64_t>(age.ns)));
}

// Everything that ranks a pod, smaller is deleted first.
struct Rank {
  bool assigned;
  int phase;
  bool ready;
  int64_t cost;
  int64_t crowding;  // negated: more pods on the node first
  int ready_age;
  int64_t restarts;          // negated
  int64_t sidecar_restarts;  // negated
  int age;
  std::string_view uid;
  friend auto operator<=>(const Rank&, const Rank&) = default;
};

Rank rank_of(const Parsed& pod, const Crowding& crowding, Wall now) {
  const json::Node node = pod.node;
  const std::string_view on = node["spec"]["nodeName"].string();
  const auto crowd = crowding.find(on);
  const bool ready = is_ready(node);
  const auto created = parse_rfc3339(node["metadata"]["creationTimestamp"].string());
  const auto turned = parse_rfc3339(ready_since(node).string());
  return Rank{.assigned = !on.empty(),
              .phase = phase_rank(node),
              .ready = ready,
              .cost = deletion_cost(node),
              .crowding = crowd == crowding.end() ? 0 : -crowd->second,
              .ready_age = ready && turned ? magnitude(now - *turned) : 0,
              .restarts = -restarts(node),
              .sidecar_restarts = -sidecar_restarts(node),
              .age = created ? magnitude(now - *created) : 0,
              .uid = pod.ref->uid()};
}

}  // namespace

bool is_active(json::Node pod) {
  return !has_ended(pod) && !pod["metadata"]["deletionTimestamp"];
}

bool is_ready(json::Node pod) {
  return api::is_condition_true(pod["status"], "Ready");
}

constexpr size_t kNameMax = 253;

Duration until_available(const Now& now, const Parsed& pod, int64_t min_ready_seconds) {
  if (min_ready_seconds == 0) return {};
  return seconds(min_ready_seconds) - now.ages.since(*pod.ref, ready_since(pod.node));
}

bool is_available(const Now& now, const Parsed& pod, int64_t min_ready_seconds) {
  return is_ready(pod.node) && until_available(now, pod, min_ready_seconds).ns <= 0;
}

bool may_be_available(const Now& now, const Parsed& pod, int64_t min_ready_seconds) {
  const std::optional<Wall> since = parse_rfc3339(ready_since(pod.node).string());
  return is_available(now, pod, min_ready_seconds) ||
         (is_ready(pod.node) && since && *since + seconds(min_ready_seconds) <= now.wall);
}

json::Node new_pod(json::Tree& tree, const api::Object& owner, json::Node model) {
  const json::Node pod = tree.make_object();
  pod.set("kind", "Pod");
  pod.set("apiVersion", "v1");
  const json::Node metadata = pod.object("metadata");
  for (const char* copied : {"labels", "annotations", "finalizers"}) {
    if (const json::Node value = model["metadata"][copied]) metadata.set(copied, value);
  }
  metadata.set("namespace", owner.ns());
  // Upstream getPodsPrefix: behind a name as long as may be is no room for a dash.
  std::string prefix = join({owner.name(), "-"});
  if (prefix.size() > kNameMax) prefix.pop_back();
  metadata.set("generateName", prefix);
  append_controller_reference(metadata.array("ownerReferences"), owner);
  pod.set("spec", model["spec"]);
  return pod;
}

api::Call create_call(const api::Kind& kind, json::Node object) {
  api::Call call;
  call.key = {&kind, std::string(object["metadata"]["namespace"].string()),
              std::string(object["metadata"]["name"].string())};
  call.body = json::write(object);
  return call;
}

void disrupt(const Now& now, const Parsed& pod, const ConditionValue& why, api::Plan& plan) {
  const Parsed next = parse(pod.ref);
  api::set_pod_condition(next.node, why, now.wall);
  api::Call mark = update_call(next, api::Subresource::kStatus);
  if (!json::equal(next.node["status"], pod.node["status"])) plan.calls.push_back(std::move(mark));
  plan.calls.push_back(delete_call(*pod.ref));
}

Duration rest_after_failure(const Now& now,
                            const Parsed& owner,
                            const Parsed& pod,
                            std::string_view place) {
  constexpr Duration kFirstRest = seconds(1);  // upstream failedPodsBackoff
  constexpr Duration kLastRest = minutes(15);
  if (now.memories == nullptr || pod.node["status"]["phase"].string() != "Failed") return {};
  const api::Key key{&owner.ref->kind(), std::string(owner.ref->ns()),
                     std::string(owner.ref->name())};
  const int64_t generation = owner.node["metadata"]["generation"].integer();
  Memory::Failures& known = now.memories->of(key).failures[std::string(place)];
  const Duration since = now.mono - known.last;
  if (known.generation != generation || since > kLastRest * 2) known = {{}, 0, generation};
  if (known.times > 0) {
    const Duration left = Backoff(kFirstRest, kLastRest).after(known.times) - since;
    if (left.ns > 0) return left;
  }
  ++known.times;
  known.last = now.mono;
  return {};
}

void rank_for_deletion(std::vector<const Parsed*>& pods, const Crowding& crowding, Wall now) {
  std::vector<std::pair<Rank, const Parsed*>> ranked;
  ranked.reserve(pods.size());
  for (const Parsed* pod : pods)
    ranked.emplace_back(rank_of(*pod, crowding, now), pod);
  sort(ranked, [](const auto& a, const auto& b) { return a.first < b.first; });
  for (size_t i = 0; i < pods.size(); ++i)
    pods[i] = ranked[i].second;
}

void replace_condition(json::Node status, const ConditionValue& value, Wall now, UpdateTime time) {
  const json::Node old = find_condition(status, value.type);
  const bool same_status = old && old["status"].string() == value.status;
  if (same_status && old["reason"].string() == value.reason) return;
  std::string since = rfc3339(now);
  if (same_status) since = old["lastTransitionTime"].string();
  if (old) status["conditions"].remove_child(old);
  const json::Node condition = status.array("conditions").append_object();
  condition.set("type", value.type);
  condition.set("status", value.status);
  if (time == UpdateTime::kKept) condition.set("lastUpdateTime", rfc3339(now));
  condition.set("lastTransitionTime", since);
  condition.set("reason", value.reason);
  condition.set("message", value.message);
}

void remove_condition(json::Node status, std::string_view type) {
  const json::Node condition = find_condition(status, type);
  if (!condition) return;
  status["conditions"].remove_child(condition);
  if (status["conditions"].size() == 0) status.remove("conditions");
}

void set_or_drop(json::Node status, std::string_view name, int64_t value) {
  if (value > 0)
    status.set(name, value);
  else
    status.remove(name);
}

}  // namespace coracle::controllers
