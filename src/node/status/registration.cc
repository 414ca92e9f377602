// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/status/registration.h"

#include <algorithm>

#include "api/credential_records.h"
#include "api/network/agent_link.h"
#include "api/network/pod_encryption.h"
#include "api/pod/claims.h"
#include "api/pod/failover.h"
#include "api/pod_cidrs.h"
#include "base/error_reason.h"
#include "base/log.h"
#include "base/log_problems.h"
#include "network/api/addresses.h"
#include "network/api/pod_network.h"
#include "node/status/node_status.h"
#include "storage/api/replication.h"

namespace coracle::node {

namespace {

constexpr std::string_view kLeaseNamespace = "kube-node-lease";
constexpr int64_t kLeaseSeconds = 3600;  // of what is written: signs of life come in between
constexpr int64_t kKubeletLeaseSeconds = 40;
constexpr Duration kLeaseEvery = seconds(10);
constexpr Duration kLeaseRetry = seconds(1);
constexpr Duration kReportEvery = minutes(30);

int64_t half_hour(Wall now) {
  return now.ns / kReportEvery.ns;
}

Duration until_next_half_hour(Wall now) {
  return {kReportEvery.ns - now.ns % kReportEvery.ns};
}

std::string heartbeat_seconds(const AgentOptions& options) {
  if (options.remote_heartbeat.ns == 0 || options.has_foreign_server) return {};
  return std::to_string(options.remote_heartbeat.seconds());
}

std::vector<std::pair<std::string, std::string>> node_labels(const AgentOptions& options) {
  std::vector<std::pair<std::string, std::string>> labels = {
      {"beta.kubernetes.io/arch", std::string(architecture())},
      {"beta.kubernetes.io/os", "linux"},
      {"kubernetes.io/arch", std::string(architecture())},
      {"kubernetes.io/hostname", options.node_name},
      {"kubernetes.io/os", "linux"}};
  labels.insert(labels.end(), options.labels.begin(), options.labels.end());
  return labels;
}

}  // namespace

Registration::Registration(api::Client& client,
                           port::Clock& clock,
                           port::Disk& disk,
                           port::Links& links,
                           const AgentOptions& options)
    : client_(client),
      clock_(clock),
      disk_(disk),
      links_(links),
      options_(options),
      timer_(clock.timer(*this)) {}

void Registration::start(const Sources& sources) {
  sources_.emplace(sources);
  tick_due_ = lease_due_ = clock_.now();
  schedule();
}

void Registration::use_fast_heartbeat(bool is_fast) {
  if (options_.has_foreign_server || std::exchange(wants_fast_heartbeat_, is_fast) == is_fast)
    return;
  lease_due_ = clock_.now();
  schedule();
}

void Registration::schedule() {
  if (sources_) clock_.at_turn_end(*this);
}

void Registration::on_alarm(port::Timer&) {
  schedule();
}

void Registration::on_turn_end() {
  ensure_network();
  const bool beat = !lease_call_.is_pending() && clock_.now() >= lease_due_;
  if ((beat && !has_fast_heartbeat_) || clock_.now() >= tick_due_) {
    tick_due_ = clock_.now() + kLeaseEvery;
    ticks_.notify();
  }
  sync_node();
  if (beat) renew_lease();
  const Mono next = lease_call_.is_pending() ? tick_due_ : std::min(lease_due_, tick_due_);
  timer_->arm(std::max(next, clock_.now() + milliseconds(1)));
}

void Registration::ensure_network() {
  if (options_.network != nullptr) {
    network_problem_ = options_.network->status().failure;
    return;
  }
  if (network_problem_.empty()) return;
  const Result<> made = links_.ensure_bridge(options_.bridge, bridge_addresses(options_.pod_cidr));
  network_problem_ = made ? std::string() : made.error().message;
  if (!made)
    LOG(kError, "node: cannot set up the bridge", kv("bridge", options_.bridge),
        kv("error", network_problem_));
}

void Registration::write_node(api::CallVerb verb, std::string body) {
  api::Call call;
  call.verb = verb;
  call.key = {&api::kNode, {}, options_.node_name};
  call.body = std::move(body);
  sent_status_.clear();
  node_writer_.submit(std::move(call), {this, &Registration::on_node_answer});
}

void Registration::on_lease_answer(const Result<api::ObjectRef>& answer) {
  schedule();
  if (answer) {
    has_fast_heartbeat_ = wants_fast_heartbeat_;
    return;
  }
  lease_due_ = clock_.now() + kLeaseRetry;
  renewed_in_ = -1;
}

void Registration::on_node_answer(Result<api::ObjectRef> answer) {
  if (answer) {
    if (!sent_status_.empty() && *answer) sent_version_ = (*answer)->version();
    return;
  }
  sent_status_.clear();
  if (has_reason(answer.error(), api::kRangeTaken)) is_range_taken_ = true;
  if (answer.error().code != Code::kConflict && answer.error().code != Code::kAlreadyExists)
    log_api_error("node: cannot create or update the Node", answer.error());
}

// --- The Node

void Registration::sync_node() {
  if (node_writer_.is_busy()) return;
  const api::ObjectRef stored = client_.state().get(api::kNode, {}, options_.node_name);
  if (!stored) return create_node();
  json::Tree tree;
  const json::Node node = stored->parse(tree);
  if (!patch_metadata(node)) patch_status(*stored, node);
}

bool Registration::announce_daemon_stop() {
  is_daemon_stopping_ = wants_fast_heartbeat_;
  if (is_daemon_stopping_) schedule();
  return is_daemon_stopping_;
}

void Registration::create_node() {
  json::Tree tree;
  const json::Node node = tree.make_object();
  node.set("apiVersion", "v1");
  node.set("kind", "Node");
  const json::Node meta = node.object("metadata");
  meta.set("name", options_.node_name);
  for (const auto& [name, value] : node_labels(options_))
    meta.object("labels").set(name, std::string_view(value));
  meta.object("annotations").set(api::kStorageDirectory, options_.storage_directory());
  meta.object("annotations").set(api::kReportsDirectories, "true");
  if (!options_.replication.empty())
    meta.object("annotations").set(api::kReplication, options_.replication);
  if (!options_.hardware_digest.empty())
    meta.object("annotations").set(api::kHardwareAnnotation, options_.hardware_digest);
  if (options_.network != nullptr && options_.network->status().is_encrypted)
    api::request_encryption(node);
  if (!is_range_taken_) api::put_pod_cidrs(node.object("spec"), options_.pod_cidr);
  json::Tree taints;
  if (const Result<json::Node> parsed = taints.parse(options_.taints))
    node.object("spec").set("taints", *parsed);
  write_node(api::CallVerb::kCreate, json::write(node));
}

// Labels and podCIDR of a Node that was there before. True if a call is under way.
bool Registration::patch_metadata(json::Node node) {
  json::Tree tree;
  const json::Node patch = tree.make_object();
  for (const auto& [name, value] : node_labels(options_)) {
    if (node["metadata"]["labels"][name].string() != value || !node["metadata"]["labels"][name])
      patch.object("metadata").object("labels").set(name, std::string_view(value));
  }
  const auto annotate = [&](std::string_view key, std::string_view value) {
    if (node["metadata"]["annotations"][key].string() == value) return;
    const json::Node annotations = patch.object("metadata").object("annotations");
    if (value.empty())
      annotations.set_null(key);
    else
      annotations.set(key, value);
  };
  annotate(api::kStorageDirectory, options_.storage_directory());
  annotate(api::kHeartbeatAnnotation, heartbeat_seconds(options_));
  annotate(api::kReportsDirectories, "true");
  annotate(api::kReplication, options_.replication);
  const std::string_view boot_id = sources_->machine.boot_id;
  if (has_fast_heartbeat_ == wants_fast_heartbeat_)
    annotate(api::kFastHeartbeatAnnotation,
             has_fast_heartbeat_ && !is_daemon_stopping_ ? boot_id : "");
  annotate(api::kDaemonStoppedAnnotation, is_daemon_stopping_ ? boot_id : "");
  annotate(api::kHardwareAnnotation, options_.hardware_digest);
  if (node["spec"]["podCIDR"].string().empty() && !is_range_taken_)
    api::put_pod_cidrs(patch.object("spec"), options_.pod_cidr);
  if (patch.size() == 0) return false;
  write_node(api::CallVerb::kMergePatch, json::write(patch));
  return true;
}

void Registration::patch_status(const api::Object& stored, json::Node node) {
  NodeFacts facts{options_,          sources_->machine, sources_->runtime,  sources_->images,
                  sources_->node_ip, network_problem_,  sources_->pressure, {},
                  clock_.wall(),     sources_->problem};
  if (const Result<port::Space> space = disk_.space(options_.data_directory)) facts.space = *space;
  json::Tree tree;
  const json::Node wanted = make_node_status(tree, node["status"], facts);
  const int64_t now_in = half_hour(clock_.wall());
  const bool due = reported_in_ != now_in;
  sources_->events.look(stored, node, wanted);
  if (!node_status_differs(wanted, node["status"])) {
    if (!due) return;
    if (options_.remote_heartbeat.ns > 0 && reported_in_ >= 0) return refresh_times(node["status"]);
  }
  json::Tree body_tree;
  const json::Node body = body_tree.make_object();
  body.set("status", wanted);
  std::string text = json::write(body);
  if (!due && text == sent_status_ && stored.version() == sent_version_) return;
  api::Call call;
  call.verb = api::CallVerb::kMergePatch;
  call.key = {&api::kNode, {}, options_.node_name};
  call.subresource = api::Subresource::kStatus;
  call.body = text;
  call.expected_version = stored.version();
  sent_status_ = std::move(text);
  reported_in_ = now_in;
  node_writer_.submit(std::move(call), {this, &Registration::on_node_answer});
}

// Saves an agent's uplink the whole status, twice. A metered one leaves the times as they are.
void Registration::refresh_times(json::Node status) {
  reported_in_ = half_hour(clock_.wall());
  if (options_.remote_heartbeat >= api::kMeteredHeartbeat) return;
  json::Tree tree;
  const json::Node patch = tree.make_object();
  for (const json::Node condition : status["conditions"]) {
    const std::string_view type = condition["type"].string();
    if (!is_own_condition(type)) continue;
    const json::Node row = patch.object("status").array("conditions").append_object();
    row.set("type", type);
    row.set("lastHeartbeatTime", rfc3339(clock_.wall()));
  }
  api::Call call;
  call.verb = api::CallVerb::kStrategicMergePatch;
  call.key = {&api::kNode, {}, options_.node_name};
  call.subresource = api::Subresource::kStatus;
  call.body = json::write(patch);
  node_writer_.submit(std::move(call), {this, &Registration::on_node_answer});
}

// --- The Lease

void Registration::renew_lease() {
  const api::ObjectRef stored =
      client_.state().get(api::kLease, kLeaseNamespace, options_.node_name);
  json::Tree tree;
  const json::Node lease = tree.make_object();
  if (!stored) {
    lease.set("apiVersion", "coordination.k8s.io/v1");
    lease.set("kind", "Lease");
    lease.object("metadata").set("name", options_.node_name);
    const api::ObjectRef node = client_.state().get(api::kNode, {}, options_.node_name);
    if (!node) {  // the owner reference needs its uid
      lease_due_ = clock_.now() + kLeaseRetry;
      return;
    }
    const json::Node owner = lease.object("metadata").array("ownerReferences").append_object();
    owner.set("apiVersion", "v1");
    owner.set("kind", "Node");
    owner.set("name", options_.node_name);
    owner.set("uid", node->uid());
  }
  const json::Node spec = lease.object("spec");
  const Wall now = clock_.wall();
  spec.set("holderIdentity", options_.node_name);
  if (!stored || renewed_in_ != half_hour(now) || options_.has_foreign_server) {
    spec.set("leaseDurationSeconds",
             options_.has_foreign_server ? kKubeletLeaseSeconds : kLeaseSeconds);
    spec.set("renewTime", rfc3339_micro(now));
    renewed_in_ = half_hour(now);
  }
  // Also while the answer is awaited: no timer in the past.
  Duration every = options_.remote_heartbeat.ns > 0 ? options_.remote_heartbeat : kLeaseEvery;
  if (wants_fast_heartbeat_ || has_fast_heartbeat_) every = api::kFastHeartbeat;
  lease_due_ = clock_.now() + std::min(every, until_next_half_hour(now));
  api::Call call;
  call.verb = stored ? api::CallVerb::kMergePatch : api::CallVerb::kCreate;
  call.key = {&api::kLease, std::string(kLeaseNamespace), options_.node_name};
  call.body = json::write(lease);
  lease_call_ = client_.submit(std::move(call), {this, &Registration::on_lease_answer});
}

}  // namespace coracle::node
