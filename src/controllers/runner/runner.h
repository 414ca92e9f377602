// SPDX-License-Identifier: GPL-2.0-or-later
// The only loop of all controllers. Runs on the leader only; start() after an election, stop() when
// it is lost.
#pragma once

#include <deque>
#include <list>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <vector>

#include "api/client.h"
#include "api/event_recorder.h"
#include "api/informer.h"
#include "api/pacer.h"
#include "api/turn_budget.h"
#include "base/time_zone.h"
#include "budget/rate_limit.h"
#include "controllers/census.h"
#include "controllers/chronicle.h"
#include "controllers/controller.h"
#include "controllers/quota_sums.h"
#include "controllers/read_ahead.h"
#include "controllers/runner/backlog.h"
#include "controllers/runner/delayed_tasks.h"
#include "controllers/runner/rescan.h"
#include "controllers/runner/task_failures.h"
#include "port/clock.h"
#include "port/disk.h"
#include "port/random.h"

namespace coracle::controllers {

class Runner final : api::Informed,
                     port::TurnEnd,
                     port::Alarm,
                     TimeZones,
                     Memories,
                     Rescan::Listener {
 public:
  Runner(api::Client& client,
         port::Clock& clock,
         port::Random& random,
         std::string ca_pem,
         std::string pod_cidr = {});
  ~Runner();
  Runner(const Runner&) = delete;
  Runner& operator=(const Runner&) = delete;

  // Where /usr/share/zoneinfo is; without it only UTC is known.
  void read_zones_from(port::Disk& disk) { disk_ = &disk; }
  // What pods use; without it autoscalers say that they cannot know.
  void read_metrics_from(Metrics& metrics) { metrics_ = &metrics; }
  // Without it certificates are approved, but not made.
  void sign_with(Signer& signer) { signer_ = &signer; }
  // Somebody else sees to Services of type LoadBalancer.
  void leave_load_balancers() { balances_ = false; }
  void consult(api::Relocation& scheduler) { scheduler_ = &scheduler; }
  void reserve(const api::ListenerPorts& listeners) { listeners_ = listeners; }
  void allocate_from(const api::AddressPool& pool) { pool_ = &pool; }
  // For the objects that one plan holds at once.
  void limit_plan_memory(size_t bytes) { plan_bytes_max_ = bytes; }
  // For when the cause of very many failures has ended.
  void retry_now() { start_retry_passes(Mono{INT64_MAX}); }
  // For the keys that wait. Beyond it, keys are dropped and found again by a Rescan.
  void limit_queue_memory(size_t bytes) { queue_bytes_max_ = bytes; }
  size_t queue_bytes() const;
  size_t node_bytes() const { return census_.bytes(); }
  size_t plan_bytes() const { return reading_ ? reading_->memory.used() : 0; }
  void start();
  void stop();
  void heard_of(std::string_view node);  // it lives, though its Lease was not written
  bool idle() const;                     // nothing to do now; delayed keys may wait

 private:
  struct Run {  // a plan being applied; its calls have the tokens from its number on
    Task task;
    api::Plan plan;
    size_t batch = 0;  // calls of the next round
    size_t round_end = 0;
    size_t sent = 0;
    size_t answered = 0;
    size_t bytes = 0;  // of the bodies of its calls
    std::optional<Refusal> refusal;
    bool failed = false;
    bool may_succeed_soon = false;  // one of the failed calls, without a change
    bool woken = false;             // changed meanwhile: look again
  };
  struct Reading {  // a task whose Pods are read before it is planned
    Task task;
    PlanMemory memory;
    ReadAhead pods;
    bool woken = false;
  };
  struct Load {                         // of one controller
    std::optional<Mono> retry_pass_at;  // for the tasks that failed while failures_ was full
    struct {
      Mono since;
      int64_t count = 0;
    } untracked;  // those failures
    bool is_full() const;
    size_t calls = 0;      // without an answer
    size_t bytes = 0;      // of its plans that are being applied
    std::list<Task> held;  // taken from the queue while it had too many
    size_t queued = 0;     // its part of queued_
    Backlog backlog;
  };

  void on_found(const api::ObjectRef& object) override;
  void on_synced() override;
  void on_change(const api::Change& change) override;
  std::string read_zone_file(const std::string& path, size_t bytes_max) const override;
  Memory& of(const api::Key& key) override { return memories_[key]; }
  void on_answer(uint64_t token, Result<api::ObjectRef> answer);
  void on_turn_end() override;
  void on_alarm(port::Timer& timer) override;
  void on_rescan_begun(const Controller& controller) override;
  void on_rescanned(const Controller& controller, const api::ObjectRef& object) override;
  void wake(const Controller& controller, const News& news);
  void enqueue(const Controller& controller, const Keys& keys);
  void enqueue(Task task);
  void add_to_window(Task task);
  void refill_windows();
  void rest_after(const Task& task, uint64_t objects_read, size_t calls);
  void trim_memories();
  std::optional<Task> take_task();
  Now now_for(const Task& task, ReadAhead* pods, PlanMemory& memory);
  ReadAhead pods_of(const Task& task);
  void read_slice();
  void run(Task task, ReadAhead* pods, PlanMemory memory);
  void handle_exceeded(const Task& task);
  void apply(Task task, api::Plan plan);
  void send_round(uint64_t number);
  void submit_calls(uint64_t number, const api::TurnBudget& budget);
  void note_success(Run& run, size_t call);
  void note_failure(Run& run, size_t call, const Error& error);
  void finish(Run run);
  void retry(const Task& task, std::optional<Refusal> refusal, bool may_succeed_soon = true);
  void delay(const Task& task, Duration by);
  void start_retry_passes(Mono until);
  void set_timer();
  void record(const Controller& controller, const api::Note& note, std::string_view detail = {});

  api::Client& client_;
  port::Clock& clock_;
  port::Random& random_;
  api::Informer informer_;
  Chronicle chronicle_;
  std::deque<Task> queue_;
  std::set<Task> queued_;  // The window of each controller; also those that are held.
  std::map<const Controller*, Load> loads_;
  // One task reads at a time, as its Pods take much memory. The others stay in queued_.
  std::list<uint64_t> submitting_;  // runs whose round did not fit into one turn
  api::Pacer call_pacer_{clock_, *this};
  api::Pacer read_pacer_{clock_, *this};
  std::optional<Reading> reading_;
  std::list<Task> waiting_to_read_;
  std::map<uint64_t, Run> running_;
  std::map<Task, uint64_t> running_tasks_;
  TaskFailures failures_;
  budget::RateLimit failure_lines_{{100, minutes(100)}};  // in the log, for each controller
  DelayedTasks delayed_;
  std::map<Task, Mono> resting_;  // until then, after a plan that has read much
  Rescan rescan_{*this};
  QuotaSums quotas_;
  std::map<const Controller*, std::unique_ptr<api::EventRecorder>> recorders_;
  std::unique_ptr<port::Timer> timer_;
  std::string ca_pem_;
  std::string pod_cidr_;
  Census census_;
  std::map<api::Key, Memory> memories_;
  Metrics* metrics_ = nullptr;
  Signer* signer_ = nullptr;
  port::Disk* disk_ = nullptr;
  size_t plan_bytes_max_ = SIZE_MAX;

  size_t queue_bytes_max_ = SIZE_MAX;
  uint64_t next_token_ = 1;
  size_t overdue_ = 0;          // calls of the time before stop() whose outcome is not known yet
  uint64_t overdue_below_ = 0;  // their tokens are
  bool started_ = false;
  bool balances_ = true;
  api::Relocation* scheduler_ = nullptr;
  api::ListenerPorts listeners_;
  const api::AddressPool* pool_ = nullptr;
  Handle calls_;
};

}  // namespace coracle::controllers
