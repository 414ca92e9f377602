// SPDX-License-Identifier: GPL-2.0-or-later
#include "controllers/runner.h"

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
constexpr Duration kPausePerPod = nanoseconds(300'000);
constexpr Duration kRetryDelayMax = seconds(60);
constexpr Backoff kRetryBackoff(milliseconds(10), kRetryDelayMax);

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
  client_.forget(*this);
  clock_.cancel_turn_end(*this);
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
  const News news({api::ChangeType::kAdded, object->version(), {}, object}, census_);
  census_.see(news);
  const api::ObjectWork work(kComponent, *object);
  if (work.is_quarantined()) return;
  for (const Controller* controller : all_controllers()) {
    if (controller->first_keys == nullptr) wake(*controller, news);
  }
}

void Runner::on_synced() {
  seen_version_ = client_.state().version();
  for (const Controller* controller : all_controllers()) {
    if (controller->first_keys == nullptr) continue;
    Keys keys;
    controller->first_keys(client_.state(), keys);
    enqueue(*controller, keys);
  }
  clock_.at_turn_end(*this);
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
  for (const Task& task : queued_)
    queue_depths.subtract({task.controller->name});
  queue_.clear();
  queued_.clear();
  loads_.clear();
  submitting_.clear();
  reading_.reset();
  waiting_to_read_.clear();
  answered_version_ = seen_version_ = 0;
  running_.clear();
  running_tasks_.clear();
  failures_.clear();
  delayed_.clear();
  delayed_tasks_.clear();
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
  seen_version_ = std::max(seen_version_, change.version);
  if (reading_) clock_.at_turn_end(*this);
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
}

void Runner::enqueue(Task task) {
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
  queue_depths.add({task.controller->name});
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
  for (size_t i = 0; i < kKeysPerTurn; ++i) {
    std::optional<Task> task = take_task();
    if (!task) return;
    const bool reads_ahead = needs_many_pods(*task);
    if (reads_ahead && reading_) {
      waiting_to_read_.push_back(std::move(*task));
      continue;
    }
    queued_.erase(*task);
    queue_depths.subtract({task->controller->name});
    if (reads_ahead) {
      reading_.emplace(Reading{std::move(*task), answered_version_, PlanMemory(plan_bytes_max_)});
      clock_.at_turn_end(*this);
    } else {
      run(std::move(*task), nullptr, PlanMemory(plan_bytes_max_));
    }
    if (budget.is_spent()) break;
  }
  if (queued_.size() > (reading_ ? waiting_to_read_.size() : 0)) clock_.at_turn_end(*this);
}

std::optional<Runner::Task> Runner::take_task() {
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
  const auto failure = failures_.find(task);
  const bool refused = failure != failures_.end() && failure->second.refusal;
  return {client_.state(),
          clock_.corrected_wall(),
          chronicle_,
          census_,
          ca_pem_,
          refused ? &*failure->second.refusal : nullptr,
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
          listeners_};
}

ReadAhead Runner::pods_of(const Task& task) {
  ReadAhead pods;
  const api::ObjectWork work(task.controller->name, client_.state(), task.key);
  PlanMemory memory(plan_bytes_max_);
  if (!work.is_quarantined())
    task.controller->read_ahead(now_for(task, nullptr, memory), task.key, pods);
  return pods;
}

bool Runner::needs_many_pods(const Task& task) {
  return task.controller->read_ahead != nullptr && census_.pod_count() > ReadAhead::kPodsPerSlice &&
         pods_of(task).unread() > ReadAhead::kPodsPerSlice;
}

// The plan has a turn of its own, after the last slice.
void Runner::read_slice() {
  // An answer can come before its change, and a Pod that is overlooked would be created twice.
  if (seen_version_ < reading_->own_writes) return;
  read_pacer_.request();
  if (read_pacer_.is_pausing()) return;
  if (!reading_->pods)
    reading_->pod_count = reading_->pods.emplace(pods_of(reading_->task)).unread();
  if (reading_->pods->unread() > 0 && !reading_->memory.is_exceeded()) {
    const api::ObjectWork work(reading_->task.controller->name, client_.state(),
                               reading_->task.key);
    return reading_->pods->read_slice(client_.state(), reading_->memory);
  }
  Reading done = std::move(*reading_);
  reading_.reset();
  run(done.task, &*done.pods, done.memory);
  // While many Pods start, plans that only count them would take all the time there is.
  const auto running = running_tasks_.find(done.task);
  if (done.woken && (running == running_tasks_.end() ||
                     running_.find(running->second)->second.plan.calls.size() == 1))
    read_pacer_.pause(kPausePerPod * static_cast<int64_t>(done.pod_count));
  if (done.woken) enqueue(std::move(done.task));
}

void Runner::run(Task task, ReadAhead* pods, PlanMemory memory) {
  forget_delay(task);  // the plan says when to look again
  const api::ObjectWork work(task.controller->name, client_.state(), task.key);
  if (work.is_quarantined()) return;
  if (memory.is_exceeded()) return report_exceeded(task);
  const Now now = now_for(task, pods, memory);
  const Wall began = clock_.wall();  // only this clock advances within a turn
  Result<api::Plan> plan = task.controller->plan(now, task.key);
  plan_durations.observe({task.controller->name}, clock_.wall() - began);
  if (memory.is_exceeded()) return report_exceeded(task);
  if (!plan) {
    log_api_error("controllers: reconciliation failed", plan.error(),
                  {kv("controller", task.controller->name), kv("key", task.key.name)});
    retry(task, std::nullopt);
    return;
  }
  apply(std::move(task), std::move(plan).value());
}

void Runner::report_exceeded(const Task& task) {
  if (const api::ObjectRef object =
          client_.state().get(*task.key.kind, task.key.ns, task.key.name)) {
    record(*task.controller,
           {object, true, "TooManyObjects",
            join({"It is not reconciled: the objects that it owns or selects take too much memory "
                  "(the limit is ",
                  std::to_string(plan_bytes_max_ >> 20), " MiB). Delete some of them"})});
  }
  retry(task, std::nullopt);
}

void Runner::apply(Task task, api::Plan plan) {
  if (plan.again_after) delay(task, *plan.again_after);
  if (plan.calls.empty()) {
    failures_.erase(task);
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
    client_.submit(std::move(out), *this, number + run.sent++);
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
  if (answer && *answer) answered_version_ = std::max(answered_version_, (*answer)->version());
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
  if (!failures_.contains(run.task) &&
      !has_reason(error, "DisruptionBudget")) {  // once, not at every try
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
    retry(run.task, std::move(run.refusal), run.may_succeed_soon || run.woken);
    return;
  }
  failures_.erase(run.task);
  for (const api::Note& note : run.plan.notes) {
    if (!note.call) record(*run.task.controller, note);
  }
  if (run.woken) enqueue(std::move(run.task));
}

void Runner::retry(const Task& task, std::optional<Refusal> refusal, bool may_succeed_soon) {
  queue_retries.add({task.controller->name});
  Failure& failure = failures_[task];
  failure.refusal = std::move(refusal);
  ++failure.times;
  delay(task, may_succeed_soon ? kRetryBackoff.after(failure.times) : kRetryDelayMax);
}

// The earliest of several delays of a task counts.
void Runner::delay(const Task& task, Duration by) {
  const Mono at = clock_.now() + by;
  if (const auto known = delayed_tasks_.find(task); known != delayed_tasks_.end()) {
    if (known->second <= at) return;
    forget_delay(task);
  }
  delayed_tasks_[task] = at;
  delayed_.emplace(at, task);
  set_timer();
}

void Runner::forget_delay(const Task& task) {
  const auto known = delayed_tasks_.find(task);
  if (known == delayed_tasks_.end()) return;
  for (auto [it, end] = delayed_.equal_range(known->second); it != end; ++it) {
    if (it->second != task) continue;
    delayed_.erase(it);
    break;
  }
  delayed_tasks_.erase(known);
  set_timer();
}

void Runner::set_timer() {
  if (delayed_.empty())
    timer_->disarm();
  else
    timer_->arm(delayed_.begin()->first);
}

void Runner::on_alarm(port::Timer&) {
  while (!delayed_.empty() && delayed_.begin()->first <= clock_.now()) {
    Task task = std::move(delayed_.begin()->second);
    delayed_.erase(delayed_.begin());
    delayed_tasks_.erase(task);
    enqueue(std::move(task));
  }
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
