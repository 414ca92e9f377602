// SPDX-License-Identifier: GPL-2.0-or-later
// The containers of a CriSandbox: create, start, stop, status, removal and log rotation.
#include "base/limits.h"
#include "node/cri/cri_runtime.h"
#include "node/cri/cri_sandbox.h"

namespace coracle::node {

namespace {

enum CriContainerState : uint8_t { kCriCreated, kCriRunning, kCriExited };

constexpr int kKilledExitCode = 137;
// The Pod's actor counts the grace period and then asks for the kill.
constexpr int64_t kEndlessGraceSeconds = 1'000'000'000;
constexpr Duration kFirstRelist = milliseconds(200);  // init containers are often that short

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

const CriContainer* CriSandbox::container(const std::string& id) const {
  const auto found = containers_.find(id);
  return found == containers_.end() ? nullptr : &found->second;
}

std::string CriSandbox::sub_paths(const std::string& id) const {
  return join({runtime_.sub_path_directory(uid_), "/", id});
}

// --- Requests of the Pod

void CriSandbox::start(const port::ContainerStart& start) {
  const CriPorts& ports = runtime_.ports();
  CriContainer& added = containers_[start.id];
  added.record.id = start.id;
  added.has_terminal = start.terminal;
  schedule();
  Result<std::string> config = ports.disk.read_file(start.bundle + kContainerConfigFile);
  static_cast<void>(ports.disk.remove(start.bundle + kContainerConfigFile));  // it holds Secrets
  Result<> ready = config ? Result<>() : config.error();
  if (config) added.config = std::move(*config);
  if (ready && !start.mounts.empty())
    ready = ports.disk.make_directories(sub_paths(start.id), 0700);
  for (const port::SandboxMount& mount : start.mounts) {
    if (ready) ready = ports.host.bind_beneath(mount.source, mount.options, mount.target);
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
  if (needs_container_list_ || (needs_status_ && why_lost_.empty())) return;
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
  const grpc::Writer by_id = grpc::Writer().text(1, container.runtime_id);
  if (container.needs_status) return inspect(container);
  if (!is_announced_ || !why_lost_.empty()) return;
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
      runtime_.ports().disk.read_file(directory_ + kSandboxRequestFile);
  if (!saved) {
    container.start_error = saved.error().message;
    return schedule();
  }
  grpc::Writer request;
  request.text(1, id_).item(2, container.config).item(3, grpc::Message(*saved).text(1));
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
        container.runtime_id = reply.text(1);
        container.needs_start = true;
        if (!container.runtime_id.empty()) return;
        container.start_error = status.text();
        runtime_.refresh_images();  // somebody may have removed its image
      });
}

void CriSandbox::stop(CriContainer& container) {
  grpc::Writer request = grpc::Writer().text(1, container.runtime_id);
  if (container.wants_kill) {
    return call(container, "StopContainer", request, [&container](grpc::Message) {
      container.needs_status = true;
      container.wants_kill = false;
    });
  }
  if (!container.wants_stop || container.stop_call != nullptr) return;
  container.stop_call = runtime_.client().runtime(
      "StopContainer", request.number(2, kEndlessGraceSeconds),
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
  call(container, "ContainerStatus", grpc::Writer().text(1, container.runtime_id).flag(2, verbose),
       [this, &container](grpc::Message reply) {
         container.needs_status = false;
         if (!container.is_over()) take_status(container, reply);
       });
}

void CriSandbox::take_status(CriContainer& container, grpc::Message reply) {
  port::ContainerRecord& record = container.record;
  if (!reply.has(1)) {  // somebody has removed it
    record.exit_code = kKilledExitCode;
    return report(container, port::ContainerPhase::kExited);
  }
  const grpc::Message status = reply.message(1);
  const int64_t state = status.number(3);
  container.needs_start = state == kCriCreated;
  if (container.needs_start) return;
  record.started = {status.number(5)};
  container.log_path = status.text(15);
  const std::string_view reason = status.text(10);
  if (state == kCriExited && (reason == "StartError" || !container.start_error.empty())) {
    record.message = status.has(11) ? status.text(11) : container.start_error;
    return report(container, port::ContainerPhase::kFailedToStart);
  }
  if (record.phase == port::ContainerPhase::kStarting) {
    record.pid = pid_of_status(reply);
    runtime_.release_sub_paths(sub_paths(record.id));  // the container has mounts of its own now
    runtime_.poll_within(kFirstRelist);
    report(container, port::ContainerPhase::kRunning);
  }
  // The kubelet, too, kills a container whose state the runtime does not know.
  if (state > kCriExited) container.wants_kill = container.is_paused = true;
  if (state != kCriExited) return;
  record.finished = {status.number(6)};
  record.exit_code = static_cast<int>(status.number(7));
  container.was_oom_killed = reason == "OOMKilled";
  report(container, port::ContainerPhase::kExited);
}

// The exits in a lost sandbox are reported with the loss, or the Pod would restart them in it.
void CriSandbox::report(CriContainer& container, port::ContainerPhase phase) {
  container.record.phase = phase;
  if (is_announced_ && why_lost_.empty()) events_.on_container(container.record);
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
    call(container, "ReopenContainerLog", grpc::Writer().text(1, container.runtime_id),
         [](grpc::Message) {});
  };
  ports.queues.queue(port::QueueName::kContainerLogs)
      .submit(container.log_rotation, port::make_job(port::IfCancelled::kSkip, rotate, reopen));
}

}  // namespace coracle::node
