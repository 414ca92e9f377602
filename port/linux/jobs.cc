// SPDX-License-Identifier: GPL-2.0-or-later
#include "port/linux/jobs.h"

#include <algorithm>
#include <cerrno>
#include <list>
#include <string>
#include <utility>
#include <vector>

#include <pthread.h>
#include <signal.h>
#include <sys/eventfd.h>
#include <sys/resource.h>
#include <sys/syscall.h>
#include <unistd.h>
#ifdef __GLIBC__
#include <malloc.h>
#endif
#ifdef __SANITIZE_ADDRESS__
#include <sanitizer/lsan_interface.h>
#endif

#include "base/blocking.h"
#include "base/log.h"
#include "budget/budget.h"
#include "port/linux/job_context.h"
#include "port/linux/mutex_lock.h"
#include "port/linux/os_error.h"
#include "port/linux/problem_log.h"
#include "port/linux/service/fatal_signals.h"

namespace coracle::port_linux {
namespace {

constexpr size_t kStackBytes = 512 * 1024;
constexpr int kLowPriorityNice = 10;
constexpr Duration kLinger = milliseconds(250);  // A stream of writes keeps its thread.
constexpr Duration kThreadRetry = milliseconds(100);
constexpr Duration kExitGrace = seconds(10);

struct SharedQueueRow {
  const char* name;
  port::Priority priority;
  bool is_awaited_at_exit;
};
constexpr std::array<SharedQueueRow, port::kQueueNameCount> kSharedQueues{{
    {"log", port::Priority::kNormal, true},
    {"database", port::Priority::kNormal, true},
    {"node-state", port::Priority::kNormal, true},
    {"images", port::Priority::kLow, true},
    {"pod-files", port::Priority::kNormal, true},
    {"volumes", port::Priority::kNormal, true},
    {"disk-usage", port::Priority::kLow, false},
    {"container-logs", port::Priority::kNormal, false},
    {"backups", port::Priority::kNormal, false},
    {"audit-log", port::Priority::kNormal, true},
}};

Mono monotonic_now() {
  return {static_cast<int64_t>(uv_hrtime())};
}

class Condition {
 public:
  Condition() {
    pthread_condattr_t attributes;
    pthread_condattr_init(&attributes);
    pthread_condattr_setclock(&attributes, CLOCK_MONOTONIC);
    pthread_cond_init(&condition_, &attributes);
    pthread_condattr_destroy(&attributes);
  }
  Condition(const Condition&) = delete;
  Condition& operator=(const Condition&) = delete;
  ~Condition() { pthread_cond_destroy(&condition_); }

  void notify() { pthread_cond_broadcast(&condition_); }
  // False: the deadline has passed.
  bool wait(pthread_mutex_t& mutex, Mono deadline) {
    timespec until{};
    until.tv_sec = static_cast<time_t>(deadline.ns / 1'000'000'000);
    until.tv_nsec = static_cast<long>(deadline.ns % 1'000'000'000);
    return pthread_cond_timedwait(&condition_, &mutex, &until) != ETIMEDOUT;
  }

 private:
  pthread_cond_t condition_{};
};

using JobList = std::list<std::unique_ptr<port::Job>>;

}  // namespace

// What a queue shares with its thread. A thread that hangs keeps it alive after the queue is gone.
struct QueueState final : port::LoopCaller, RunningJob {
  struct Call {
    port::Job& job;
    void (*function)(void*);
    void* argument;
    bool was_made = false;
  };
  bool call(port::Job& job, void (*function)(void*), void* argument) override;
  // Only the thread changes `running`, and this is called on it.
  bool call_on_loop(void (*function)(void*), void* argument) override {
    return call(*running.front(), function, argument);
  }

  std::string name;
  port::Priority priority = port::Priority::kNormal;
  std::shared_ptr<const Fd> finished_event;
  std::unique_ptr<ThreadContext> context;
  bool is_awaited_at_exit = false;

  // Only the loop uses these.
  size_t waiting = 0;
  bool is_in_call = false;
  bool is_listed = false;  // by the dispatcher

  pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;  // guards what follows
  Condition changed;
  JobList todo;
  JobList running;  // at most one
  JobList finished;
  Call* open_call = nullptr;  // of the running job
  bool has_thread = false;
  bool is_closed = false;
  bool is_abandoned = false;  // No loop is left to destroy the running job.
};

bool QueueState::call(port::Job& job, void (*function)(void*), void* argument) {
  Call own{job, function, argument};
  {
    const MutexLock lock(mutex);
    if (is_closed) return false;
    open_call = &own;
  }
  changed.notify();
  ::eventfd_write(finished_event->get(), 1);
  const MutexLock lock(mutex);
  while (open_call != nullptr)
    changed.wait(mutex, monotonic_now() + minutes(60));
  return own.was_made;
}

namespace {

// A job's destructor may use what belongs to the loop, so it cannot run once that is gone.
void leak([[maybe_unused]] const port::Job* job) {
#ifdef __SANITIZE_ADDRESS__
  __lsan_ignore_object(job);
#endif
}

void run_jobs(QueueState& state) {
  const MutexLock lock(state.mutex);
  for (;;) {
    const Mono idle_until = monotonic_now() + kLinger;
    while (state.todo.empty() && !state.is_closed && state.changed.wait(state.mutex, idle_until)) {
    }
    if (state.todo.empty()) break;
    state.running.splice(state.running.end(), state.todo, state.todo.begin());
    port::Job& job = *state.running.front();
    pthread_mutex_unlock(&state.mutex);
    job.run();
    pthread_mutex_lock(&state.mutex);
    if (state.is_abandoned) leak(state.running.front().release());
    state.finished.splice(state.finished.end(), state.running);
    state.changed.notify();
    pthread_mutex_unlock(&state.mutex);  // The loop wants the lock as soon as it wakes.
    ::eventfd_write(state.finished_event->get(), 1);
    pthread_mutex_lock(&state.mutex);
  }
  state.has_thread = false;
}

void* queue_thread(void* argument) noexcept {
  const std::unique_ptr<std::shared_ptr<QueueState>> shared(
      static_cast<std::shared_ptr<QueueState>*>(argument));
  QueueState& state = **shared;
  pthread_setname_np(pthread_self(), state.name.c_str());
  const bool is_low = state.priority == port::Priority::kLow;
  if (is_low) {  // On Linux the nice value belongs to a thread.
    const auto thread = static_cast<id_t>(::syscall(SYS_gettid));
    ::setpriority(PRIO_PROCESS, thread, ::getpriority(PRIO_PROCESS, thread) + kLowPriorityNice);
  }
  run_jobs(state);
#ifdef __GLIBC__
  // The buffers of bulk work lay between long-lived allocations of the loop.
  if (is_low) ::malloc_trim(0);
#endif
  return nullptr;
}

// Starts a thread if the queue has work and none. False: the system refused one.
bool ensure_thread(const std::shared_ptr<QueueState>& state) {
  {
    const MutexLock lock(state->mutex);
    if (state->has_thread || state->todo.empty()) return true;
    state->has_thread = true;
  }
  sigset_t all;
  sigset_t before;
  sigfillset(&all);
  for (const int fatal : kFatalSignals)
    sigdelset(&all, fatal);
  pthread_sigmask(SIG_SETMASK, &all, &before);  // Other signals belong to the loop's thread.
  pthread_attr_t attributes;
  pthread_attr_init(&attributes);
  pthread_attr_setstacksize(&attributes, kStackBytes);
  pthread_attr_setdetachstate(&attributes, PTHREAD_CREATE_DETACHED);
  auto shared = std::make_unique<std::shared_ptr<QueueState>>(state);
  pthread_t thread{};
  const bool is_started = pthread_create(&thread, &attributes, queue_thread, shared.get()) == 0;
  pthread_attr_destroy(&attributes);
  pthread_sigmask(SIG_SETMASK, &before, nullptr);
  if (is_started) return shared.release() != nullptr;
  const MutexLock lock(state->mutex);
  state->has_thread = false;
  return false;
}

// Also returns when the running job calls the loop. False: the deadline has passed.
bool wait_until_idle(QueueState& state, Mono deadline) {
  const MutexLock lock(state.mutex);
  while ((!state.todo.empty() || !state.running.empty()) && state.open_call == nullptr) {
    if (!state.changed.wait(state.mutex, deadline)) return false;
  }
  return true;
}

}  // namespace

// Brings finished jobs of all queues back to the loop, through one eventfd. uv_async_t is not used
// because its loop spins until the thread that woke it is back from the kernel.
class JobDispatcher {
 public:
  explicit JobDispatcher(Loop& loop);
  ~JobDispatcher();
  JobDispatcher(const JobDispatcher&) = delete;
  JobDispatcher& operator=(const JobDispatcher&) = delete;

  class Queue;
  std::unique_ptr<Queue> create(std::string_view name, port::Priority priority);
  void finish_before_exit();

 private:
  static void on_finished(uv_poll_t* poll, int status, int events) noexcept;
  static void on_retry(uv_timer_t* timer) noexcept;
  void start(const std::shared_ptr<QueueState>& state);
  void deliver_all();

  std::shared_ptr<const Fd> finished_event_;
  UvHandle<uv_poll_t> poll_;
  UvHandle<uv_timer_t> retry_;
  bool lacks_threads_ = false;
  std::vector<std::shared_ptr<QueueState>> busy_;  // the queues with jobs that are not done
};

class JobDispatcher::Queue final : public port::InterruptibleQueue {
 public:
  Queue(JobDispatcher& dispatcher, std::shared_ptr<QueueState> state)
      : dispatcher_(dispatcher),
        state_(std::move(state)) {}
  Queue(const Queue&) = delete;
  Queue& operator=(const Queue&) = delete;
  ~Queue() override {
    JobList dropped;
    if (state_->context != nullptr) {
      state_->context->interrupt();
      state_->context->release_memory();
    }
    const MutexLock lock(state_->mutex);
    for (const JobList* jobs : {&state_->todo, &state_->running, &state_->finished}) {
      for (const std::unique_ptr<port::Job>& job : *jobs)
        detach(*job);
    }
    dropped.swap(state_->todo);
    dropped.splice(dropped.end(), state_->finished);
    state_->waiting -= dropped.size();
    state_->is_closed = true;
    if (!state_->is_in_call) state_->open_call = nullptr;
    state_->changed.notify();
  }

  QueueState& state() { return *state_; }
  size_t waiting() const override { return state_->waiting; }
  void drain() override {
    before_blocking_call("drain");
    const std::shared_ptr<QueueState> state = state_;
    while (state->waiting > 0) {
      static_cast<void>(ensure_thread(state));
      if (wait_until_idle(*state, monotonic_now() + kThreadRetry)) deliver(*state);
    }
  }
  port::JobContext& context() override { return *state_->context; }
  void interrupt() override { state_->context->interrupt(); }
  uint64_t progress() const override { return state_->context->progress(); }

  static void answer_call(QueueState& state, bool may_call) {
    QueueState::Call* call = nullptr;
    {
      const MutexLock lock(state.mutex);
      call = state.open_call;
    }
    if (call == nullptr) return;
    call->was_made = may_call && !is_cancelled(call->job);
    state.is_in_call = true;
    if (call->was_made) call->function(call->argument);
    state.is_in_call = false;
    {
      const MutexLock lock(state.mutex);
      state.open_call = nullptr;
    }
    state.changed.notify();
  }

  // One job at a time leaves the list, because done() may submit, drain or destroy the queue.
  static void deliver(QueueState& state) {
    for (;;) {
      std::unique_ptr<port::Job> job;
      {
        const MutexLock lock(state.mutex);
        if (state.finished.empty()) break;
        job = std::move(state.finished.front());
        state.finished.pop_front();
      }
      state.waiting--;
      if (state.context != nullptr) state.context->release_memory();
      complete(*job);
    }
    answer_call(state, true);
  }

 private:
  void enqueue(std::unique_ptr<port::Job> job) override {
    set_caller(*job, *state_);
    state_->waiting++;
    {
      const MutexLock lock(state_->mutex);
      state_->todo.push_back(std::move(job));
    }
    state_->changed.notify();  // without the lock, which the thread wants as soon as it wakes
    dispatcher_.start(state_);
  }
  void withdraw(port::Job& job) override {
    JobList dropped;
    const MutexLock lock(state_->mutex);
    const auto found = std::ranges::find(state_->todo, &job, &std::unique_ptr<port::Job>::get);
    if (found == state_->todo.end()) return;
    dropped.splice(dropped.end(), state_->todo, found);
    state_->waiting--;
  }

  JobDispatcher& dispatcher_;
  const std::shared_ptr<QueueState> state_;
};

JobDispatcher::JobDispatcher(Loop& loop)
    : finished_event_(std::make_shared<const Fd>(::eventfd(0, EFD_CLOEXEC | EFD_NONBLOCK))),
      poll_(new uv_poll_t),
      retry_(new uv_timer_t) {
  ASSERT(uv_poll_init(loop.uv(), poll_.get(), finished_event_->get()) == 0);
  uv_timer_init(loop.uv(), retry_.get());
  poll_->data = retry_->data = this;
  uv_poll_start(poll_.get(), UV_READABLE, on_finished);
}

JobDispatcher::~JobDispatcher() {
  for (const std::shared_ptr<QueueState>& state : busy_) {
    JobList dropped;
    const MutexLock lock(state->mutex);
    state->is_abandoned = true;
    dropped.swap(state->finished);
  }
}

std::unique_ptr<JobDispatcher::Queue> JobDispatcher::create(std::string_view name,
                                                            port::Priority priority) {
  auto state = std::make_shared<QueueState>();
  state->name = name.substr(0, 15);
  state->priority = priority;
  state->finished_event = finished_event_;
  return std::make_unique<Queue>(*this, std::move(state));
}

void JobDispatcher::finish_before_exit() {
  const Mono deadline = monotonic_now() + kExitGrace;
  for (const std::shared_ptr<QueueState>& state : busy_) {
    if (!state->is_awaited_at_exit) continue;
    const auto is_calling = [&] {
      const MutexLock lock(state->mutex);
      return state->open_call != nullptr;
    };
    while (wait_until_idle(*state, deadline) && is_calling())
      Queue::answer_call(*state, false);
    if (monotonic_now() >= deadline)
      LOG(kWarn, "port: a job has not finished; not waiting for it", kv("queue", state->name));
  }
}

void JobDispatcher::start(const std::shared_ptr<QueueState>& state) {
  if (!std::exchange(state->is_listed, true)) busy_.push_back(state);
  if (ensure_thread(state)) return;
  if (!std::exchange(lacks_threads_, true))
    LOG(kError, "port: cannot start a thread; retrying", kv("queue", state->name));
  uv_timer_start(retry_.get(), on_retry, static_cast<uint64_t>(kThreadRetry.ms()), 0);
}

void JobDispatcher::on_retry(uv_timer_t* timer) noexcept {
  JobDispatcher& self = *static_cast<JobDispatcher*>(timer->data);
  for (const std::shared_ptr<QueueState>& state : self.busy_)
    self.start(state);
  self.lacks_threads_ = uv_is_active(reinterpret_cast<uv_handle_t*>(timer)) != 0;
}

void JobDispatcher::on_finished(uv_poll_t* poll, int, int) noexcept {
  static_cast<JobDispatcher*>(poll->data)->deliver_all();
}

void JobDispatcher::deliver_all() {
  deliver_problems_of_jobs();
  eventfd_t times = 0;
  ::eventfd_read(finished_event_->get(), &times);
  for (size_t i = 0; i < busy_.size(); i++) {  // NOLINT: done() may add a queue
    const std::shared_ptr<QueueState> state = busy_[i];
    Queue::deliver(*state);
  }
  std::erase_if(busy_, [](const std::shared_ptr<QueueState>& state) {
    state->is_listed = state->waiting > 0;
    return !state->is_listed;
  });
}

ThreadQueues::ThreadQueues(Loop& loop, const std::unique_ptr<budget::Budget>& budget)
    : budget_(budget),
      dispatcher_(std::make_unique<JobDispatcher>(loop)) {}

ThreadQueues::~ThreadQueues() {
  dispatcher_->finish_before_exit();
}

port::JobQueue& ThreadQueues::queue(port::QueueName name) {
  const auto index = static_cast<size_t>(name);
  if (shared_[index] == nullptr) {
    auto queue = dispatcher_->create(kSharedQueues[index].name, kSharedQueues[index].priority);
    queue->state().is_awaited_at_exit = kSharedQueues[index].is_awaited_at_exit;
    shared_[index] = std::move(queue);
  }
  return *shared_[index];
}

std::unique_ptr<port::JobQueue> ThreadQueues::create(std::string_view name,
                                                     port::Priority priority) {
  return dispatcher_->create(name, priority);
}

std::unique_ptr<port::InterruptibleQueue> ThreadQueues::create_interruptible(
    std::string_view name) {
  auto queue = dispatcher_->create(name, port::Priority::kLow);
  queue->state().context = std::make_unique<ThreadContext>(budget_->memory, queue->state());
  queue->state().is_awaited_at_exit = true;
  return queue;
}

}  // namespace coracle::port_linux
