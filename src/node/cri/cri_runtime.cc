// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/cri/cri_runtime.h"

#include <algorithm>

#include "base/log_problems.h"
#include "json/tree.h"
#include "network/api/pod_network.h"
#include "node/api/record.h"
#include "node/cri/cni_plugin.h"
#include "node/cri/cri_images.h"
#include "node/cri/cri_pod.h"
#include "node/cri/cri_sandbox.h"

namespace coracle::node {

namespace {

constexpr Duration kRelistPeriod = seconds(1);
constexpr Duration kStatusPeriod = seconds(10);
constexpr Duration kPollTimeout = seconds(30);  // a runtime that hangs counts as down after this

std::string condition_problem(grpc::Message reply) {
  for (const grpc::Message& condition :
       reply.message(cri::StatusResponse::kStatus).messages(cri::RuntimeStatus::kConditions)) {
    const std::string_view type = condition.text(cri::RuntimeCondition::kType);
    if (condition.flag(cri::RuntimeCondition::kStatus) ||
        (type != "RuntimeReady" && type != "NetworkReady"))
      continue;
    return join({"container runtime ", type == "NetworkReady" ? "network " : "", "not ready: ",
                 type, "=false reason:", condition.text(cri::RuntimeCondition::kReason),
                 " message:", condition.text(cri::RuntimeCondition::kMessage)});
  }
  return {};
}

}  // namespace

CriRuntime::CriRuntime(const CriPorts& ports, const std::string& socket, std::string run_directory)
    : ports_(ports),
      socket_(socket),
      run_directory_(std::move(run_directory)),
      client_(ports, socket, *this),
      timer_(ports.clock.timer(*this)) {
  poll_within({});
}

void CriRuntime::serve_node(CriImages& images, NetworkedPods& node) {
  images_ = &images;
  node_ = &node;
}

// --- Sandboxes

Result<> CriRuntime::check_supported(json::Node pod) const {
  const auto refuse = [](std::string_view what) {
    return fail(Code::kBadRequest, join({what, " is not supported with a CRI runtime"}));
  };
  const json::Node spec = pod["spec"];
  if (!spec["hostUsers"].boolean(true)) return refuse("hostUsers: false");
  if (spec["securityContext"]["supplementalGroupsPolicy"].string() == "Strict" &&
      !has_groups_policy_)
    return fail(Code::kBadRequest,
                "supplementalGroupsPolicy: Strict is not supported by " + version_);
  for (const json::Node volume : spec["volumes"]) {
    if (volume["image"])
      return refuse(join({"the image volume \"", volume["name"].string(), "\""}));
  }
  return {};
}

Result<std::unique_ptr<RuntimeSandbox>> CriRuntime::create(const SandboxConfig& config,
                                                           SandboxListener& listener) {
  const std::string& uid = config.record.uid;
  if (!config.addresses.empty())
    TRY(save_cni_result(ports_.disk, config.directories.run, config.addresses));
  TRY(ports_.disk.write_file(config.directories.data + kSandboxRequestFile,
                             sandbox_request(config, run_directory_).bytes(), 0600));
  release_mounts(uid);
  for (const port::SandboxMount& mount : config.mounts) {
    // "bind" and "peer" prepare Bidirectional volumes in the shim's mount namespace.
    Result<> made;
    if (mount.type == "tmpfs")
      made = ports_.host.mount_tmpfs(mount.target, mount.options);
    else if (mount.type == "peer")
      made = ports_.disk.remove_directory(mount.target);
    else if (mount.type != "bind")
      made = fail(Code::kBadRequest, mount.type + " mounts are not supported with a CRI runtime");
    if (made) continue;
    release_mounts(uid);
    return made.error();
  }
  refresh_images();  // one may have been imported a moment ago
  return add(std::make_unique<CriSandbox>(*this, uid, config.directories,
                                          CriSandbox::Origin::kCreated, listener));
}

Result<std::unique_ptr<RuntimeSandbox>> CriRuntime::adopt(const std::string& uid,
                                                          const PodDirectories& directories,
                                                          SandboxListener& listener) {
  return add(std::make_unique<CriSandbox>(*this, uid, directories, CriSandbox::Origin::kAdopted,
                                          listener));
}

std::unique_ptr<RuntimeSandbox> CriRuntime::add(std::unique_ptr<CriSandbox> sandbox) {
  sandboxes_.push_back(sandbox.get());
  poll_within(kRelistPeriod);
  return sandbox;
}

const CriSandbox* CriRuntime::find(std::string_view uid) const {
  const auto found = std::ranges::find(sandboxes_, uid, &CriSandbox::uid);
  return found == sandboxes_.end() ? nullptr : *found;
}

// Outside the Pod's directories: removing those recursively must never reach into a volume.
std::string CriRuntime::sub_path_directory(std::string_view uid) const {
  return join({run_directory_, "/subpaths/", uid});
}

void CriRuntime::release_sub_paths(const std::string& directory) {
  Result<> released = ports_.host.unmount_below(directory);
  if (released) released = ports_.disk.remove_tree(directory);
  if (!released)
    LOG(kWarn, "node: cannot release a subPath mount", kv("error", released.error().message));
}

void CriRuntime::release_mounts(std::string_view uid) {
  release_sub_paths(sub_path_directory(uid));
  const Result<> released = ports_.host.unmount_below(join({run_directory_, "/pods/", uid}));
  if (!released)
    LOG(kWarn, "node: cannot unmount a Pod's volumes", kv("error", released.error().message));
}

void CriRuntime::refresh_images() {
  if (images_ != nullptr && is_connected_) images_->refresh();
}

// --- Polling: Version after each connect, Status every ten seconds, then the two lists.

void CriRuntime::poll_within(Duration time) {
  const Mono at = ports_.clock.now() + time;
  if (timer_->armed() && poll_at_ <= at) return;
  poll_at_ = at;
  timer_->arm(at);
}

template <class Next>
void CriRuntime::ask(std::string_view method, const grpc::Writer& request, Next next) {
  poll_ = client_.runtime(
      method, request,
      [this, method, next = std::move(next)](const grpc::Status& status,
                                             grpc::Message reply) mutable {
        poll_.reset();
        if (status.ok()) return next(reply);
        const bool lacks_cri = status.code == grpc::StatusCode::kUnimplemented;
        on_disconnected(join({method, ": ", status.message,
                              lacks_cri ? "; enable the runtime's CRI v1 service" : ""}));
      },
      kPollTimeout);
}

void CriRuntime::on_disconnected(std::string_view why) {
  poll_.reset();
  plugin_installation_.cancel();
  is_connected_ = false;
  set_problem(join({"container runtime is down: unix://", socket_, ": ", why}));
  poll_within(kRelistPeriod);
}

void CriRuntime::on_alarm(port::Timer&) {
  if (poll_ != nullptr || plugin_installation_.is_pending()) return;
  if (!is_connected_) return ask("Version", {}, [this](grpc::Message r) { take_version(r); });
  if (!problem_.empty() || ports_.clock.now() >= status_at_) return check_status();
  list_sandboxes();
}

void CriRuntime::take_version(grpc::Message reply) {
  name_ = reply.text(cri::VersionResponse::kRuntimeName);
  std::string_view version = reply.text(cri::VersionResponse::kRuntimeVersion);
  if (version.starts_with('v')) version.remove_prefix(1);
  version_ = join({name_, "://", version});
  if (node_ != nullptr) node_->on_network_status();
  check_status();
}

void CriRuntime::check_status() {
  ask("Status",
      grpc::Writer().flag(cri::StatusRequest::kVerbose, !is_connected_ || !problem_.empty()),
      [this](grpc::Message reply) {
        status_at_ = ports_.clock.now() + kStatusPeriod;
        has_groups_policy_ = reply.message(cri::StatusResponse::kFeatures)
                                 .flag(cri::RuntimeFeatures::kSupplementalGroupsPolicy);
        if (images_ != nullptr && (!is_connected_ || !problem_.empty()))
          return prepare_runtime(reply);
        finish_status(condition_problem(reply));
      });
}

void CriRuntime::prepare_runtime(grpc::Message status) {
  // Only containerd publishes its configuration.
  json::Tree tree;
  const Result<json::Node> parsed = tree.parse(status.lookup(cri::StatusResponse::kInfo, "config"));
  const json::Node config = parsed ? *parsed : json::Node();
  ignores_cdi_ = !config["enableCDI"].boolean(!version_.starts_with("containerd://1."));
  images_->keep(config["sandboxImage"].string());
  const json::Node handlers = config["containerd"];
  if (handlers["runtimes"][handlers["defaultRuntimeName"].string()]["options"]["SystemdCgroup"]
          .boolean())
    return finish_status(
        "the systemd cgroup driver is not supported; set SystemdCgroup = false in the "
        "configuration of containerd");
  const auto install = [&disk = ports_.disk, directories = cni_directories(config["cni"]),
                        run_directory = run_directory_] {
    return install_cni_plugin(disk, directories, run_directory);
  };
  const auto finish = [this, problem = condition_problem(status)](const Result<>& installed) {
    finish_status(installed ? problem
                            : "cannot install the CNI plugin: " + installed.error().message);
  };
  ports_.queues.queue(port::QueueName::kPodFiles)
      .submit(plugin_installation_, port::make_job(port::IfCancelled::kSkip, install, finish));
}

void CriRuntime::finish_status(std::string problem) {
  set_problem(std::move(problem));
  is_connected_ = true;
  refresh_images();
  list_sandboxes();
}

void CriRuntime::list_sandboxes() {
  const grpc::Writer filter =
      grpc::Writer().entry(cri::PodSandboxFilter::kLabelSelector, kOwnerLabel, run_directory_);
  ask("ListPodSandbox", grpc::Writer().message(cri::ListRequest::kFilter, filter),
      [this](grpc::Message reply) {
        std::set<std::string, std::less<>> running;
        for (const grpc::Message& sandbox : reply.messages(cri::ListResponse::kItems)) {
          if (sandbox.number(cri::PodSandbox::kState) == cri::kSandboxReady)
            running.emplace(sandbox.text(cri::PodSandbox::kId));
          if (find(sandbox.lookup(cri::PodSandbox::kLabels, kPodUidLabel)) == nullptr)
            remove_orphan(sandbox);
        }
        list_containers(std::move(running));
      });
}

void CriRuntime::list_containers(std::set<std::string, std::less<>> running) {
  grpc::Writer filter;
  filter.message(cri::ContainerFilter::kState,
                 grpc::Writer().number(cri::Wrapper::kValue, cri::kContainerRunning));
  filter.entry(cri::ContainerFilter::kLabelSelector, kOwnerLabel, run_directory_);
  ask("ListContainers", grpc::Writer().message(cri::ListRequest::kFilter, filter),
      [this, running = std::move(running)](grpc::Message reply) mutable {
        for (const grpc::Message& container : reply.messages(cri::ListResponse::kItems))
          running.emplace(container.text(cri::Container::kId));
        for (CriSandbox* sandbox : sandboxes_)
          sandbox->on_relist(running);
        const bool is_idle = sandboxes_.empty() && problem_.empty() && orphan_removal_ == nullptr;
        poll_within(is_idle ? kStatusPeriod : kRelistPeriod);
      });
}

// A sandbox of this node whose Pod has no directory any more.
void CriRuntime::remove_orphan(grpc::Message sandbox) {
  if (orphan_removal_ != nullptr) return;
  orphan_removal_ = client_.runtime(
      "RemovePodSandbox",
      grpc::Writer().text(cri::IdMessage::kId, sandbox.text(cri::PodSandbox::kId)),
      [this, uid = std::string(sandbox.lookup(cri::PodSandbox::kLabels, kPodUidLabel))](
          const grpc::Status& status, grpc::Message) {
        orphan_removal_.reset();
        const bool is_uid = !uid.empty() && uid.find_first_of("/.") == std::string::npos;
        if (status.ok() && is_uid && find(uid) == nullptr) release_mounts(uid);
      });
}

void CriRuntime::set_problem(std::string problem) {
  if (problem == problem_) return;
  problem_ = std::move(problem);
  if (node_ == nullptr) return;
  if (problem_.empty())
    LOG(kInfo, "node: container runtime is ready", kv("version", version_));
  else
    log_unreported("node: container runtime is not ready", {kv("error", problem_)});
  node_->on_network_status();
}

}  // namespace coracle::node
