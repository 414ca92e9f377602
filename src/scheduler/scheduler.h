// SPDX-License-Identifier: GPL-2.0-or-later
// The reactor that binds pods to nodes. It keeps a board of nodes and bound pods, never objects; a
// pod that fits nowhere makes less important ones go or waits, without cost, for a change that
// could help.
#pragma once

#include <array>
#include <deque>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "api/client.h"
#include "api/event_recorder.h"
#include "api/informer.h"
#include "api/pacer.h"
#include "api/pod/relocation.h"
#include "budget/rate_limit.h"
#include "port/clock.h"
#include "port/random.h"
#include "scheduler/board.h"
#include "scheduler/pod_backlog.h"
#include "scheduler/preempt.h"

namespace coracle::scheduler {

class Scheduler final : public api::Relocation, api::Informed, port::TurnEnd, port::Alarm {
 public:
  Scheduler(api::Client& client, port::Clock& clock, port::Random& random);
  ~Scheduler();
  Scheduler(const Scheduler&) = delete;
  Scheduler& operator=(const Scheduler&) = delete;

  // Beside the default one, which a profile of its name replaces. Before start().
  void add_profile(Profile profile);
  // For the Pods that wait. Of further ones it keeps only the names.
  void limit_window_memory(size_t bytes) { window_bytes_max_ = bytes; }
  size_t bytes() const;  // of all its memory, roughly
  void start();          // on the leader only
  void stop();
  Answer find_other_node(const api::Object& pod, const std::vector<std::string>& nodes) override;

 private:
  // Counts in window_bytes_ for as long as it lives.
  struct Refund {
    size_t bytes;
    void operator()(size_t* total) const { *total -= bytes; }
  };
  using Charge = std::unique_ptr<size_t, Refund>;
  static Charge charge(size_t& total, size_t bytes) {
    total += bytes;
    return {&total, {bytes}};
  }
  // What matters of a pod without a node, so that it is read once.
  struct Candidate {
    uint64_t version = 0;  // of the object that says so
    Wall created;
    std::string uid;
    const Profile* profile = nullptr;
    HeldShape shape;
    Charge memory{nullptr, {0}};
    bool is_retried = false;  // It has come from retries_.
    Candidate clone() const {
      return {version,   created,      uid,
              profile,   hold(*shape), charge(*memory, memory.get_deleter().bytes),
              is_retried};
    }
  };
  // Order of the queue: higher priority first, then older.
  struct Waiting {
    PodName pod;
    Candidate what;
    friend bool operator<(const Waiting& a, const Waiting& b) {
      const int64_t priority = a.what.shape->needs.priority;
      const int64_t other = b.what.shape->needs.priority;
      if (priority != other) return priority > other;
      return a.what.created != b.what.created ? a.what.created < b.what.created : a.pod < b.pod;
    }
  };
  using Queue = std::set<Waiting>;
  struct Binding {  // being bound
    PodName pod;
    std::string uid;
    std::string node;
  };
  struct Eviction {  // asked for
    PodName by;
    std::string profile;
    std::string message;
  };
  struct Preparing {  // placed, but its volumes are not all bound
    std::string uid;
    std::string node;
    Mono until;
    size_t unanswered = 0;  // calls
  };
  struct Reserving {  // placed, but its ResourceClaims are not all reserved for it
    PodName name;
    Candidate what;
    std::string node;
    std::map<std::string, std::string> allocations;  // to be written, by claim
    std::set<std::string> written;                   // no write is tried twice
  };
  struct Stuck {  // a pod that fitted nowhere when last looked at
    uint32_t attempts = 0;
    Mono not_before;
    Mono tell_again;             // the same, by another Event
    uint32_t helped_by = 0;      // changes that are worth another try
    bool is_report_due = false;  // repeated_reports_ has deferred its condition or Event
    bool is_unreported = false;  // Its first report was put off for Pods that are untried.
    uint64_t helps_seen = 0;     // when it was last tried
    Candidate what;
  };
  // Others went to make room for it: it counts there before it is placed.
  struct Nominee : Placed {
    bool seated = false;
  };
  struct Successor {  // expected, of a Pod that has been given up
    Placed guest;
    HeldShape shape;
    Mono until;
  };
  const Profile* profile_of(json::Node pod) const;  // null: another scheduler's
  struct Attempt {                                  // one pod, one try
    const PodName& name;
    const Candidate& what;
    Shape& shape = *what.shape;
  };

  // --- scheduler.cc: what is seen, and who waits
  void on_found(const api::ObjectRef& object) override;
  void on_synced() override { clock_.at_turn_end(*this); }
  void on_change(const api::Change& change) override;
  void on_answer(uint64_t token, Result<api::ObjectRef> answer);
  void on_turn_end() override;
  void on_alarm(port::Timer& timer) override;
  void see_node(const api::Change& change);
  void see_devices(const api::Change& change);
  void see_pod(const api::Object& object, const api::Object* before);
  void consider(const PodName& name, const api::Object& object, json::Node pod, bool is_retried);
  bool is_own_binding(const api::Change& change) const;
  void see_placed(const PodName& name, const api::Object& object, json::Node pod);
  void settle(const PodName& name);
  void forget(const api::Object& pod);
  void count_pending();
  Candidate read(const api::Object& object, json::Node pod);
  void enqueue(const PodName& pod, Candidate what);
  void dequeue(const PodName& pod);
  void help(uint32_t by);
  bool is_helped(const Stuck& stuck) const;
  void retry_stuck();
  void nominate(const PodName& pod, Shape& shape, std::string_view node);
  void dismiss(const PodName& pod, std::string_view next = {});

  // --- window.cc: what does not fit into memory
  bool defer(const api::Object& object, const api::Object* before);
  void drop_deferred(const api::Object& pod);
  bool is_outranked() const;
  void refill_window();
  void plan_refill();
  void park_stuck_pods();
  bool has_room_to_count(std::string_view node) const;
  void count_surplus_pods();
  bool count_pods_of(const std::string& node, std::optional<api::Key>& after);

  // --- volumes_ready.cc: pods whose volumes are being bound
  void see_claim(const api::Object& claim);
  bool prepare_volumes(const Attempt& attempt, const BoardNode& node);
  void go_on(const PodName& name);
  bool on_volume_answer(uint64_t token, const Result<api::ObjectRef>& answer);
  void give_up(const PodName& name, Error error);
  void end_overdue();
  void await_deadline();

  // --- claims_ready.cc: pods whose ResourceClaims are being written
  Reserving allocate_claims(const Attempt& attempt, const BoardNode& node);
  Result<std::optional<api::Call>> claim_call(Reserving& pod, const std::string& name);
  void reserve_next(Reserving pod);
  void end_reserving(const Reserving& pod, Result<> outcome);
  bool on_claim_answer(uint64_t token, const Result<api::ObjectRef>& answer);
  void release_claims(const Attempt& attempt);

  // --- relocation.cc
  void note_successor(const Shape& placed);

  // --- attempt.cc: what is done
  void schedule(const Waiting& next);
  std::vector<PodName> hide_nominees(const Attempt& attempt);
  void place(const Attempt& attempt, const std::string& node);
  void bind(const PodName& name, const std::string& uid, const std::string& node);
  void fail(const Attempt& attempt, const Choice& choice);
  bool awaits_victims(const Attempt& attempt, const Choice& choice) const;
  void evict(const Attempt& attempt, const Preemption& preemption);
  void evict_one(const Attempt& attempt, const PodName& victim, const std::string& node);
  bool on_eviction_answer(uint64_t token, const Result<api::ObjectRef>& answer);
  Stuck& back_off(const PodName& pod, Candidate what);
  void try_again(const PodName& pod);
  void report_refused(const Binding& binding, const Error& error);
  void tell_bound();
  struct Verdict {
    std::string_view reason;
    std::string message;
    std::string node;  // nominated
  };
  enum class Difference : uint8_t { kNone, kMessage, kMore };
  static Difference compare(json::Node pod, const Verdict& verdict);
  void report_unschedulable(const PodName& name,
                            const api::ObjectRef& object,
                            const Verdict& verdict);
  void set_condition(const PodName& name,
                     const api::ObjectRef& object,
                     json::Node pod,
                     const Verdict& verdict);
  void withdraw(const PodName& pod);
  uint64_t patch_status(const PodName& pod, const api::ObjectRef& object, json::Node status);
  uint64_t submit(api::Call call);  // its token
  // Every profile speaks in its own name.
  api::EventRecorder& events_by(std::string_view profile);
  api::EventRecorder& events_of(const api::Object& pod);

  static constexpr size_t kHelps = 12;  // bits of Help
  static constexpr budget::RateLimit::Rate kRepeatedReports{100, seconds(20)};
  static constexpr Duration kDeferredReportInterval = seconds(2);

  api::Client& client_;
  port::Clock& clock_;
  api::Informer informer_;
  std::unique_ptr<port::Timer> timer_;
  std::unique_ptr<port::Timer> volume_timer_;
  port::Random& random_;
  std::map<std::string, api::EventRecorder, std::less<>> events_;  // by profile
  std::vector<Profile> profiles_{Profile{}};
  Board board_;
  size_t window_bytes_ = 0;
  size_t window_bytes_max_ = SIZE_MAX;
  Queue queue_;
  std::map<PodName, Queue::iterator> queued_;
  std::map<PodName, Stuck> stuck_;
  // Outside the window. When a change may help a parked Pod, all become retries: that is a pass.
  PodBacklog untried_;
  PodBacklog parked_;
  PodBacklog retries_;
  uint32_t parked_wants_ = 0;
  bool is_pass_due_ = false;
  api::Pacer retry_pacer_{clock_, *this};
  std::vector<PodName> retried_;  // of the pass, in this turn
  PodName last_parked_;
  bool has_seen_pods_ = false;  // while the informer lists what is stored
  // Nodes that have Pods which are not counted, each with the Pod after which the search for those
  // goes on.
  std::map<std::string, std::optional<api::Key>, std::less<>> overfull_nodes_;
  std::set<std::string> nodes_to_recount_;  // They may have room for those now.
  std::map<PodName, Nominee> nominees_;
  std::vector<Successor> successors_;
  std::map<int64_t, size_t> nominated_;  // how many of each priority
  std::map<uint64_t, Binding> bindings_;
  std::map<uint64_t, Eviction> evictions_;
  std::map<uint64_t, PodName> verdicts_;               // being written to the pod's status
  std::deque<std::pair<PodName, std::string>> bound_;  // and where; not told of yet
  std::map<PodName, Preparing> preparing_;
  std::map<uint64_t, PodName> volume_calls_;
  std::map<uint64_t, Reserving> reserving_;  // by the token of the call under way
  budget::RateLimit repeated_reports_{kRepeatedReports};
  uint64_t next_token_ = 1;
  size_t under_way_ = 0;  // calls
  size_t overdue_ = 0;    // of them from before stop(): no others go out until they are answered
  uint64_t helps_ = 1;    // counts changes that may let stuck pods fit
  std::array<uint64_t, kHelps> helped_{};  // by bit of Help: helps_ at its last change
  uint32_t wanted_ = 0;                    // by any stuck pod
  size_t start_ = 0;                       // where the next choice begins among the nodes
  bool started_ = false;
  bool retry_due_ = false;
  bool telling_ = false;  // Events of bindings are under way
  Handle calls_;
};

}  // namespace coracle::scheduler
