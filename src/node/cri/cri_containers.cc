// SPDX-License-Identifier: GPL-2.0-or-later
// The containers of a CriSandbox: create, start, stop, status, removal and log rotation.
#include "base/limits.h"
#include "node/cri/cri_container_config.h"
#include "node/cri/cri_runtime.h"
#include "node/cri/cri_sandbox.h"

namespace coracle::node {

namespace {

constexpr int kKilledExitCode = 137;
// The Pod's actor counts the grace period and then asks for the kill.
constexpr int64_t kEndlessGraceSeconds = 1'000'000'000;
constexpr Duration kFirstRelist = milliseconds(200);  // init containers are often that short

constexpr size_t kContainerMountsBytesMax = size_t{1} << 20;

// The upper directory of the overlay that is a process's root; empty if it has none.
std::string writable_layer_of(port::Disk& disk, int64_t pid) {
  const Result<std::string> table =
      disk.read_file(join({"/proc/", std::to_string(pid), "/mountinfo"}), kContainerMountsBytesMax);
  if (!table) return {};
  for (const std::string_view line : split(*table, '\n')) {
    const std::vector<std::string_view> fields = split(line, ' ');
    if (fields.size() < 5 || fields[3] != "/" || fields[4] != "/") continue;
    for (const std::string_view option : split(fields.back(), ',')) {
      if (option.starts_with("upperdir=/")) return std::string(option.substr(option.find('/')));
    }
  }
  return {};
}

// True: there is no file at `path` now.
bool rotate_if_full(port::Disk& disk, const std::string& path) {
  const Result<port::FileStat> log = disk.stat(path);
  if (log && log->size < limits::kLogBytesMax) return false;
  const auto name = [&](size_t age) {
    return age == 0 ? path : join({path, ".", std::to_string(age)});
  };
  for (size_t age = limits::kLogFilesMax - 1; log && age > 0; --age)
    static_cast<void>(disk.rename(name(age - 1), name(age)));
  return true;
}

}  // namespace

std::string CriSandbox::sub_paths(const std::string& id) const {
  return join({runtime_.sub_path_directory(uid_), "/", id});
}

// --- Requests of the Pod

std::unique_ptr<PendingContainer> CriSandbox::new_container() const {
  return std::make_unique<PendingCriContainer>(
      runtime_.ports().host.own_pid(), runtime_.sub_path_directory(uid_), runtime_.ignores_cdi());
}

void CriSandbox::start(PendingContainer& pending) {
  CriContainerRequest start = static_cast<PendingCriContainer&>(pending).take_request();
  ASSERT(!start.config.empty());
  const CriPorts& ports = runtime_.ports();
  CriContainer& added = containers_[start.id];
  added.record.id = start.id;
  added.has_terminal = start.has_terminal;
  added.config = std::move(start.config);
  schedule();
  Result<> ready;
  if (!start.sub_paths.empty()) ready = ports.disk.make_directories(sub_paths(start.id), 0700);
  for (const CriContainerRequest::SubPath& mount : start.sub_paths) {
    if (ready) ready = ports.host.bind_beneath(mount.root, mount.path, mount.target);
  }
  if (!ready) added.start_error = ready.error().message;
}

void CriSandbox::want(const std::string& id, bool CriContainer::*what) {
  if (const auto found = containers_.find(id); found != containers_.end())
    found->second.*what = true;
  schedule();
}

void CriSandbox::signal(const std::string& id, int) {
  want(id, &CriContainer::wants_stop);
}

void CriSandbox::kill(const std::string& id) {
  want(id, &CriContainer::wants_kill);
}

void CriSandbox::forget(const std::string& id) {
  want(id, &CriContainer::wants_removal);
}

// --- Calls

template <class Next>
void CriSandbox::call(CriContainer& container,
                      std::string_view method,
                      const grpc::Writer& request,
                      Next next) {
  container.call = runtime_.client().runtime(
      method, request,
      [this, &container, method, next](const grpc::Status& status, grpc::Message reply) {
        container.call.reset();
        schedule();
        container.is_paused = !succeeded(method, status);
        if (!container.is_paused) next(reply);
      });
}

void CriSandbox::advance_containers() {
  if (needs_container_list_ || (needs_status() && why_lost_.empty())) return;
  std::erase_if(containers_, [this](const auto& entry) {
    const CriContainer& each = entry.second;
    if (!each.wants_removal || !each.runtime_id.empty() || each.call != nullptr) return false;
    runtime_.release_sub_paths(sub_paths(entry.first));
    return true;
  });
  for (auto& [id, each] : containers_) {
    if (each.call == nullptr && !each.is_paused) advance(each);
  }
}

void CriSandbox::advance(CriContainer& container) {
  const grpc::Writer by_id = grpc::Writer().text(cri::IdMessage::kId, container.runtime_id);
  if (container.needs_status) return inspect(container);
  if (!is_announced() || !why_lost_.empty()) return;
  if (container.wants_removal)
    return call(container, "RemoveContainer", by_id,
                [&container](grpc::Message) { container.runtime_id.clear(); });
  if (container.is_over()) return;
  if (!container.runtime_id.empty() && !container.needs_start) return stop(container);
  if (container.wants_kill) {
    container.record.exit_code = kKilledExitCode;
    return report(container, port::ContainerPhase::kExited);
  }
  if (!container.start_error.empty()) {
    container.record.message = container.start_error;
    return report(container, port::ContainerPhase::kFailedToStart);
  }
  if (container.runtime_id.empty()) return create(container);
  container.call = runtime_.client().runtime(
      "StartContainer", by_id, [this, &container](const grpc::Status& status, grpc::Message) {
        container.call.reset();
        container.needs_status = true;
        container.is_paused = is_outcome_unknown(status);
        if (!status.ok() && !container.is_paused) container.start_error = status.text();
        schedule();
      });
}

void CriSandbox::create(CriContainer& container) {
  const Result<std::string> saved =
      runtime_.ports().disk.read_file(directories_.data + kSandboxRequestFile);
  if (!saved) {
    container.start_error = saved.error().message;
    return schedule();
  }
  grpc::Writer request;
  request.text(cri::CreateContainerRequest::kPodSandboxId, id_)
      .item(cri::CreateContainerRequest::kConfig, container.config)
      .item(cri::CreateContainerRequest::kSandboxConfig,
            grpc::Message(*saved).text(cri::RunPodSandboxRequest::kConfig));
  container.call = runtime_.client().runtime(
      "CreateContainer", request,
      [this, &container](const grpc::Status& status, grpc::Message reply) {
        container.call.reset();
        schedule();
        if (is_outcome_unknown(status)) {
          container.is_paused = needs_container_list_ = true;
          return;
        }
        std::string().swap(container.config);
        container.runtime_id = reply.text(cri::IdMessage::kId);
        container.needs_start = true;
        if (!container.runtime_id.empty()) return;
        container.start_error = status.text();
        runtime_.refresh_images();  // somebody may have removed its image
      });
}

void CriSandbox::stop(CriContainer& container) {
  grpc::Writer request =
      grpc::Writer().text(cri::StopContainerRequest::kContainerId, container.runtime_id);
  if (container.wants_kill) {
    return call(container, "StopContainer", request, [&container](grpc::Message) {
      container.needs_status = true;
      container.wants_kill = false;
    });
  }
  if (!container.wants_stop || container.stop_call != nullptr) return;
  container.stop_call = runtime_.client().runtime(
      "StopContainer", request.number(cri::StopContainerRequest::kTimeout, kEndlessGraceSeconds),
      [this, &container](const grpc::Status& status, grpc::Message) {
        container.stop_call.reset();
        container.needs_status = !container.is_over();
        container.is_paused = container.wants_stop = !succeeded("StopContainer", status);
        schedule();
      },
      Duration{});
}

void CriSandbox::inspect(CriContainer& container) {
  const bool verbose = container.record.phase == port::ContainerPhase::kStarting;  // for the PID
  call(container, "ContainerStatus",
       grpc::Writer()
           .text(cri::InspectRequest::kId, container.runtime_id)
           .flag(cri::InspectRequest::kVerbose, verbose),
       [this, &container](grpc::Message reply) {
         container.needs_status = false;
         if (!container.is_over()) take_status(container, reply);
       });
}

void CriSandbox::take_status(CriContainer& container, grpc::Message reply) {
  port::ContainerRecord& record = container.record;
  if (!reply.has(cri::StatusResponse::kStatus)) {  // somebody has removed it
    record.exit_code = kKilledExitCode;
    return report(container, port::ContainerPhase::kExited);
  }
  const grpc::Message status = reply.message(cri::StatusResponse::kStatus);
  const int64_t state = status.number(cri::ContainerStatus::kState);
  container.needs_start = state == cri::kContainerCreated;
  if (container.needs_start) return;
  record.started = {status.number(cri::ContainerStatus::kStartedAt)};
  container.log_path = status.text(cri::ContainerStatus::kLogPath);
  const std::string_view reason = status.text(cri::ContainerStatus::kReason);
  if (state == cri::kContainerExited &&
      (reason == "StartError" || !container.start_error.empty())) {
    record.message = status.has(cri::ContainerStatus::kMessage)
                         ? status.text(cri::ContainerStatus::kMessage)
                         : container.start_error;
    return report(container, port::ContainerPhase::kFailedToStart);
  }
  if (record.phase == port::ContainerPhase::kStarting) {
    record.pid = pid_of_status(reply);
    runtime_.release_sub_paths(sub_paths(record.id));  // the container has mounts of its own now
    runtime_.poll_within(kFirstRelist);
    report(container, port::ContainerPhase::kRunning);
  }
  // The kubelet, too, kills a container whose state the runtime does not know.
  if (state > cri::kContainerExited) container.wants_kill = container.is_paused = true;
  if (state != cri::kContainerExited) return;
  record.finished = {status.number(cri::ContainerStatus::kFinishedAt)};
  record.exit_code = static_cast<int>(status.number(cri::ContainerStatus::kExitCode));
  container.was_oom_killed = reason == "OOMKilled";
  report(container, port::ContainerPhase::kExited);
}

// The exits in a lost sandbox are reported with the loss, or the Pod would restart them in it.
void CriSandbox::report(CriContainer& container, port::ContainerPhase phase) {
  container.record.phase = phase;
  if (is_announced() && why_lost_.empty()) listener_.on_container(status_of(container));
}

ContainerStatus CriSandbox::status_of(const CriContainer& container) const {
  ContainerStatus status{container.record};
  status.was_oom_killed = container.was_oom_killed;
  if (container.runtime_id.empty()) return status;
  status.runtime_id = join({runtime_.name(), "://", container.runtime_id});
  status.cgroup_name = join({runtime_.name() == "cri-o" ? "crio-" : "", container.runtime_id});
  if (status.phase == port::ContainerPhase::kRunning)
    status.writable_layer = writable_layer_of(runtime_.ports().disk, status.pid);
  return status;
}

// The runtime writes on into the renamed file until it has opened the new one. If that request
// cannot be made now, the next relist finds the file missing and makes it.
void CriSandbox::rotate_log(CriContainer& container) {
  if (container.log_rotation.is_pending() || container.log_path.empty()) return;
  const CriPorts& ports = runtime_.ports();
  const auto rotate = [&disk = ports.disk, path = container.log_path] {
    return rotate_if_full(disk, path);
  };
  const auto reopen = [this, &container](bool is_missing) {
    if (!is_missing || container.call != nullptr || container.is_over()) return;
    call(container, "ReopenContainerLog",
         grpc::Writer().text(cri::IdMessage::kId, container.runtime_id), [](grpc::Message) {});
  };
  ports.queues.queue(port::QueueName::kContainerLogs)
      .submit(container.log_rotation, port::make_job(port::IfCancelled::kSkip, rotate, reopen));
}

}  // namespace coracle::node
