// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/cri/cri_sandbox.h"

#include <algorithm>

#include "base/log.h"
#include "json/tree.h"
#include "node/cri/cni_plugin.h"
#include "node/cri/cri_commands.h"
#include "node/cri/cri_runtime.h"

namespace coracle::node {

int64_t pid_of_status(grpc::Message reply) {
  json::Tree tree;
  const Result<json::Node> info = tree.parse(reply.lookup(cri::StatusResponse::kInfo, "info"));
  return info ? (*info)["pid"].integer() : 0;
}

CriSandbox::CriSandbox(CriRuntime& runtime,
                       std::string uid,
                       PodDirectories directories,
                       Origin origin,
                       SandboxListener& listener)
    : runtime_(runtime),
      uid_(std::move(uid)),
      directories_(std::move(directories)),
      listener_(listener),
      phase_(origin == Origin::kCreated ? Phase::kListingStale : Phase::kFinding),
      needs_container_list_(origin == Origin::kAdopted) {
  schedule();
}

CriSandbox::~CriSandbox() {
  runtime_.remove(*this);
}

void CriSandbox::schedule() {
  runtime_.ports().clock.at_turn_end(*this);
}

void CriSandbox::on_relist(const std::set<std::string, std::less<>>& running) {
  // The lists may be older than this sandbox or container, so only its own status decides.
  if (phase_ == Phase::kReady && !running.contains(id_)) phase_ = Phase::kRechecking;
  is_paused_ = false;
  for (auto& [id, container] : containers_) {
    container.is_paused = false;
    if (container.record.phase != port::ContainerPhase::kRunning) continue;
    if (running.contains(container.runtime_id))
      rotate_log(container);
    else
      container.needs_status = true;
  }
  schedule();
}

void CriSandbox::on_turn_end() {
  if (phase_ == Phase::kOver || !runtime_.is_connected()) return;
  advance_containers();
  if (call_ == nullptr && !is_paused_) advance();
}

template <class Next>
void CriSandbox::call(std::string_view method, const grpc::Writer& request, Next next) {
  call_ = runtime_.client().runtime(
      method, request, [this, method, next](const grpc::Status& status, grpc::Message reply) {
        call_.reset();
        schedule();
        is_paused_ = !succeeded(method, status);
        if (!is_paused_) next(reply);
      });
}

// NotFound counts as a success with an empty reply.
bool CriSandbox::succeeded(std::string_view method, const grpc::Status& status) {
  if (status.ok() || status.code == grpc::StatusCode::kNotFound) return true;
  if (runtime_.is_connected() && std::exchange(last_error_, status.message) != status.message)
    LOG(kWarn, "node: a call to the container runtime failed and will be repeated",
        kv("call", method), kv("uid", uid_), kv("error", status.message));
  return false;
}

void CriSandbox::advance() {
  if (phase_ <= Phase::kFinding) return list();
  if (!stale_ids_.empty())
    return call("RemovePodSandbox", grpc::Writer().text(cri::IdMessage::kId, stale_ids_.back()),
                [this](grpc::Message) { stale_ids_.pop_back(); });
  if (!id_.empty() && needs_container_list_) return list_containers();
  if (!why_lost_.empty()) return advance_end();
  if (phase_ == Phase::kCreating) return create();
  if (needs_status()) return inspect();
  if (phase_ == Phase::kAnnouncing) announce();
}

void CriSandbox::list() {
  grpc::Writer filter;
  filter.entry(cri::PodSandboxFilter::kLabelSelector, kOwnerLabel, runtime_.run_directory())
      .entry(cri::PodSandboxFilter::kLabelSelector, kPodUidLabel, uid_);
  call("ListPodSandbox", grpc::Writer().message(cri::ListRequest::kFilter, filter),
       [this](grpc::Message reply) {
         const bool is_finding = phase_ == Phase::kFinding;
         phase_ = is_finding ? Phase::kInspecting : Phase::kCreating;
         for (const grpc::Message& sandbox : reply.messages(cri::ListResponse::kItems)) {
           stale_ids_.emplace_back(sandbox.text(cri::PodSandbox::kId));
           if (is_finding &&
               (id_.empty() || sandbox.number(cri::PodSandbox::kState) == cri::kSandboxReady))
             id_ = sandbox.text(cri::PodSandbox::kId);
         }
         std::erase(stale_ids_, id_);
         if (is_finding && id_.empty()) lose("the runtime has no sandbox for the Pod");
       });
}

void CriSandbox::create() {
  if (!runtime_.problem().empty()) return;
  const Result<std::string> saved =
      runtime_.ports().disk.read_file(directories_.data + kSandboxRequestFile);
  if (!saved) return lose(saved.error().message);
  const grpc::Message request(*saved);
  call_ = runtime_.client().runtime(
      "RunPodSandbox",
      grpc::Writer()
          .item(cri::RunPodSandboxRequest::kConfig,
                request.text(cri::RunPodSandboxRequest::kConfig))
          .text(cri::RunPodSandboxRequest::kRuntimeHandler,
                request.text(cri::RunPodSandboxRequest::kRuntimeHandler)),
      [this](const grpc::Status& status, grpc::Message reply) {
        call_.reset();
        schedule();

        id_ = reply.text(cri::IdMessage::kId);
        phase_ = id_.empty() ? Phase::kFinding : Phase::kInspecting;
        if (id_.empty()) lose(status.text());
      },
      kCriTimeout * 2);  // as the kubelet: it may pull the sandbox image
}

void CriSandbox::inspect() {
  call("PodSandboxStatus",
       grpc::Writer()
           .text(cri::InspectRequest::kId, id_)
           .flag(cri::InspectRequest::kVerbose, !is_announced()),
       [this](grpc::Message reply) {
         phase_ = is_announced() ? Phase::kReady : Phase::kAnnouncing;
         if (const Result<> usable = take_status(reply); !usable) lose(usable.error().message);
       });
}

Result<> CriSandbox::take_status(grpc::Message reply) {
  const grpc::Message status = reply.message(cri::StatusResponse::kStatus);
  if (!reply.has(cri::StatusResponse::kStatus) ||
      status.number(cri::PodSandboxStatus::kState) != cri::kSandboxReady)
    return fail(Code::kUnavailable, "the runtime's sandbox has stopped");
  if (is_announced()) return {};
  pid_ = pid_of_status(reply);
  const std::string_view wanted = status.lookup(cri::PodSandboxStatus::kLabels, kPodIpLabel);
  port::Disk& disk = runtime_.ports().disk;
  // A Pod of an earlier release has a pause container, but no record of the CNI plugin.
  network_namespace_ = pid_ > 0         ? port::network_namespace_of(pid_)
                       : wanted.empty() ? "/proc/self/ns/net"
                                        : cni_network_namespace(disk, directories_.run);
  if (wanted.empty()) return {};
  const grpc::Message network = status.message(cri::PodSandboxStatus::kNetwork);
  if (network.text(cri::PodSandboxNetworkStatus::kIp) != wanted &&
      network.message(cri::PodSandboxNetworkStatus::kAdditionalIps).text(cri::PodIp::kIp) != wanted)
    return fail(Code::kConflict,
                join({"another CNI plugin gave the Pod the address ",
                      network.text(cri::PodSandboxNetworkStatus::kIp),
                      "; remove the runtime's network configurations but 00-coracle.conflist"}));
  // These copy the network namespace when the sandbox starts, which is before it is connected.
  json::Tree tree;
  const Result<json::Node> info = tree.parse(reply.lookup(cri::StatusResponse::kInfo, "info"));
  const std::string_view type = info ? (*info)["runtimeType"].string() : "";
  if (type.find("kata") != std::string_view::npos || type.find("runsc") != std::string_view::npos)
    return fail(Code::kBadRequest, join({"the runtime ", type, " is not supported"}));
  // With a wrong namespace, the agent would configure the node's own eth0.
  if (runtime_.ports().host.is_other_namespace(network_namespace_)) return {};
  return fail(Code::kUnavailable,
              "cannot find the Pod's network namespace; the runtime must run in the same PID and "
              "mount namespaces as coracle");
}

// After an adoption, and after a CreateContainer whose outcome is unknown.
void CriSandbox::list_containers() {
  call("ListContainers",
       grpc::Writer().message(cri::ListRequest::kFilter,
                              grpc::Writer().text(cri::ContainerFilter::kPodSandboxId, id_)),
       [this](grpc::Message reply) {
         needs_container_list_ = false;
         for (const grpc::Message& listed : reply.messages(cri::ListResponse::kItems)) {
           const std::string id(listed.lookup(cri::Container::kLabels, kContainerLabel));
           if (id.empty() || (is_announced() && !containers_.contains(id))) continue;
           CriContainer& container = containers_[id];
           if (!container.runtime_id.empty() || container.call != nullptr) continue;
           container.record.id = id;
           container.runtime_id = listed.text(cri::Container::kId);
           container.has_terminal = !listed.lookup(cri::Container::kLabels, kTerminalLabel).empty();
           container.needs_status = true;
         }
       });
}

// The Pod must hear of all its containers right after on_sandbox_ready().
void CriSandbox::announce() {
  if (std::ranges::any_of(containers_, [](const auto& c) { return c.second.needs_status; })) return;
  phase_ = Phase::kReady;
  listener_.on_sandbox_ready();
  for (const auto& [id, container] : containers_)
    listener_.on_container(status_of(container));
  schedule();
}

void CriSandbox::lose(std::string why) {
  if (why_lost_.empty()) why_lost_ = std::move(why);
  schedule();
}

// The exit codes are read between the stop and the removal.
void CriSandbox::advance_end() {
  for (const auto& [id, container] : containers_) {
    if (phase_ == Phase::kStopped && (container.call != nullptr || container.needs_status)) return;
  }
  if (!id_.empty() && phase_ != Phase::kStopped) {
    return call("StopPodSandbox", grpc::Writer().text(cri::IdMessage::kId, id_),
                [this](grpc::Message) {
                  phase_ = Phase::kStopped;
                  for (auto& [id, container] : containers_)
                    container.needs_status = !container.runtime_id.empty() && !container.is_over();
                });
  }
  if (!id_.empty())
    return call("RemovePodSandbox", grpc::Writer().text(cri::IdMessage::kId, id_),
                [this](grpc::Message) { id_.clear(); });
  phase_ = Phase::kOver;
  runtime_.release_mounts(uid_);
  for (const auto& [id, container] : containers_) {
    if (container.is_over() && !container.wants_removal)
      listener_.on_container(status_of(container));
  }
  containers_.clear();
  const std::string why = why_lost_;
  listener_.on_sandbox_lost({why});  // this may destroy the sandbox
}

// --- Streams

Result<const CriContainer*> CriSandbox::running(const std::string& id) const {
  if (!runtime_.is_connected()) return fail(Code::kUnavailable, runtime_.problem());
  const auto found = containers_.find(id);
  if (found != containers_.end() && !found->second.runtime_id.empty()) return &found->second;
  return fail(Code::kUnavailable, "the container is not running");
}

Result<std::unique_ptr<port::Command>> CriSandbox::exec(const ExecRequest& request,
                                                        port::CommandEvents& events) {
  const CriContainer* found = TRY(running(request.id));
  const CriCommand command{found->runtime_id, request.words, request.input, request.terminal};
  // Of the two calls, only ExecSync kills its process when it is cancelled.
  if (request.timeout) return cri_exec_sync(runtime_.client(), command, *request.timeout, events);
  return cri_stream(runtime_.client(), runtime_.ports(), command, events);
}

Result<std::unique_ptr<port::Command>> CriSandbox::attach(const std::string& id,
                                                          bool input,
                                                          port::CommandEvents& events) {
  const CriContainer* found = TRY(running(id));
  return cri_stream(runtime_.client(), runtime_.ports(),
                    {found->runtime_id, {}, input, found->has_terminal}, events);
}

std::unique_ptr<port::Stream> CriSandbox::connect(const port::Endpoint& to,
                                                  port::StreamEvents& events) {
  const CriPorts& ports = runtime_.ports();
  Result<std::unique_ptr<port::Stream>> stream =
      ports.host.connect_in(network_namespace_, to, events);
  if (stream) return std::move(*stream);
  // A failure must arrive as on_closed(), and no socket is ever created at this path.
  return ports.network.connect_local(directories_.run + "/stopped", events);
}

}  // namespace coracle::node
