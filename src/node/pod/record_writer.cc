// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/pod/record_writer.h"

#include <algorithm>
#include <utility>

#include "base/bytes.h"
#include "base/log.h"
#include "node/disk/record_file.h"
#include "node/log_buffers.h"
#include "node/log_links.h"
#include "node/pod/decide.h"

namespace coracle::node {
namespace {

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

}  // namespace

bool RecordWriter::is_looping(json::Node pod, size_t container) const {
  const ContainerState& state = record_.containers[container];
  if (state.layer.empty() || log_buffer(around_, record_.uid, state.name, state.attempt).empty())
    return false;
  if (state.running_since && state.alive())
    return around_.ports.clock.now() - *state.running_since < kLogBufferAgeMax;
  return state.run == RunState::kStarting ||
         (state.run == RunState::kTerminated && will_restart(pod, container, state));
}

RecordWriter::Loops RecordWriter::find_loops(const api::ObjectRef& pod) const {
  const auto has_layer = [](const ContainerState& state) { return !state.layer.empty(); };
  if (!pod || record_.phase != Phase::kRunning || record_.shutdown_by ||
      std::ranges::none_of(record_.containers, has_layer))
    return {};
  json::Tree tree;
  const json::Node parsed = pod->parse(tree);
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
  std::string text = record_text(record_);
  Loops loops = find_loops(pod);
  if (text == saved_ && loops.key == disk_key_) return;
  // Between two containers: then the disk has a crash together with its log.
  const Mono now = around_.ports.clock.now();
  const bool is_due = now >= flush_at_ && !loops.is_any_alive;
  if (!loops.key.empty() && loops.key == disk_key_ && !is_due &&
      defer_record(around_.ports.disk, around_.pod_run_directory(record_.uid), disk_checksum_,
                   text)) {
    is_deferred_ = true;
  } else if (write_to_disk(text)) {
    disk_key_ = std::move(loops.key);
    flush_at_ = loops.is_any_alive ? now : now + kDeferralMax;
  } else {
    return;
  }
  saved_ = std::move(text);
}

void RecordWriter::flush() {
  if (is_deferred_) write_to_disk(saved_);
}

bool RecordWriter::write_to_disk(const std::string& text) {
  port::Disk& disk = around_.ports.disk;
  const std::string directory = around_.pod_directory(record_.uid);
  Result<> written = disk.make_directories(directory, 0711);
  // After a power cut, the record must show that a Pod has run, and that it has ended.
  const bool is_urgent = record_.phase == Phase::kRunning || record_.phase == Phase::kEnded;
  const bool is_new_phase = std::exchange(saved_phase_, record_.phase) != record_.phase;
  if (written)
    written = write_record_file(disk, directory + "/record.json", text,
                                is_urgent && is_new_phase ? Writeback::kNow : Writeback::kLater);
  if (!written) {
    LOG(kError, "node: cannot write the pod record", kv("error", written.error().message));
    return false;
  }
  disk_checksum_ = record_checksum(text);
  is_deferred_ = false;
  if (!flush_log_buffers(around_, record_)) return true;
  remove_deferred_record(disk, around_.pod_run_directory(record_.uid));
  link_kept_layers();
  if (record_.phase != Phase::kEnded) return true;
  static_cast<void>(disk.remove_tree(log_buffers_directory(around_, record_.uid)));
  link_logs(around_, record_);
  return true;
}

// Release 0.1.0 looks for a container's bundle under its ID when it runs a command there.
void RecordWriter::link_kept_layers() {
  const auto tree = around_.ports.disk.tree(around_.pod_directory(record_.uid) + "/containers");
  for (const ContainerState& state : record_.containers) {
    if (tree && state.alive() && state.directory() != state.id())
      static_cast<void>((*tree)->make_symlink(state.layer, state.id()));
  }
}

}  // namespace coracle::node
