// SPDX-License-Identifier: GPL-2.0-or-later
#include "tests/bench/herd/simulated_pods.h"

#include "api/pod_cidrs.h"
#include "base/bytes.h"
#include "base/search.h"
#include "json/writer.h"

namespace coracle::bench {
namespace {

constexpr Duration kStepTime = milliseconds(200);

}  // namespace

SimulatedPods::SimulatedPods(api::Client& client,
                             port::Clock& clock,
                             port::Random& random,
                             std::string node)
    : client_(client),
      clock_(clock),
      node_(std::move(node)),
      events_(client, clock, random, {"kubelet", node_}),
      timer_(clock.timer(*this)) {
  subscription_ += client_.subscribe({this, &SimulatedPods::on_change});
}

void SimulatedPods::on_change(const api::Change& change) {
  const bool matters = &change.after->kind() == &api::kPod || change.after->name() == node_;
  if (matters && !timer_->armed()) timer_->arm(clock_.now() + kStepTime);
}

void SimulatedPods::on_answer(const Result<api::ObjectRef>& answer) {
  --pending_;
  timer_->arm(clock_.now() + (answer ? kStepTime : seconds(1)));
}

void SimulatedPods::on_alarm(port::Timer&) {
  const api::ObjectRef node = client_.state().get(api::kNode, {}, node_);
  if (pending_ > 0 || !node) return;
  json::Tree tree;
  const json::Node root = node->parse(tree);
  if (!api::pod_cidrs(root)) return;
  api::for_each(client_.state(), api::kPod, {},
                [&](const api::ObjectRef& pod) { sync(*pod, root); });
}

void SimulatedPods::submit(api::Call call) {
  ++pending_;
  calls_ += client_.submit(std::move(call), {this, &SimulatedPods::on_answer});
}

void SimulatedPods::sync(const api::Object& object, json::Node node) {
  api::Call call;
  call.key = {&api::kPod, std::string(object.ns()), std::string(object.name())};
  call.expected_uid = object.uid();
  if (object.deleting()) {
    events_.normal(object, "Killing", "Stopping container");
    call.verb = api::CallVerb::kDelete;
    call.grace_seconds = 0;
    return submit(std::move(call));
  }

  json::Tree tree;
  const json::Node pod = object.parse(tree);
  const bool is_running = pod["status"]["phase"].string() == "Running";
  if (is_running && !contains(object.after_metadata(), R"("False")")) return;
  const bool is_created = static_cast<bool>(pod["status"]["startTime"]);
  if (!is_created) {
    api::Call token;
    token.key = {&api::kServiceAccount, call.key.ns,
                 std::string(pod["spec"]["serviceAccountName"].string())};
    token.subresource = api::Subresource::kToken;
    token.body = join({R"({"kind":"TokenRequest","apiVersion":"authentication.k8s.io/v1","spec":{
        "expirationSeconds":3607,"boundObjectRef":{"kind":"Pod","apiVersion":"v1","name":")",
                       object.name(), R"(","uid":")", object.uid(), "\"}}}"});
    submit(std::move(token));
  } else if (!is_running) {
    events_.normal(object, "Pulled", "Container image already present on machine");
    events_.normal(object, "Created", "Created container");
    events_.normal(object, "Started", "Started container");
  }
  call.verb = api::CallVerb::kStrategicMergePatch;
  call.subresource = api::Subresource::kStatus;
  call.body = status_patch(pod, node, is_created);
  submit(std::move(call));
}

std::string SimulatedPods::status_patch(json::Node pod, json::Node node, bool is_running) {
  const std::string now = rfc3339(clock_.wall());
  json::Tree tree;
  const json::Node status = tree.make_object().object("status");
  status.set("phase", is_running ? "Running" : "Pending");
  status.set("startTime", pod["status"]["startTime"].string(now));
  status.set("hostIP", node["status"]["addresses"].first()["address"]);
  status.array("hostIPs").append_object().set("ip", status["hostIP"].string());
  if (is_running && !pod["status"]["podIP"]) {
    ++started_;
    for (const Cidr& range : api::pod_ranges(node["spec"]))
      status.array("podIPs").append_object().set("ip", range.nth(2 + started_ % 250).text());
    status.set("podIP", status["podIPs"].first()["ip"].string());
  }
  for (const char* type :
       {"PodReadyToStartContainers", "Initialized", "Ready", "ContainersReady"}) {
    const json::Node condition = status.array("conditions").append_object();
    condition.set("type", type);
    condition.set("status", is_running ? "True" : "False");
    condition.set("lastTransitionTime", now);
  }
  for (const json::Node container : pod["spec"]["containers"]) {
    const json::Node row = status.array("containerStatuses").append_object();
    row.set("name", container["name"]);
    row.set("image", container["image"]);
    row.set("imageID", "sha256:" + hex(pod["metadata"]["uid"].string().substr(0, 32)));
    row.set("containerID", "crun://" + hex(pod["metadata"]["uid"].string().substr(4)));
    row.set("ready", is_running);
    row.set("started", is_running);
    row.set("restartCount", int64_t{0});
    if (is_running)
      row.object("state").object("running").set("startedAt", now);
    else
      row.object("state").object("waiting").set("reason", "ContainerCreating");
  }
  return json::write(tree.root());
}

}  // namespace coracle::bench
