// SPDX-License-Identifier: GPL-2.0-or-later
#include "controllers/runner/runner.h"

#include <algorithm>

#include "api/quarantine/quarantine.h"
#include "api/turn_budget.h"
#include "base/backoff.h"
#include "base/bytes.h"
#include "base/error_reason.h"
#include "base/log.h"
#include "base/log_problems.h"
#include "base/metrics.h"
#include "base/search.h"
#include "controllers/runner/table.h"

namespace coracle::controllers {

namespace {

constexpr std::string_view kComponent = "controller-manager";
constexpr size_t kKeysPerTurn = 64;  // other inputs get their share of the loop
// A call for a Pod holds about 30 KiB until it is answered. A controller with this many starts no
// further plan, and no round of a plan has more. Other controllers do not wait for it.
constexpr size_t kCallsMax = 64;
// Likewise for the bodies of its plans, and of one round.
constexpr size_t kBodyBytesMax = size_t{1024} * 1024;
// Every node may have to learn of each new Pod, so a rate-limited controller makes fewer calls the
// more nodes there are: down to 20 a second, which is kube-controller-manager's limit.
constexpr size_t kUnlimitedNodesMax = 128;
constexpr size_t kNodeCallsPerInterval = 1000;  // calls times nodes
constexpr Duration kCallInterval = milliseconds(50);
constexpr Duration kPausePerObject = nanoseconds(300'000);
constexpr size_t kWindowKeys = 128;  // of each controller; more wait in its Backlog
constexpr size_t kTakesPerTurn = 8;
// A plan that reads more objects than these rests afterwards. Otherwise N changes that each wake it
// would cost N times N reads.
constexpr uint64_t kFreeReads = 512;
constexpr uint64_t kFreeReadsPerCall = 8;
constexpr Duration kRestMax = seconds(30);
constexpr size_t kMemoriesMax = 2048;
constexpr Duration kRetryDelayMax = seconds(60);
constexpr Duration kPausePerRetry = milliseconds(50);
constexpr Duration kRetryPassDelayMax = minutes(60);
constexpr Duration kFirstRetryDelay = milliseconds(10);

constexpr uint32_t kPlanBounds[] = {1, 10, 100, 1000};
constinit metrics::Family queue_depths({metrics::Endpoint::kServer, metrics::Type::kGauge,
                                        "workqueue_depth", "Keys that wait for a controller.",
                                        "name"});
constinit metrics::Family queue_adds({metrics::Endpoint::kServer, metrics::Type::kCounter,
                                      "workqueue_adds_total", "Keys queued for a controller.",
                                      "name"});
constinit metrics::Family queue_retries({metrics::Endpoint::kServer, metrics::Type::kCounter,
                                         "workqueue_retries_total",
                                         "Keys that failed and are tried again.", "name"});
constinit metrics::Family plan_durations({metrics::Endpoint::kServer, metrics::Type::kHistogram,
                                          "workqueue_work_duration_seconds",
                                          "Time that a controller takes to plan a key.", "name",
                                          kPlanBounds});

News found_news(const api::ObjectRef& object, const Census& census) {
  News news({api::ChangeType::kAdded, object->version(), {}, object}, census);
  news.is_found = true;
  return news;
}

bool is_ending_namespace(const Error& error) {
  return std::ranges::any_of(
      error.causes, [](const Cause& cause) { return cause.reason == "NamespaceTerminating"; });
}

}  // namespace

bool Runner::Load::is_full() const {
  return calls >= kCallsMax || bytes >= kBodyBytesMax;
}

Runner::Runner(api::Client& client,
               port::Clock& clock,
               port::Random& random,
               std::string ca_pem,
               std::string pod_cidr)
    : client_(client),
      clock_(clock),
      random_(random),
      informer_(client, clock, *this),
      chronicle_(clock),
      timer_(clock.timer(*this)),
      ca_pem_(std::move(ca_pem)),
      pod_cidr_(std::move(pod_cidr)) {}

Runner::~Runner() {
  stop();
}

void Runner::start() {
  if (started_) return;
  started_ = true;
  chronicle_.start(client_.state());
  std::vector<const api::Kind*> kinds{&api::kNode};  // first: the census of pods builds on them
  for (const api::Kind* kind : api::all_kinds()) {
    if (kind != &api::kNode) kinds.push_back(kind);
  }
  informer_.start(std::move(kinds));
}

// As if it had just come.
void Runner::on_found(const api::ObjectRef& object) {
  const News news = found_news(object, census_);
  census_.see(news);
  const api::ObjectWork work(kComponent, *object);
  if (work.is_quarantined()) return;
  for (const Controller* controller : all_controllers()) {
    if (controller->first_keys == nullptr) wake(*controller, news);
  }
}

void Runner::on_synced() {
  for (const Controller* controller : all_controllers())
    on_rescan_begun(*controller);
  clock_.at_turn_end(*this);
}

void Runner::on_rescan_begun(const Controller& controller) {
  if (controller.first_keys == nullptr) return;
  Keys keys;
  controller.first_keys(client_.state(), keys);
  enqueue(controller, keys);
}

void Runner::on_rescanned(const Controller& controller, const api::ObjectRef& object) {
  const api::ObjectWork work(kComponent, *object);
  if (!work.is_quarantined()) wake(controller, found_news(object, census_));
}

bool Runner::idle() const {
  return informer_.synced() && overdue_ == 0 && queued_.empty() && running_.empty() && !reading_ &&
         !rescan_.is_running() &&
         std::ranges::all_of(loads_, [](const auto& each) { return each.second.backlog.empty(); });
}

size_t Runner::queue_bytes() const {
  size_t bytes = delayed_.bytes() + failures_.bytes();
  for (const auto& [controller, load] : loads_)
    bytes += load.backlog.bytes();
  return bytes;
}

void Runner::wake(const Controller& controller, const News& news) {
  Keys keys;
  for (const Watch& watch : controller.watches) {
    if (watch.kind == nullptr || watch.kind == &news.after->kind())
      watch.wake(news, client_.state(), keys);
  }
  enqueue(controller, keys);
}

void Runner::stop() {
  if (!started_) return;
  started_ = false;
  informer_.stop();
  for (const auto& [number, run] : running_)
    overdue_ += run.sent - run.answered;
  overdue_below_ = next_token_;
  timer_->disarm();
  for (const auto& [controller, load] : loads_)
    queue_depths.set({controller->name}, 0);
  queue_.clear();
  queued_.clear();
  loads_.clear();
  submitting_.clear();
  reading_.reset();
  waiting_to_read_.clear();
  running_.clear();
  running_tasks_.clear();
  failures_ = {};
  delayed_ = {};
  resting_.clear();
  rescan_.clear();
  quotas_.clear();
  chronicle_.stop();
  census_.clear();
  memories_.clear();
}

std::string Runner::read_zone_file(const std::string& path, size_t bytes_max) const {
  if (disk_ == nullptr) return {};
  Result<std::string> text = disk_->read_file(path, bytes_max);
  return text ? std::move(*text) : std::string();
}

void Runner::heard_of(std::string_view node) {
  const api::ObjectRef lease = client_.state().get(api::kLease, "kube-node-lease", node);
  if (started_ && lease) on_change({api::ChangeType::kModified, lease->version(), lease, lease});
}

void Runner::on_change(const api::Change& change) {
  const News news(change, census_);
  census_.see(news);
  quotas_.see(change);
  chronicle_.see(change);
  if (change.type == api::ChangeType::kDeleted && !memories_.empty())
    memories_.erase({&change.after->kind(), std::string(change.after->ns()),
                     std::string(change.after->name())});
  const api::ObjectWork work(kComponent, change);
  if (work.is_quarantined()) return;
  for (const Controller* controller : all_controllers())
    wake(*controller, news);
}

void Runner::enqueue(const Controller& controller, const Keys& keys) {
  for (const api::Key& key : keys)
    enqueue(Task{&controller, key});
  for (const KeyGroup& group : keys.large_groups) {
    loads_[&controller].backlog.add(group);
    clock_.at_turn_end(*this);
  }
}

void Runner::enqueue(Task task) {
  Load& load = loads_[task.controller];
  if ((load.queued < kWindowKeys && load.backlog.empty()) || queued_.contains(task))
    return add_to_window(std::move(task));
  if (load.backlog.size() >= kWindowKeys && queue_bytes() > queue_bytes_max_)
    rescan_.request(*task.controller, clock_.now());
  else if (load.backlog.add(task.key))
    queue_depths.set({task.controller->name}, load.queued + load.backlog.size());
  clock_.at_turn_end(*this);
}

void Runner::refill_windows() {
  size_t backlog_bytes = 0;
  for (auto& [controller, load] : loads_) {
    for (size_t takes = 0;
         takes < kTakesPerTurn && load.queued < kWindowKeys / 2 && !load.backlog.empty(); ++takes) {
      for (api::Key& key : load.backlog.take_some(client_.state()))
        add_to_window({controller, std::move(key)});
    }
    if (load.queued < kWindowKeys / 2 && !load.backlog.empty()) clock_.at_turn_end(*this);
    if (!load.backlog.empty()) backlog_bytes += load.backlog.bytes();
  }
  if (backlog_bytes > queue_bytes_max_ / 8) return;
  const bool was_running = rescan_.is_running();
  rescan_.read_slice(client_.state(), clock_.now());
  if (rescan_.is_running()) clock_.at_turn_end(*this);
  if (was_running || rescan_.due_at()) set_timer();
}

void Runner::add_to_window(Task task) {
  if (const auto rest = resting_.find(task); rest != resting_.end() && rest->second > clock_.now())
    return delay(task, rest->second - clock_.now());
  if (const auto running = running_tasks_.find(task); running != running_tasks_.end()) {
    running_.find(running->second)->second.woken = true;
    return;
  }
  if (reading_ && reading_->task == task) {
    reading_->woken = true;
    return;
  }
  if (!queued_.insert(task).second) return;
  queue_adds.add({task.controller->name});
  Load& load = loads_[task.controller];
  queue_depths.set({task.controller->name}, ++load.queued + load.backlog.size());
  queue_.push_back(std::move(task));
  clock_.at_turn_end(*this);
}

void Runner::on_turn_end() {
  // What a plan would not know yet, it would do once more.
  if (!informer_.synced() || overdue_ > 0) return;
  const api::TurnBudget budget(clock_);
  for (const uint64_t number : std::exchange(submitting_, {}))
    submit_calls(number, budget);
  if (reading_) read_slice();
  refill_windows();
  for (size_t i = 0; i < kKeysPerTurn; ++i) {
    std::optional<Task> task = take_task();
    if (!task) return;
    ReadAhead pods = pods_of(*task);
    if (pods.needs_slices() && reading_) {
      waiting_to_read_.push_back(std::move(*task));
      continue;
    }
    queued_.erase(*task);
    Load& load = loads_[task->controller];
    queue_depths.set({task->controller->name}, --load.queued + load.backlog.size());
    if (!load.backlog.empty() || rescan_.is_running() || rescan_.due_at())
      clock_.at_turn_end(*this);
    if (pods.needs_slices()) {
      reading_.emplace(Reading{std::move(*task), PlanMemory(plan_bytes_max_), std::move(pods)});
      clock_.at_turn_end(*this);
    } else {
      run(std::move(*task), nullptr, PlanMemory(plan_bytes_max_));
    }
    if (budget.is_spent()) break;
  }
  if (queued_.size() > (reading_ ? waiting_to_read_.size() : 0)) clock_.at_turn_end(*this);
}

std::optional<Task> Runner::take_task() {
  const auto pop = [](auto& tasks) {
    Task task = std::move(tasks.front());
    tasks.pop_front();
    return task;
  };
  for (auto& [controller, load] : loads_) {
    if (!load.is_full() && !load.held.empty()) return pop(load.held);
  }
  if (!reading_ && !waiting_to_read_.empty()) queue_.push_front(pop(waiting_to_read_));
  while (!queue_.empty()) {
    Load& load = loads_[queue_.front().controller];
    if (!load.is_full()) return pop(queue_);
    load.held.push_back(pop(queue_));
  }
  return std::nullopt;
}

Now Runner::now_for(const Task& task, ReadAhead* pods, PlanMemory& memory) {
  return {client_.state(),
          clock_.corrected_wall(),
          chronicle_,
          census_,
          ca_pem_,
          failures_.refusal_of(task),
          pod_cidr_,
          this,
          clock_.now(),
          metrics_,
          this,
          signer_,
          balances_,
          clock_.trusted(),
          pool_,
          pods,
          &memory,
          &random_,
          scheduler_,
          listeners_,
          &quotas_};
}

ReadAhead Runner::pods_of(const Task& task) {
  ReadAhead pods;
  if (task.controller->read_ahead == nullptr || census_.pod_count() <= ReadAhead::kPodsPerSlice)
    return pods;
  const api::ObjectWork work(task.controller->name, client_.state(), task.key);
  PlanMemory memory(plan_bytes_max_);
  if (!work.is_quarantined())
    task.controller->read_ahead(now_for(task, nullptr, memory), task.key, pods);
  return pods;
}

// The plan has a turn of its own, after the last slice.
void Runner::read_slice() {
  read_pacer_.request();
  if (read_pacer_.is_pausing()) return;
  if (!reading_->pods.is_done() && !reading_->memory.is_exceeded()) {
    const api::ObjectWork work(reading_->task.controller->name, client_.state(),
                               reading_->task.key);
    return reading_->pods.read_slice(client_.state(), reading_->memory);
  }
  Reading done = std::move(*reading_);
  reading_.reset();
  run(done.task, &done.pods, done.memory);
  // While many Pods start, plans that only count them would take all the time there is.
  const auto running = running_tasks_.find(done.task);
  if (done.woken && (running == running_tasks_.end() ||
                     running_.find(running->second)->second.plan.calls.size() == 1))
    read_pacer_.pause(kPausePerObject * static_cast<int64_t>(done.pods.pods_read()));
  if (done.woken) enqueue(std::move(done.task));
}

void Runner::run(Task task, ReadAhead* pods, PlanMemory memory) {
  delayed_.remove(task);  // the plan says when to look again
  set_timer();
  const api::ObjectWork work(task.controller->name, client_.state(), task.key);
  if (work.is_quarantined()) return;
  if (memory.is_exceeded()) return handle_exceeded(task);
  const Now now = now_for(task, pods, memory);
  const Wall began = clock_.wall();  // only this clock advances within a turn
  const uint64_t read_before = client_.state().objects_read();
  Result<api::Plan> plan = task.controller->plan(now, task.key);
  rest_after(task, client_.state().objects_read() - read_before, plan ? plan->calls.size() : 0);
  trim_memories();
  plan_durations.observe({task.controller->name}, clock_.wall() - began);
  if (memory.is_exceeded()) return handle_exceeded(task);
  if (!plan) {
    log_api_error("controllers: reconciliation failed", plan.error(),
                  {kv("controller", task.controller->name), kv("key", task.key.name)});
    retry(task, std::nullopt);
    return;
  }
  apply(std::move(task), std::move(plan).value());
}

void Runner::rest_after(const Task& task, uint64_t objects_read, size_t calls) {
  const uint64_t free_reads = kFreeReads + kFreeReadsPerCall * calls;
  if (objects_read <= free_reads) return;
  std::erase_if(resting_, [this](const auto& each) { return each.second <= clock_.now(); });
  resting_[task] =
      clock_.now() +
      std::min(kPausePerObject * static_cast<int64_t>(objects_read - free_reads), kRestMax);
}

// A plan must do without its Memory anyway, after an election. Those of Nodes are few.
void Runner::trim_memories() {
  if (memories_.size() <= kMemoriesMax + census_.nodes().size()) return;
  size_t seen = 0;
  std::erase_if(memories_, [&seen](const auto& each) {
    return each.first.kind != &api::kNode && ++seen % 2 == 0;
  });
}

void Runner::handle_exceeded(const Task& task) {
  if (const api::ObjectRef object =
          client_.state().get(*task.key.kind, task.key.ns, task.key.name)) {
    record(*task.controller,
           {object, true, "TooManyObjects",
            join({"It is not reconciled: the objects that it owns or selects take too much memory "
                  "(the limit is ",
                  std::to_string(plan_bytes_max_ >> 20),
                  " MiB). Scale it down, or delete some of them"})});
  }
  PlanMemory memory(plan_bytes_max_);
  const uint64_t read_before = client_.state().objects_read();
  api::Plan plan = task.controller->reduce == nullptr
                       ? api::Plan()
                       : task.controller->reduce(now_for(task, nullptr, memory), task.key);
  rest_after(task, client_.state().objects_read() - read_before, plan.calls.size());
  if (plan.calls.empty()) return retry(task, std::nullopt);
  plan.again_after = Duration();
  apply(task, std::move(plan));
}

void Runner::apply(Task task, api::Plan plan) {
  if (plan.again_after) delay(task, *plan.again_after);
  if (plan.calls.empty()) {
    failures_.clear(task);
    for (const api::Note& note : plan.notes)
      record(*task.controller, note);
    return;
  }
  const uint64_t number = next_token_;
  next_token_ += plan.calls.size();
  Run& run = running_[number];
  run.task = task;
  run.batch = plan.slow_start ? 1 : kCallsMax;
  for (const api::Call& call : plan.calls)
    run.bytes += call.body.size();
  loads_[task.controller].bytes += run.bytes;
  for (api::Note& note : plan.notes)
    note.about = reference_to(*note.about);
  if (plan.refused) plan.refused->about = reference_to(*plan.refused->about);
  run.plan = std::move(plan);
  running_tasks_[std::move(task)] = number;
  send_round(number);
}

void Runner::send_round(uint64_t number) {
  Run& run = running_.find(number)->second;
  const size_t most = std::min(run.sent + run.batch, run.plan.calls.size());
  size_t end = run.sent;
  for (size_t bytes = 0; end < most && bytes < kBodyBytesMax; ++end)
    bytes += run.plan.calls[end].body.size();
  run.batch = std::min(run.batch * 2, kCallsMax);
  loads_[run.task.controller].calls += end - run.sent;
  run.round_end = end;
  submit_calls(number, api::TurnBudget(clock_));
}

// The verb and name stay behind for the answer; only the body travels.
void Runner::submit_calls(uint64_t number, const api::TurnBudget& budget) {
  Run& run = running_.find(number)->second;
  const size_t nodes = census_.nodes().size();
  const bool is_limited = run.task.controller->is_rate_limited && nodes > kUnlimitedNodesMax;
  size_t end = run.round_end;
  if (is_limited && call_pacer_.is_pausing()) {
    submitting_.push_back(number);
    return call_pacer_.request();
  }
  if (is_limited) {
    end = std::min(end, run.sent + std::max<size_t>(1, kNodeCallsPerInterval / nodes));
    call_pacer_.pause(kCallInterval);
  }
  do {
    api::Call& call = run.plan.calls[run.sent];
    std::string body = std::exchange(call.body, {});
    api::Call out = call;
    out.body = std::move(body);
    calls_ += client_.submit(std::move(out),
                             [this, token = number + run.sent++](Result<api::ObjectRef> answer) {
                               on_answer(token, std::move(answer));
                             });
  } while (run.sent < end && !budget.is_spent());
  if (run.sent < run.round_end) submitting_.push_back(number);
  if (!submitting_.empty()) clock_.at_turn_end(*this);
}

void Runner::on_answer(uint64_t token, Result<api::ObjectRef> answer) {
  if (token < overdue_below_) {
    if (--overdue_ == 0) clock_.at_turn_end(*this);
    return;
  }
  const auto above = running_.upper_bound(token);
  if (above == running_.begin()) return;
  const auto found = std::prev(above);
  Run& run = found->second;
  const auto call = static_cast<size_t>(token - found->first);
  if (call >= run.sent) return;
  Load& load = loads_[run.task.controller];
  --load.calls;
  if (!load.held.empty()) clock_.at_turn_end(*this);
  if (answer)
    note_success(run, call);
  else
    note_failure(run, call, answer.error());
  if (++run.answered < run.round_end) return;
  if (!(run.failed && run.plan.slow_start) && run.sent < run.plan.calls.size()) {
    send_round(found->first);
    return;
  }
  load.bytes -= run.bytes;
  Run finished = std::move(run);
  running_.erase(found);
  running_tasks_.erase(finished.task);
  finish(std::move(finished));
}

void Runner::note_success(Run& run, size_t call) {
  for (const api::Note& note : run.plan.notes) {
    if (note.call == call) record(*run.task.controller, note);
  }
}

void Runner::note_failure(Run& run, size_t call, const Error& error) {
  const api::CallVerb verb = run.plan.calls[call].verb;
  // What was to be deleted is gone: done.
  if (verb == api::CallVerb::kDelete && error.code == Code::kNotFound) return;
  run.failed = true;
  // The same status would be too large again, and its plan is among the most expensive.
  const bool is_status = run.plan.calls[call].subresource == api::Subresource::kStatus;
  if (!is_status || error.code != Code::kTooLarge) run.may_succeed_soon = true;
  // Somebody else was quicker, or the namespace ends: the next plan sees it.
  if (error.code == Code::kConflict || error.code == Code::kNotFound ||
      error.code == Code::kAlreadyExists || is_ending_namespace(error))
    return;
  // A drain expects to wait for a disruption budget.
  if (!failures_.contains(run.task) && !has_reason(error, "DisruptionBudget") &&
      failure_lines_.allows(run.task.controller->name, clock_.now())) {
    failure_lines_.spend(run.task.controller->name, clock_.now());
    log_api_error("controllers: API request failed", error,
                  {kv("controller", run.task.controller->name), kv("key", run.task.key.name)});
  }
  if (!run.refusal) run.refusal = Refusal{verb, error.message};
  const bool makes_or_ends = verb == api::CallVerb::kCreate || verb == api::CallVerb::kDelete;
  if (run.plan.refused && makes_or_ends)
    record(*run.task.controller, *run.plan.refused, error.message);
}

void Runner::finish(Run run) {
  if (run.failed) {
    const bool has_lost_a_race = !run.refusal && run.may_succeed_soon;
    if (has_lost_a_race && !failures_.has_room_for(run.task, queue_bytes_max_ / 4))
      return delay(run.task, seconds(1));
    retry(run.task, std::move(run.refusal), run.may_succeed_soon || run.woken);
    return;
  }
  failures_.clear(run.task);
  for (const api::Note& note : run.plan.notes) {
    if (!note.call) record(*run.task.controller, note);
  }
  if (run.woken) enqueue(std::move(run.task));
}

void Runner::retry(const Task& task, std::optional<Refusal> refusal, bool may_succeed_soon) {
  queue_retries.add({task.controller->name});
  if (!failures_.has_room_for(task, queue_bytes_max_ / 4)) {
    // So many have failed that one later pass retries them, or they would keep the server busy.
    Load& load = loads_[task.controller];
    if (!load.retry_pass_at) load.untracked = {clock_.now(), 0};
    load.retry_pass_at = load.untracked.since + std::clamp(kPausePerRetry * ++load.untracked.count,
                                                           kRetryDelayMax, kRetryPassDelayMax);
    return set_timer();
  }
  // Each refusal writes an Event, so many refused tasks share the rate of retries of one.
  const size_t sharers = refusal && failures_.is_among_many(task) ? failures_.size() : 1;
  const Backoff backoff(kFirstRetryDelay * static_cast<int64_t>(sharers), kRetryDelayMax);
  const uint32_t times = failures_.add(task, std::move(refusal));
  delay(task, may_succeed_soon ? backoff.after(times) : kRetryDelayMax);
}

void Runner::start_retry_passes(Mono until) {
  for (auto& [controller, load] : loads_) {
    if (!load.retry_pass_at || *load.retry_pass_at > until) continue;
    load.retry_pass_at.reset();
    rescan_.request(*controller, clock_.now());
    clock_.at_turn_end(*this);
  }
}

// Some delays always fit: short ones end soon, those of Nodes tell when one has failed, and those
// of failures are bounded already. A pass for each of these would never end.
void Runner::delay(const Task& task, Duration by) {
  if (by > seconds(1) && task.key.kind != &api::kNode && !failures_.contains(task) &&
      delayed_.bytes() > queue_bytes_max_ / 2)
    rescan_.request(*task.controller, clock_.now() + by);
  else
    delayed_.add(task, clock_.now() + by);
  set_timer();
}

// A rescan that is overdue waits for room in the queues, and not for the time.
void Runner::set_timer() {
  std::optional<Mono> at = delayed_.earliest();
  if (const std::optional<Mono> rescan = rescan_.due_at(); rescan && *rescan > clock_.now())
    at = std::min(at.value_or(*rescan), *rescan);
  for (const auto& [controller, load] : loads_) {
    if (load.retry_pass_at) at = std::min(at.value_or(*load.retry_pass_at), *load.retry_pass_at);
  }
  if (at)
    timer_->arm(*at);
  else
    timer_->disarm();
}

void Runner::on_alarm(port::Timer&) {
  for (size_t i = 0; i < kTakesPerTurn * kWindowKeys; ++i) {
    std::optional<Task> task = delayed_.take_due(clock_.now());
    if (!task) break;
    enqueue(std::move(*task));
  }
  start_retry_passes(clock_.now());
  if (rescan_.due_at()) clock_.at_turn_end(*this);
  set_timer();
}

void Runner::record(const Controller& controller, const api::Note& note, std::string_view detail) {
  std::unique_ptr<api::EventRecorder>& recorder = recorders_[&controller];
  if (!recorder) {
    recorder = std::make_unique<api::EventRecorder>(
        client_, clock_, random_, api::EventSource{std::string(controller.name), {}});
  }
  const std::string message = join({note.message, detail});
  if (note.warning)
    recorder->warning(*note.about, note.reason, message);
  else
    recorder->normal(*note.about, note.reason, message);
}

}  // namespace coracle::controllers
