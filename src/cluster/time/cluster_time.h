// SPDX-License-Identifier: GPL-2.0-or-later
// The time by which credentials are issued and checked (README.md in this folder). While an
// object of this class exists, port::Clock::trusted() returns it.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <string_view>

#include "base/callback.h"
#include "cluster/time/clock_vote.h"
#include "cluster/time/saved_time.h"
#include "port/clock.h"
#include "port/disk.h"
#include "port/jobs.h"
#include "store/store.h"

namespace coracle::cluster {

class ClusterTime final : port::TimeSource, port::Alarm {
 public:
  // Reads the saved time. Nothing is saved until one of the next two functions is called.
  ClusterTime(const std::string& data_dir,
              port::Clock& clock,
              port::Disk& disk,
              port::JobQueue& job_queue);
  ~ClusterTime();
  ClusterTime(const ClusterTime&) = delete;
  ClusterTime& operator=(const ClusterTime&) = delete;

  void start_as_agent();  // by its own clock alone
  // `send_report` sends its argument to every connected server.
  void start_as_server(store::Store& store, Callback<std::string_view> send_report);
  // The one subscriber learns by how much the cluster time has jumped; a negative step goes back.
  // That includes a step between the construction and this call.
  Handle subscribe_to_steps(Callback<Duration> on_step);

  void on_connected();  // A server has connected, and needs a report.
  void on_report(raft::NodeId member, std::string_view bytes);

  // What is wrong with this device's clock, and the remedy. Empty: nothing.
  std::string problem() const;
  bool has_stepped_from_estimate() const { return stepped_from_estimate_; }  // at its last step
  Wall now() const { return cluster_time(); }
  bool is_estimate() const { return !current().from_clock; }  // no clock that counts is set
  // How far the time is ahead of the last estimate, or of the time that was saved before this run.
  Duration estimate_error() const;
  std::optional<Wall> floor() const { return known().floor; }
  // Advances only while a daemon runs, whatever the clocks say.

 private:
  struct Received {
    ClockReport report;
    Mono at;
  };
  struct Decision {
    Duration lead;  // of the cluster time over the monotonic clock
    bool from_clock = false;
    bool has_majority = false;  // of reports; only then is it remembered
  };
  Wall cluster_time() const override;
  Wall corrected_wall() const override;
  void note_expiry(Wall at) override;
  void on_alarm(port::Timer& timer) override;

  Wall mono() const { return Wall{clock_.now().ns}; }
  SavedTime known() const { return known_.after(clock_.now() - updated_at_); }
  ClockReport own_report() const;
  Decision decide() const;
  Decision current() const;
  void read_members();
  void update();
  void remember(Wall time);
  void note_step(Duration step, bool was_from_clock);
  void report();
  bool is_save_due(Wall time) const;
  void save();
  void on_saved(const Result<>& outcome);

  const std::string path_;
  port::Clock& clock_;
  port::Disk& disk_;
  port::JobQueue& job_queue_;
  const Wall build_date_;
  std::unique_ptr<port::Timer> timer_;
  store::Store* store_ = nullptr;
  Callback<std::string_view> send_report_;
  Callback<Duration> on_step_;

  std::map<raft::NodeId, Received> received_;
  size_t servers_ = 0;  // that have a vote; 0: not known yet

  SavedTime known_;  // at updated_at_
  Mono updated_at_;
  Duration wall_lead_;  // of the machine's clock over the monotonic clock, at updated_at_
  Decision decision_;
  Duration announced_lead_;  // as the listener knows it
  std::optional<Duration> estimate_lead_;
  Mono steady_since_;
  std::optional<Wall> jumped_from_;  // by a long way, and not confirmed yet
  bool stepped_from_estimate_ = false;
  bool was_wrong_ = false;

  std::optional<Received> sent_;
  std::optional<Received> saved_;  // the estimate in the file
  uint64_t saved_version_ = 0;     // of the store at that time
  bool saved_in_this_run_ = false;
  std::set<Wall> expiries_;
  port::JobHandle saving_;
};

// For commands that work while no daemon runs.
Wall time_without_daemon(const std::string& data_dir, const port::Clock& clock, port::Disk& disk);

}  // namespace coracle::cluster
