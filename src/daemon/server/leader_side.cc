// SPDX-License-Identifier: GPL-2.0-or-later
#include "daemon/server/leader_side.h"

#include <algorithm>
#include <utility>

#include "api/credential_records.h"
#include "api/network/server_addresses.h"
#include "api/servers_annotation.h"
#include "api/service_name.h"
#include "api/skim.h"
#include "base/bytes.h"
#include "base/ip.h"
#include "base/log.h"
#include "base/metrics.h"
#include "cluster/agent_identity.h"
#include "cluster/agentless.h"
#include "cluster/rotation/server_records.h"

namespace coracle::daemon {

namespace {

using apiserver::LocalUser;

constexpr Duration kRetryAfter = seconds(1);
constexpr int64_t kLeaseSeconds = INT32_MAX;
constexpr Duration kTransferInterval = seconds(10);
constexpr std::string_view kLeases[] = {"kube-controller-manager", "kube-scheduler"};

constinit metrics::Family leader_changes({metrics::Endpoint::kServer, metrics::Type::kCounter,
                                          "etcd_server_leader_changes_seen_total",
                                          "Elected leaders that this server has seen."});

// In a patch, empty `forwards` remove the annotation.
std::string slice_body(const std::vector<port::Endpoint>& servers,
                       std::string_view all_hosts,
                       std::string_view forwards,
                       bool is_patch) {
  json::Tree tree;
  const json::Node slice = tree.make_object();
  slice.set("kind", "EndpointSlice");
  slice.set("apiVersion", "discovery.k8s.io/v1");
  slice.object("metadata").set("name", "kubernetes");
  slice.object("metadata").set("namespace", "default");
  slice.object("metadata").object("labels").set(api::kServiceName, "kubernetes");
  const json::Node annotations = slice.object("metadata").object("annotations");
  annotations.set(api::kServersAnnotation, all_hosts);
  if (!forwards.empty())
    annotations.set(api::kForwardedServersAnnotation, forwards);
  else if (is_patch)
    annotations.set_null(api::kForwardedServersAnnotation);
  slice.set("addressType", ip_family(servers.front().host));
  for (const port::Endpoint& server : servers) {
    const json::Node endpoint = slice.array("endpoints").append_object();
    endpoint.array("addresses").append(std::string_view(server.host));
    endpoint.object("conditions").set("ready", true);
  }
  const json::Node port = slice.array("ports").append_object();
  port.set("name", "https");
  port.set("port", int64_t{servers.front().port});
  port.set("protocol", "TCP");
  return json::write(slice);
}

std::string endpoints_body(const std::vector<port::Endpoint>& servers) {
  json::Tree tree;
  const json::Node endpoints = tree.make_object();
  endpoints.set("kind", "Endpoints");
  endpoints.set("apiVersion", "v1");
  endpoints.object("metadata").set("name", "kubernetes");
  endpoints.object("metadata").set("namespace", "default");
  endpoints.object("metadata")
      .object("labels")
      .set("endpointslice.kubernetes.io/skip-mirror", "true");
  const json::Node subset = endpoints.array("subsets").append_object();
  for (const port::Endpoint& server : servers)
    subset.array("addresses").append_object().set("ip", std::string_view(server.host));
  const json::Node port = subset.array("ports").append_object();
  port.set("name", "https");
  port.set("port", int64_t{servers.front().port});
  port.set("protocol", "TCP");
  return json::write(endpoints);
}

bool is_paused(const api::State& state, std::string_view server) {
  const api::ObjectRef record = state.get(api::kConfigMap, api::kRecordNamespace,
                                          api::record_name(api::kServerMemoryRecord, server));
  json::Tree tree;
  return api::parse_record(record, tree)["paused"].boolean();
}

}  // namespace

LeaderSide::LeaderSide(cluster::Host machine,
                       store::Store& store,
                       apiserver::ApiServer& api,
                       api::Usages& usages,
                       LeaderOptions options)
    : clock_(machine.clock()),
      random_(machine.random()),
      store_(store),
      options_(std::move(options)),
      controller_client_(api, LocalUser{"system:kube-controller-manager", {}, true}),
      scheduler_client_(api, LocalUser{"system:kube-scheduler", {}, true}),
      own_client_(api, LocalUser{"system:apiserver", {"system:masters"}, true}),
      metrics_(store, usages, clock_),
      controllers_(controller_client_,
                   clock_,
                   random_,
                   options_.authority.certificate_pem,
                   options_.cluster_cidr),
      scheduler_(scheduler_client_, clock_, random_),
      poll_(clock_.timer(*this)) {
  controllers_.read_zones_from(machine.disk());
  controllers_.read_metrics_from(metrics_);
  controllers_.sign_with(*this);
  controllers_.reserve(options_.listeners);
  controllers_.consult(scheduler_);
  controllers_.limit_plan_memory(options_.plan_bytes_max);
  controllers_.limit_queue_memory(options_.queue_bytes_max);
  scheduler_.limit_window_memory(options_.scheduler_window_bytes_max);
  if (!options_.balances) controllers_.leave_load_balancers();
  if (!options_.pool.empty()) controllers_.allocate_from(options_.pool);
  for (const scheduler::Profile& profile : options_.profiles)
    scheduler_.add_profile(profile);
}

LeaderSide::~LeaderSide() {
  stop();
}

void LeaderSide::start() {
  started_ = true;
  subscription_ += store_.membership().subscribe_to_standing({this, &LeaderSide::on_standing});
  subscription_ += store_.membership().subscribe_to_heartbeats({this, &LeaderSide::on_node_alive});
  subscription_ += store_.subscribe({this, &LeaderSide::on_change});
  on_turn_end();
}

void LeaderSide::stop() {
  if (!started_) return;
  started_ = false;
  subscription_.cancel();
  member_change_.cancel();
  poll_->disarm();
  controllers_.stop();
  first_token_.reset();
  scheduler_.stop();
}

void LeaderSide::note_memory_use(budget::Shares& shares) const {
  shares.set_used(budget::Component::kPlans, controllers_.plan_bytes());
  shares.set_used(budget::Component::kQueues, controllers_.queue_bytes());
  shares.set_used(budget::Component::kScheduler, scheduler_.bytes() + controllers_.node_bytes());
}

// Pods find the servers by these, so whatever others do to them is undone. After our own write the
// next one changes nothing.
void LeaderSide::on_change(const api::Change& change) {
  const api::Object& object = *change.after;
  if (api::is_record(object.kind(), object.ns(), object.name())) {
    records_.clear();
    clock_.at_turn_end(*this);
  }
  const bool is_own_lease = &object.kind() == &api::kLease && object.ns() == "kube-system" &&
                            std::ranges::find(kLeases, object.name()) != std::end(kLeases);
  if (is_own_lease) holds_leases_ = false;
  if (leading_ && is_own_lease && !holds_lease(object.name()) && !poll_->armed())
    poll_->arm(clock_.now() + kRetryAfter);
  if (&object.kind() == &api::kNamespace && object.name() == "kube-system")
    clock_.at_turn_end(*this);
  if (!leading_ || !keeps_endpoints_ || object.name() != "kubernetes" || object.ns() != "default" ||
      (&object.kind() != &api::kEndpointSlice && &object.kind() != &api::kEndpoints))
    return;
  published_.clear();
  // The controllers first remove the endpoints of a Service that was deleted.
  if (change.type == api::ChangeType::kDeleted) address_writer_.pause(kRetryAfter);
  if (!poll_->armed()) poll_->arm(clock_.now() + kRetryAfter);
}

void LeaderSide::on_turn_end() {
  if (!started_) return;
  const store::Standing standing = store_.membership().standing();
  if (standing.leader != raft::kNobody &&
      std::exchange(counted_term_, standing.term) != standing.term)
    leader_changes.add();
  const bool leads = standing.leading;
  if (leads && !leading_) {
    if (!options_.is_paused) controllers_.start();
    first_token_.emplace(own_client_, clock_);
    if (!options_.is_paused) scheduler_.start();
    published_.clear();
    keeps_endpoints_ = holds_leases_ = false;
    first_commit_ = store_.membership().standing().commit;
  }
  if (!leads && leading_) {
    LOG(kInfo, "daemon: no longer the leader");
    controllers_.stop();
    first_token_.reset();
    scheduler_.stop();
  }
  leading_ = leads;
  if (!leads) return;
  const bool company = store_.membership().members().size() > 1;
  const raft::Term term = store_.membership().standing().term;
  if (company && announced_ != term) {
    announced_ = term;
    LOG(kInfo, "daemon: became the leader", kv("term", term));
  }
  publish_leases();
  const bool is_forwarded = std::ranges::any_of(
      store_.membership().members(),
      [this](const store::Member& member) { return !record_of(member).forwarded.empty(); });
  if ((company || is_forwarded) && !std::exchange(keeps_endpoints_, true)) recall_ready_servers();
  if (keeps_endpoints_) publish_servers();
  if (company && (options_.is_agentless || options_.is_paused)) hand_over_if_unsuited();
  if (company && !poll_->armed()) poll_->arm(clock_.now() + readiness_.poll_interval());
}

const LeaderSide::ServerRecord& LeaderSide::record_of(const store::Member& member) {
  const auto [known, is_new] = records_.try_emplace(member.id);
  if (is_new)
    known->second = {!cluster::is_agentless(store_, member.name),
                     cluster::forwarded_address(store_, member.name)};
  return known->second;
}

// A leader should run its controllers, and preferably have an agent.
// Only to a voter that has synced an entry of this term: one whose disk hangs has not.
void LeaderSide::hand_over_if_unsuited() {
  if (clock_.now() < transfer_not_before_) return;
  store::Membership& membership = store_.membership();
  const store::Standing standing = membership.standing();
  for (const store::Member& member : membership.members()) {
    const auto lag = std::ranges::find(standing.members, member.id, &store::Standing::Lag::id);
    if (member.id == standing.self || member.role != store::MemberRole::kVoter ||
        lag == standing.members.end() || !lag->active || lag->match < first_commit_ ||
        !readiness_.is_ready(member.id) || (!options_.is_paused && !record_of(member).has_agent) ||
        is_paused(store_, member.name))
      continue;
    LOG(kInfo, "daemon: transferring leadership to a better suited server", kv("to", member.name));
    transfer_not_before_ = clock_.now() + kTransferInterval;
    return member_change_ += membership.transfer(member.id, {this, &LeaderSide::on_membership});
  }
}

// An election alone must not change the endpoints.
void LeaderSide::recall_ready_servers() {
  readiness_.reset();
  const api::ObjectRef slice = store_.get(api::kEndpointSlice, "default", "kubernetes");
  if (!slice) return;
  json::Tree tree;
  for (const json::Node endpoint : slice->parse(tree)["endpoints"]) {
    for (const store::Member& member : store_.membership().members()) {
      const Result<port::Endpoint> server = cluster::parse_server(member.api_address);
      if (server && server->host == endpoint["addresses"].at(0).string())
        readiness_.assume_ready(member.id);
    }
  }
}

// A lone server's endpoints are made when its API starts.
void LeaderSide::publish_servers() {
  readiness_.observe(store_.membership().standing(), clock_.now());
  if (address_writer_.is_paused()) return;
  std::string all_hosts;
  std::string forwards;
  std::vector<port::Endpoint> ready;
  std::vector<port::Endpoint> agentless;  // they cannot call webhooks in Pods
  for (const store::Member& member : store_.membership().members()) {
    const Result<port::Endpoint> server = cluster::parse_server(member.api_address);
    if (!server || is_loopback_host(server->host)) continue;
    all_hosts += join({all_hosts.empty() ? "" : ",", server->host});
    if (const std::string& forward = record_of(member).forwarded; !forward.empty())
      forwards += join({forwards.empty() ? "" : ",", server->host, "=", forward});
    if (readiness_.is_ready(member.id))
      (record_of(member).has_agent ? ready : agentless).push_back(*server);
  }
  if (ready.empty()) ready = std::move(agentless);
  if (ready.empty()) return;
  std::string servers = join({all_hosts, " ", forwards});
  for (const port::Endpoint& server : ready)
    servers += join({" ", cluster::endpoint_text(server)});
  if (servers == published_) return;
  published_ = std::move(servers);
  const bool is_patch = static_cast<bool>(store_.get(api::kEndpointSlice, "default", "kubernetes"));
  write_addresses(api::kEndpointSlice, slice_body(ready, all_hosts, forwards, is_patch));
  write_addresses(api::kEndpoints, endpoints_body(ready));
}

bool LeaderSide::holds_lease(std::string_view name) const {
  const api::ObjectRef lease = store_.get(api::kLease, "kube-system", name);
  return lease && api::skim(lease->text(), {"spec", "holderIdentity"}) == options_.node_name &&
         api::skim_value(lease->text(), {"spec", "leaseDurationSeconds"}) ==
             std::to_string(kLeaseSeconds);
}

void LeaderSide::publish_leases() {
  if (holds_leases_ || lease_writer_.is_busy() || !store_.get(api::kNamespace, {}, "kube-system"))
    return;
  for (const std::string_view lease : kLeases) {
    if (!holds_lease(lease)) publish_leader(lease);
  }
  holds_leases_ = !lease_writer_.is_writing();
  if (!holds_leases_) lease_writer_.pause(kRetryAfter);
}

// Written only when another server takes over. It is never renewed, so it must not expire.
void LeaderSide::publish_leader(std::string_view name) {
  const std::string now = rfc3339_micro(clock_.wall());
  json::Tree tree;
  const json::Node lease = tree.make_object();
  lease.set("kind", "Lease");
  lease.set("apiVersion", "coordination.k8s.io/v1");
  lease.object("metadata").set("name", name);
  lease.object("metadata").set("namespace", "kube-system");
  const json::Node spec = lease.object("spec");
  spec.set("holderIdentity", std::string_view(options_.node_name));
  spec.set("leaseDurationSeconds", kLeaseSeconds);
  spec.set("acquireTime", std::string_view(now));
  spec.set("renewTime", std::string_view(now));
  spec.set("leaseTransitions", static_cast<int64_t>(store_.membership().standing().term));
  lease_writer_.submit(create_or_patch(api::kLease, "kube-system", name, json::write(lease)));
}

api::Call LeaderSide::create_or_patch(const api::Kind& kind,
                                      std::string_view ns,
                                      std::string_view name,
                                      std::string body) const {
  const bool there = static_cast<bool>(store_.get(kind, ns, name));
  api::Call call;
  call.verb = there ? api::CallVerb::kMergePatch : api::CallVerb::kCreate;
  call.key = {&kind, std::string(ns), std::string(name)};
  call.body = std::move(body);
  return call;
}

void LeaderSide::write_addresses(const api::Kind& kind, std::string body) {
  address_writer_.submit(create_or_patch(kind, "default", "kubernetes", std::move(body)),
                         [this](const Result<api::ObjectRef>& answer) {
                           if (!answer) published_.clear();
                         });
}

}  // namespace coracle::daemon
