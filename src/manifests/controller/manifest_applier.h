// SPDX-License-Identifier: GPL-2.0-or-later
// Applies the manifest files of this server and prunes what they no longer define. Every server
// runs one; they cooperate through the records (manifest_record.h). A pass reads after a quorum has
// confirmed the state, and sends one request at a time: the records of all files, then the objects,
// then the deletions. Nothing runs or is written while files, records and members stay the same.
#pragma once

#include <deque>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "api/writer.h"
#include "base/backoff.h"
#include "cluster/report/node_warnings.h"
#include "manifests/api/applier.h"
#include "manifests/controller/manifest_scan.h"
#include "manifests/controller/prune_delay.h"
#include "port/file_watch.h"
#include "port/jobs.h"
#include "store/store.h"

namespace coracle::cluster {

class ManifestApplier final : port::FileEvents, port::Alarm {
 public:
  struct Context {
    store::Store& store;
    api::ApplyingClient& client;
    port::Clock& clock;
    port::Disk& disk;
    port::JobQueues& queues;
    port::FileWatcher& files;
  };

  ManifestApplier(const Context& context, const Config& config, std::string node_name);
  ~ManifestApplier();
  ManifestApplier(const ManifestApplier&) = delete;
  ManifestApplier& operator=(const ManifestApplier&) = delete;

  void stop();  // before the store is closed

 private:
  static constexpr Duration kBackOffMax = minutes(5);

  enum class Action : uint8_t {
    kRegister,
    kPlan,
    kApply,
    kTryReplacement,
    kPrune,
    kDelete,
    kApplyAgain,
    kFinish
  };
  struct Step {
    Action action;
    std::string file = {};
    size_t object = 0;    // kApply, kTryReplacement
    api::Call call = {};  // kDelete; kTryReplacement: the deletion that follows
  };
  struct Progress {  // of this server, with one generation of a record
    uint64_t generation = 0;
    std::set<size_t> applied;  // objects
    bool has_failed = false;   // in this pass
    bool has_written = false;  // likewise
  };

  void on_files_changed() override;
  void on_standing();
  void on_change(const api::Change& change);
  void on_alarm(port::Timer&) override;
  void on_confirmed(const Result<>& outcome);
  void on_answer(Result<api::ObjectRef> answer);

  void wake();
  void begin_pass();
  void scan();
  void take_scan(ManifestScan scan);
  void run_steps();
  void end_pass(Duration back_off_max = kBackOffMax);
  // Each returns whether it has sent a request.
  bool run(const Step& step);
  bool register_file(const std::string& file);
  bool plan_objects();
  bool apply_object(const Step& step);
  bool prune(const std::string& file);
  bool finish(const std::string& file);
  bool write(const ManifestRecord& record);
  bool needs_objects();
  bool may_prune(const std::string& file);
  void scan_again_at(Mono time);
  bool begin_replacement(const Step& step, const Error& refusal);
  void fail_step(const Step& step, const Error& error);
  void report(std::string_view reason, const std::string& message);
  std::string own_digest(const std::string& file) const;
  std::set<ManifestObjectId> own_objects(const std::string& file) const;
  ManifestServers servers() const;

  Context context_;
  const std::string node_name_;
  std::vector<std::string> directories_;
  std::vector<std::unique_ptr<port::FileWatch>> watches_;
  ManifestScan scan_;
  PruneDelay prune_delay_;
  std::optional<Mono> next_scan_;
  Backoff unreachable_backoff_{seconds(2), seconds(30)};
  std::deque<Step> steps_;  // the first one is under way
  std::map<std::string, Progress> progress_;
  std::set<std::string> reported_;
  std::unique_ptr<NodeWarnings> warnings_;
  uint64_t written_over_ = 0;  // the version that the last write of a record expected
  bool is_scan_due_ = true;
  bool is_pass_due_ = false;
  bool is_busy_ = false;      // with a scan or a pass
  bool has_objects_ = false;  // scan_ keeps them only while there is work
  bool has_failed_ = false;
  bool is_stopped_ = false;
  api::Writer writer_{context_.client,
                      context_.clock,
                      {{milliseconds(100), kBackOffMax}},
                      {this, &ManifestApplier::begin_pass}};
  std::unique_ptr<port::Timer> scan_timer_;
  std::unique_ptr<port::JobQueue> job_queue_ =
      context_.queues.create("manifests", port::Priority::kLow);
  port::JobHandle scanning_;
  Handle calls_;
  Handle confirmation_;
  Handle subscription_;
};

}  // namespace coracle::cluster
