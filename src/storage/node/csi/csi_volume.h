// SPDX-License-Identifier: GPL-2.0-or-later
// One CSI volume on this node: staged once, and published for each Pod. As CSI demands, it has one
// operation in progress at a time. A driver or a volume that hangs delays no other volume.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <string>

#include "base/backoff.h"
#include "port/block_devices.h"
#include "port/jobs.h"
#include "storage/node/csi/csi_requests.h"
#include "storage/node/csi/csi_writer.h"

namespace coracle::node {

class CsiVolume final : port::Alarm {
 public:
  // `owner` runs after each change.
  CsiVolume(NodeContext& node, port::BlockDevices& devices, port::TurnEnd& owner);

  void restore(const VolumeMount& mount);
  void add(const VolumeMount& mount);  // It may have it already.
  bool is_unused() const { return targets_.empty(); }
  bool is_published(const VolumeMount& mount) const;
  bool was_published(const VolumeMount& mount) const;  // possibly for an earlier daemon
  bool has_failed_to_unstage(const VolumeMount& mount) const;
  bool needs_fs_group() const { return needs_fs_group_; }
  void retry_now();

  Result<> set_up(const VolumeMount& mount, const CsiRequests& requests, CsiPlugin& plugin);
  void expand(json::Node persistent_volume, const CsiRequests& requests, CsiPlugin& plugin);
  // Without a plugin, it waits a while for a driver that `is_expected`.
  Result<> tear_down(const VolumeMount& mount, CsiPlugin* plugin, bool is_expected);
  std::optional<VolumeStatistics> statistics(const VolumeMount& mount, CsiPlugin& plugin);

 private:
  enum class State : uint8_t {
    kAbsent,
    kDirectory,  // It has its directory, and the driver has not mounted it.
    kUncertain,  // after a timeout
    kRestored,   // likewise, and a reboot may have removed its directory
    kMounted,
  };
  struct Retry {
    Backoff backoff{milliseconds(500), minutes(2)};
    Mono not_before;
    std::optional<Error> error;
  };
  struct Target {
    State state = State::kAbsent;
    Retry retry;
    Mono republish_at;
    std::optional<Mono> released_at;
    bool is_restored = false;
    bool has_failed_to_unstage = false;
  };
  using PathOperation = Result<> (*)(port::Disk&, const VolumeMount&, std::string_view);

  bool may_start(const Retry& retry);
  void wake_at(Mono at);
  void finish(Retry& retry, Result<> outcome);
  void run(
      PathOperation operation, const VolumeMount& mount, State& state, State next, Retry& retry);
  void call_mount(CsiPlugin& plugin,
                  std::string_view method,
                  const grpc::Writer& request,
                  State& state,
                  Retry& retry);
  void call_unmount(CsiPlugin& plugin,
                    std::string_view method,
                    const VolumeMount& mount,
                    State& state,
                    Retry& retry);
  void unmount(std::string path, State& state, Retry& retry);
  void on_alarm(port::Timer&) override;

  NodeContext& node_;
  port::BlockDevices& devices_;
  port::TurnEnd& owner_;
  State staging_ = State::kAbsent;
  std::map<std::string, Target> targets_;  // by target path
  bool needs_fs_group_ = false;
  int64_t expanded_bytes_ = 0;
  Retry expansion_;
  api::Writer claim_write_;
  std::optional<VolumeStatistics> statistics_;
  Mono statistics_due_;
  Mono wake_at_;
  std::unique_ptr<port::Timer> timer_;
  std::unique_ptr<grpc::Call> call_;
  std::unique_ptr<grpc::Call> statistics_call_;
  std::unique_ptr<port::JobQueue> queue_;
  port::JobHandle job_;
};

}  // namespace coracle::node
