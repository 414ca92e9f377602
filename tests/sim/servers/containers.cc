// SPDX-License-Identifier: GPL-2.0-or-later
#include "tests/sim/servers/containers.h"

#include <utility>
#include <vector>

#include "base/bytes.h"
#include "base/log.h"

namespace coracle::sim {
namespace {

// <data>/pods/<uid>/sandbox
std::string uid_of(std::string_view directory) {
  const std::vector<std::string_view> parts = split(directory, '/');
  return std::string(parts[parts.size() - 2]);
}

}  // namespace

// Containers ignore every signal but SIGKILL.
class Containers::Handle final : public port::Sandbox {
 public:
  Handle(Containers& owner, std::string uid) : owner_(owner), uid_(std::move(uid)) {}
  ~Handle() override { shim().events = nullptr; }

  int64_t pid() const override { return 2; }
  void start(const port::ContainerStart& container) override {
    owner_.judge_start(uid_);
    port::ContainerRecord& record = shim().containers[container.id];
    record.id = container.id;
    record.phase = port::ContainerPhase::kRunning;
    record.pid = 3;
    record.started = owner_.clock_.wall();
    report(container.id);
  }
  void signal(const std::string&, int) override {}
  void kill(const std::string& id) override {
    const auto found = shim().containers.find(id);
    if (found == shim().containers.end()) return;
    found->second.phase = port::ContainerPhase::kExited;
    found->second.exit_code = 137;
    report(id);
  }
  void forget(const std::string& id) override { shim().containers.erase(id); }
  void end() override {
    shim().containers.clear();
    shim().ending = true;
    owner_.report_soon();
  }
  Result<std::unique_ptr<port::Command>> run(const port::CommandOptions&,
                                             port::CommandEvents&) override {
    return fail(Code::kUnavailable, "simulated containers run no commands");
  }
  Result<std::unique_ptr<port::Command>> attach(const std::string&,
                                                bool,
                                                port::CommandEvents& events) override {
    return run({}, events);
  }
  std::unique_ptr<port::Stream> connect(const port::Endpoint&, port::StreamEvents&) override {
    return nullptr;
  }

 private:
  Shim& shim() { return owner_.shims_[uid_]; }
  void report(const std::string& id) {
    shim().changed.insert(id);
    owner_.report_soon();
  }

  Containers& owner_;
  const std::string uid_;
};

Containers::Containers(port::Clock& clock,
                       const Ledger& ledger,
                       Findings& findings,
                       std::string node)
    : clock_(clock),
      ledger_(ledger),
      findings_(findings),
      node_(std::move(node)),
      timer_(clock.timer(*this)) {}

Result<std::unique_ptr<port::Sandbox>> Containers::create(const port::SandboxOptions& options,
                                                          port::SandboxEvents& events) {
  const std::string uid = uid_of(options.directory);
  if (running().contains(uid)) findings_.add(join({node_, " made a second sandbox for ", uid}));
  shims_[uid] = {};
  return adopt(options.directory, events);
}

Result<std::unique_ptr<port::Sandbox>> Containers::adopt(const std::string& directory,
                                                         port::SandboxEvents& events) {
  const auto found = shims_.find(uid_of(directory));
  if (found == shims_.end() || found->second.ending) return fail(Code::kNotFound, "no shim");
  Shim& shim = found->second;
  shim.events = &events;
  shim.announce = true;
  for (const auto& [id, container] : shim.containers)
    shim.changed.insert(id);
  report_soon();
  return std::unique_ptr<port::Sandbox>(std::make_unique<Handle>(*this, found->first));
}

void Containers::on_alarm(port::Timer&) {
  for (auto& [uid, shim] : shims_) {
    if (shim.events != nullptr && std::exchange(shim.announce, false)) shim.events->on_ready();
    for (const std::string& id : std::exchange(shim.changed, {})) {
      const auto found = shim.containers.find(id);
      if (shim.events != nullptr && found != shim.containers.end())
        shim.events->on_container(port::ContainerRecord(found->second));
    }
    if (shim.events != nullptr && shim.ending)
      std::exchange(shim.events, nullptr)->on_lost("ended");
  }
}

void Containers::on_change(const api::Change& change) {
  if (&change.after->kind() != &api::kPod) return;
  if (change.type == api::ChangeType::kDeleted || change.after->deleting())
    seen_deleted_.emplace(change.after->uid(), clock_.now());
}

void Containers::daemon_started() {
  for (auto& [uid, since] : seen_deleted_)
    since = clock_.now();
}

void Containers::lose_power(Mono synced_until) {
  shims_.clear();
  for (const auto& [uid, since] : std::exchange(seen_deleted_, {})) {
    if (since < synced_until) durably_deleted_.insert(uid);
  }
}

std::set<std::string> Containers::running() const {
  std::set<std::string> uids;
  for (const auto& [uid, shim] : shims_) {
    for (const auto& [id, container] : shim.containers) {
      if (container.phase == port::ContainerPhase::kRunning) uids.insert(uid);
    }
  }
  return uids;
}

void Containers::judge_start(const std::string& uid) {
  ++starts_;
  const std::string name = ledger_.pod_name(uid);
  LOG(kDebug, "sim: container started", kv("node", node_), kv("pod", name), kv("uid", uid));
  if (seen_deleted_.contains(uid) || durably_deleted_.contains(uid))
    findings_.add(join({node_, " started ", name, " (", uid, "), which it had seen deleted"}));
  for (const std::string& other : running()) {
    if (ledger_.pod_name(other) == name) findings_.add(join({node_, " runs ", name, " twice"}));
  }
}

}  // namespace coracle::sim
