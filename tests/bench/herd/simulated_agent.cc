// SPDX-License-Identifier: GPL-2.0-or-later
#include "tests/bench/herd/simulated_agent.h"

#include "api/network/agent_link.h"
#include "api/skim.h"
#include "base/bytes.h"
#include "base/log.h"
#include "base/search.h"
#include "cluster/instance_book.h"
#include "cluster/join.h"
#include "pki/certificate.h"
#include "pki/join_token.h"

namespace coracle::bench {
namespace {

constexpr std::string_view kLeases = "kube-node-lease";

client::RemoteOptions remote_options(const HerdOptions& herd, const std::string& name) {
  client::RemoteOptions options;
  options.node_name = name;
  options.servers = herd.servers;
  options.heartbeat = api::agent_heartbeat(false);
  options.mark = {std::string(cluster::kInstanceHeader), "1-0123456789abcdef"};
  return options;
}

std::string node_metadata(std::string_view name) {
  return join({R"({"metadata":{"annotations":{"coracle.io/heartbeat-seconds":"15",
    "coracle.io/storage-directory":"/var/lib/coracle/storage"},"labels":{"simulated":"true",
    "beta.kubernetes.io/arch":"arm","beta.kubernetes.io/os":"linux","kubernetes.io/arch":"arm",
    "kubernetes.io/os":"linux","kubernetes.io/hostname":")",
               name, "\"}}}"});
}

std::string node_status(std::string_view name, const Ip& address, Wall now) {
  std::string conditions;
  for (const std::string_view type : {"MemoryPressure", "DiskPressure", "PIDPressure", "Ready"}) {
    conditions +=
        join({conditions.empty() ? "" : ",", R"({"type":")", type, R"(","status":")",
              type == "Ready" ? "True" : "False",
              R"(","reason":"Simulated","message":"the simulated agent is posting its status",
        "lastTransitionTime":"2026-01-01T00:00:00Z","lastHeartbeatTime":")",
              rfc3339(now), "\"}"});
  }
  constexpr std::string_view kResources =
      R"({"cpu":"2","ephemeral-storage":"7Gi","memory":"512Mi","pods":"64"})";
  return join({R"({"status":{"conditions":[)", conditions, R"(],"capacity":)", kResources,
               R"(,"allocatable":)", kResources,
               R"(,"addresses":[{"type":"InternalIP","address":")", address.text(),
               R"("},{"type":"Hostname","address":")", name,
               R"("}],"daemonEndpoints":{"kubeletEndpoint":{"Port":10250}},
      "images":[{"names":["coracle.local/demo:1"],"sizeBytes":2000000}],
      "nodeInfo":{"architecture":"arm","bootID":"7f1c0a52-93be-4d0e-8a61-5b2f0c9d4e37",
      "containerRuntimeVersion":"crun://1.8.1","kernelVersion":"6.1.0","kubeProxyVersion":"",
      "kubeletVersion":"v1.36.0","machineID":"3d9e5c1b7a2f4e60b8c4d1a09f6e7b25",
      "operatingSystem":"linux","osImage":"Buildroot","systemUUID":""}}})"});
}

}  // namespace

SimulatedAgent::SimulatedAgent(port_linux::Machine& machine,
                               const HerdOptions& options,
                               size_t number,
                               Listener& listener)
    : machine_(machine),
      options_(options),
      listener_(listener),
      name_("herd-" + std::to_string(number)),
      address_(options.addresses.value_or(Cidr4{{198u << 24 | 18u << 16}, 15}).nth(number + 1)),
      join_(machine),
      network_(machine.network(), options.addresses ? address_.text() : ""),
      client_({machine.clock(), network_, machine.random(), machine.disk(),
               machine.queues().queue(port::QueueName::kNodeState)},
              remote_options(options, name_)),
      peers_({client_, machine.clock(), machine.disk(),
              machine.queues().queue(port::QueueName::kNodeState)},
             {}),
      tunnel_({client_.state(), machine.clock(), network_}, name_),
      pods_(client_, machine.clock(), machine.random(), name_),
      heartbeat_(machine.clock().timer(*this)),
      node_sync_(machine.clock().timer(*this)),
      mark_check_(machine.clock().timer(*this)) {
  identity_.node_name = name_;
  identity_.own.key_pem = pki::make_key(machine.random()).value();
}

void SimulatedAgent::request_join() {
  const pki::JoinToken token = pki::parse_join_token(options_.token).value();
  const std::string public_key =
      pki::public_key_pem(identity_.own.key_pem, machine_.random()).value();
  http::Request request = cluster::join_request({"agent", name_, public_key, {}}).value();
  request.headers.push_back({"authorization", join({"Bearer ", token.id, ".", token.secret})});
  const auto on_response = [this](const cluster::ApiResponse& response) {
    const Result<> connected = response.body ? connect(*response.body) : response.body.error();
    if (connected) return join_.wait({}, [] {});
    LOG(kError, "herd: cannot join", kv("node", name_), kv("error", connected.error().message));
    join_.wait(cluster::kJoinRetryAfter, [this] { request_join(); });
  };
  const auto server = static_cast<size_t>(machine_.random().next() % options_.servers.size());
  join_.send_to(options_.servers[server], cluster::unverified_api_server_tls(), request,
                on_response);
}

Result<> SimulatedAgent::connect(std::string_view join_answer) {
  json::Tree tree;
  const json::Node answer = TRY(tree.parse(join_answer));
  TRY(cluster::take_join_answer(identity_, answer));
  http::TlsClientOptions tls = cluster::api_server_tls(identity_.authority_pem, identity_.own);
  tls.http2 = true;
  client_.use_tls(TRY(http::make_tls_client(tls, machine_.random())));
  subscription_ += client_.subscribe({this, &SimulatedAgent::on_change});
  subscription_ += peers_.subscribe({this, &SimulatedAgent::on_change});
  client_.start(*this);
  return {};
}

void SimulatedAgent::on_connection(bool) {
  peers_.use_channel(client_.channel(), client_.must_list_again());
  tunnel_.use_channel(client_.channel());
}

void SimulatedAgent::on_complete() {
  sync_node();
  renew_lease();
}

void SimulatedAgent::refresh_times() {
  is_status_due_ = is_renewal_due_ = true;
  sync_node();
  if (heartbeat_->armed()) heartbeat_->arm(machine_.clock().now());
}

void SimulatedAgent::sync_node() {
  const api::ObjectRef node = client_.state().get(api::kNode, {}, name_);
  if (is_node_pending_ || !node || !client_.complete()) return;
  api::Call call;
  call.verb = api::CallVerb::kMergePatch;
  call.key = {&api::kNode, {}, name_};
  if (api::skim(node->text(), {"metadata", "labels", "simulated"}).empty()) {
    call.body = node_metadata(name_);
  } else if (std::exchange(is_status_due_, false) || contains(node->text(), R"("Unknown")")) {
    call.subresource = api::Subresource::kStatus;
    call.body = node_status(name_, address_, machine_.clock().wall());
  } else {
    if (!std::exchange(is_registered_, true)) listener_.on_registered();
    return;
  }
  is_node_pending_ = true;
  calls_ += client_.submit(
      std::move(call),
      [this, token = kNode](const Result<api::ObjectRef>& answer) { on_answer(token, answer); });
}

void SimulatedAgent::renew_lease() {
  api::Call call;
  call.key = {&api::kLease, std::string(kLeases), name_};
  const bool exists = static_cast<bool>(client_.state().get(api::kLease, kLeases, name_));
  call.verb = exists ? api::CallVerb::kMergePatch : api::CallVerb::kCreate;
  call.body = api::heartbeat_patch(name_);
  if (std::exchange(is_renewal_due_, false)) {
    call.body =
        join({R"({"kind":"Lease","apiVersion":"coordination.k8s.io/v1","metadata":{"name":")",
              name_, R"("},"spec":{"leaseDurationSeconds":3600,"holderIdentity":")", name_,
              R"(","renewTime":")", rfc3339_micro(machine_.clock().wall()), "\"}}"});
  }
  calls_ += client_.submit(
      std::move(call),
      [this, token = kLease](const Result<api::ObjectRef>& answer) { on_answer(token, answer); });
}

void SimulatedAgent::on_answer(uint64_t step, const Result<api::ObjectRef>& answer) {
  const Mono now = machine_.clock().now();
  if (!answer) (step == kLease ? is_renewal_due_ : is_status_due_) = true;
  if (step == kLease)
    return heartbeat_->arm(now + (answer ? api::agent_heartbeat(false) : seconds(1)));
  is_node_pending_ = false;
  node_sync_->arm(now + (answer ? Duration{} : seconds(1)));
}

void SimulatedAgent::on_alarm(port::Timer& timer) {
  if (&timer == mark_check_.get()) return check_mark();
  &timer == heartbeat_.get() ? renew_lease() : sync_node();
}

void SimulatedAgent::on_change(const api::Change& change) {
  if (change.after->name() == name_ && !node_sync_->armed())
    node_sync_->arm(machine_.clock().now());
  if (!mark_check_->armed()) mark_check_->arm(machine_.clock().now());
}

// See the head of herd.cc.
void SimulatedAgent::check_mark() {
  const api::ObjectRef service = client_.state().get(api::kService, "default", "herd");
  if (!service) return;
  const auto annotation = [&](std::string_view key) {
    return api::skim(service->text(), {"metadata", "annotations", key});
  };
  const std::string_view mark = annotation("mark");
  if (mark == mark_) return;
  if (const std::string_view name = annotation("pod"); !name.empty()) {
    for (const api::ObjectRef& each : {peers_.state().get(api::kPod, "default", name),
                                       client_.state().get(api::kEndpointSlice, "default", name)}) {
      if (!each || api::skim(each->text(), {"metadata", "labels", "mark"}) != mark) return;
    }
  }
  mark_ = mark;
  listener_.on_mark(mark);
}

}  // namespace coracle::bench
