// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/pod/record_writer.h"

#include <algorithm>
#include <utility>

#include "base/log.h"
#include "node/api/decide.h"
#include "node/disk/record_file.h"
#include "node/logs/log_buffers.h"
#include "node/logs/log_links.h"

namespace coracle::node {
namespace {

constexpr size_t kUncachedContainersMax = 16;
constexpr Duration kDeferralMax = minutes(6 * 60);

// All that stays the same while a container fails again and again in the same way.
ContainerState loop_state(const ContainerState& state) {
  ContainerState reduced;
  reduced.name = state.name;
  reduced.layer = state.layer;
  reduced.resources = state.resources;
  if (const std::optional<Termination>& last = state.ended ? state.ended : state.before) {
    reduced.ended.emplace().exit_code = last->exit_code;
    reduced.ended->reason = last->reason;
  }
  return reduced;
}

size_t finished_init_containers(json::Node pod, const PodRecord& record) {
  size_t count = 0;
  for (const ContainerSpec& spec : containers_of(pod)) {
    const ContainerState& state = record.containers[count];
    if (!spec.init || state.run != RunState::kTerminated || will_restart(pod, spec, state)) break;
    ++count;
  }
  return record.phase == Phase::kRunning ? count : 0;
}

bool write_to_disk(const NodeFiles& files,
                   const PodRecord& record,
                   const std::string& text,
                   Writeback writeback) {
  const std::string directory = files.pod_directory(record.uid);
  Result<> written = files.disk.make_directories(directory, 0711);
  if (written) written = write_record_file(files.disk, directory + "/record.json", text, writeback);
  if (!written) {
    LOG(kError, "node: cannot write the pod record", kv("error", written.error().message));
    return false;
  }
  if (!flush_log_buffers(files, record)) return true;
  remove_deferred_record(files.disk, files.pod_run_directory(record.uid));
  if (record.phase != Phase::kEnded) return true;
  static_cast<void>(files.disk.remove_tree(log_buffers_directory(files, record.uid)));
  link_logs(files, record);
  return true;
}

}  // namespace

bool RecordWriter::is_looping(json::Node pod, size_t container) const {
  const ContainerState& state = record_.containers[container];
  if (state.layer.empty() || log_buffer(around_, record_.uid, state.name, state.attempt).empty())
    return false;
  if (state.running_since && state.alive())
    return around_.ports.clock.now() - *state.running_since < kLogBufferAgeMax;
  return state.run == RunState::kStarting ||
         (state.run == RunState::kTerminated &&
          will_restart(pod, containers_of(pod)[container], state));
}

RecordWriter::Loops RecordWriter::find_loops(const api::ObjectRef& pod) const {
  const auto has_layer = [](const ContainerState& state) { return !state.layer.empty(); };
  if (!pod || record_.phase != Phase::kRunning || record_.shutdown_by ||
      std::ranges::none_of(record_.containers, has_layer))
    return {};
  const auto tree = trees_.get(pod);
  const json::Node parsed = tree->root;
  PodRecord reduced = record_;
  Loops loops;
  for (size_t i = 0; i < reduced.containers.size(); ++i) {
    if (!is_looping(parsed, i)) continue;
    reduced.containers[i] = loop_state(record_.containers[i]);
    loops.is_any_alive = loops.is_any_alive || record_.containers[i].alive();
  }
  loops.key = record_text(reduced);
  return loops;
}

void RecordWriter::save(const api::ObjectRef& pod) {
  Loops loops = find_loops(pod);
  const bool is_cached = record_.containers.size() > kUncachedContainersMax;
  if (is_cached &&
      !texts_.update(record_, finished_init_containers(trees_.get(pod)->root, record_)) && saved_ &&
      loops.key == disk_key_)
    return;
  std::string text = is_cached ? texts_.text(record_) : record_text(record_);
  if (saved_ && text == *saved_ && loops.key == disk_key_) return;
  // Between two containers: then the disk has a crash together with its log.
  const Mono now = around_.ports.clock.now();
  const bool is_due = now >= flush_at_ && !loops.is_any_alive;
  is_deferred_ = !loops.key.empty() && loops.key == disk_key_ && !is_due;
  if (!is_deferred_) {
    disk_key_ = std::move(loops.key);
    flush_at_ = loops.is_any_alive ? now : now + kDeferralMax;
  }
  saved_ = std::make_shared<const std::string>(std::move(text));
  submit();
}

void RecordWriter::flush() {
  if (!std::exchange(is_deferred_, false) && !(jobs_.is_isolated() && jobs_.is_pending())) return;
  jobs_.end_isolation();
  if (saved_) submit();
}

void RecordWriter::submit() {
  // After a power cut, the record must show that a Pod has run, and that it has ended.
  const bool is_urgent = record_.phase == Phase::kRunning || record_.phase == Phase::kEnded;
  const bool is_new_phase = std::exchange(saved_phase_, record_.phase) != record_.phase;
  const Writeback writeback = is_urgent && is_new_phase ? Writeback::kNow : Writeback::kLater;
  if (!is_deferred_) disk_checksum_ = record_checksum(*saved_);
  // The states serve only the logs, which are in memory only after a restart.
  const bool needs_states =
      record_.phase == Phase::kEnded ||
      std::ranges::any_of(record_.containers, [](const auto& each) { return each.attempt > 0; });
  auto write = [files = around_.files(), record = needs_states ? record_ : PodRecord{record_, {}},
                text = saved_, writeback, is_deferred = is_deferred_, replaced = disk_checksum_] {
    if (is_deferred &&
        defer_record(files.disk, files.pod_run_directory(record.uid), replaced, *text))
      return true;
    return write_to_disk(files, record, *text, writeback) && !is_deferred;
  };
  // If the disk does not hold what was expected, the next save writes the whole record to it.
  jobs_.run(std::move(write), [this](bool is_as_expected) {
    if (is_as_expected) return;
    saved_.reset();
    disk_key_.clear();
  });
}

}  // namespace coracle::node
