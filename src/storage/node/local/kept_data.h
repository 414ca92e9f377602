// SPDX-License-Identifier: GPL-2.0-or-later
// Decides when the node's kept data (kept_store.h) and stray directories (stray_copies.h) are
// swept, and reports what a sweep has found. Without such data it has no timer and no thread.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>

#include "api/writer.h"
#include "node/host/node_context.h"
#include "port/clock.h"
#include "port/jobs.h"
#include "storage/node/local/kept_sweep.h"

namespace coracle::node {

class KeptData final : port::Alarm {
 public:
  explicit KeptData(NodeContext& node);
  KeptData(const KeptData&) = delete;
  KeptData& operator=(const KeptData&) = delete;

  void look_at_all();  // at the start, and when the state is confirmed
  void on_volume_changed(const api::Change& change);
  void on_data_kept();  // or a transfer has ended
  // The data disk is short of space. True: kept data are being deleted, so nothing else need go.
  bool give_way();

  VolumeFacts facts_of(const std::string& volume) const;
  std::optional<Duration> clock_reading() const;
  port::JobQueue& queue() const { return *queue_; }  // for other work on kept data

 private:
  class SweepJob;
  void sweep_within(Duration time);
  void on_swept(const SweepOutcome& outcome);
  void report(const StrayCopy& copy);
  void on_alarm(port::Timer&) override;
  void repeat_failed_offers();

  NodeContext& node_;
  const std::unique_ptr<port::Timer> timer_;
  const std::unique_ptr<port::JobQueue> queue_;
  Mono sweep_at_;
  Mono sweep_began_;
  bool is_sweep_due_ = false;  // when the one that runs has ended
  std::optional<KeptClock> clock_;
  bool needs_strays_ = false;
  bool has_spare_ = false;
  bool has_new_data_ = false;          // since the last sweep began
  std::set<std::string> released_;     // volumes that the next sweep must know to be deleted
  std::set<std::string> being_swept_;  // those of the sweep that runs
  std::map<std::string, std::string> reported_;  // the last message about each stray directory
  port::JobHandle job_;
  bool has_failed_offer_ = false;
  api::Writer writer_{node_.client,
                      node_.ports.clock,
                      {{seconds(10), minutes(5)}},
                      {this, &KeptData::repeat_failed_offers}};
};

}  // namespace coracle::node
