// SPDX-License-Identifier: GPL-2.0-or-later
// All blocking work runs as jobs, off the event loop. There is one queue for each resource and
// purpose, so a queue that hangs delays no other. A queue has a thread only while it has work.
//
// Nothing waits for a job when its owner or its queue is destroyed. Job::run() may therefore use
// only what the job owns or shares, the Disk, and its queue's JobContext. Everything in this file
// except run(), call_on_loop() and JobContext is used on the loop, and jobs are destroyed there.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string_view>
#include <type_traits>
#include <utility>

#include "base/list.h"
#include "port/job_context.h"

namespace coracle::port {

class Job;
class JobQueue;

// What happens to a job that is cancelled before it has started.
enum class IfCancelled : uint8_t {
  kRun,   // Its effect is needed, as that of a save or a removal is.
  kSkip,  // Only its result was needed.
};

// The port's side of Job::call_on_loop().
class LoopCaller {
 public:
  virtual bool call(Job& job, void (*function)(void*), void* argument) = 0;

 protected:
  ~LoopCaller() = default;
};

class Job : public Link<Job> {
 public:
  explicit Job(IfCancelled if_cancelled = IfCancelled::kRun) : if_cancelled_(if_cancelled) {}
  virtual ~Job() = default;
  virtual void run() = 0;  // on the queue's thread
  virtual void done() {}   // on the loop, unless the job was cancelled

  // From run(): has the loop call `function`, which may use the job's owner, and waits for that.
  // False: the job is cancelled, so nothing was called.
  template <class Function>
  bool call_on_loop(Function function) {
    return caller_->call(
        *this, [](void* each) { (*static_cast<Function*>(each))(); }, &function);
  }

 private:
  friend class JobHandle;
  friend class JobQueue;
  JobQueue* queue_ = nullptr;  // null once the job is cancelled
  LoopCaller* caller_ = nullptr;
  IfCancelled if_cancelled_;
};

// A member of the object that done() reports to. It stands for the jobs that were submitted with
// it and are not done yet, and its destructor cancels them.
class JobHandle {
 public:
  JobHandle() = default;
  JobHandle(const JobHandle&) = delete;
  JobHandle& operator=(const JobHandle&) = delete;
  ~JobHandle() { cancel(); }

  bool is_pending() const { return !jobs_.empty(); }  // done() no longer counts its own job
  void cancel();  // No done() is called. A running job continues, and nothing waits for it.

 private:
  friend class JobQueue;
  List<Job> jobs_;
};

// Runs jobs one after another, in order. Destroying it cancels them, and drops those that have not
// started.
class JobQueue {
 public:
  virtual ~JobQueue() = default;

  // For a job whose done() refers to no owner.
  void submit(std::unique_ptr<Job> job) {
    job->queue_ = this;
    enqueue(std::move(job));
  }
  void submit(JobHandle& handle, std::unique_ptr<Job> job) {
    handle.jobs_.push_back(*job);
    submit(std::move(job));
  }
  virtual size_t waiting() const = 0;  // submitted and not yet done
  // Blocks until all jobs are done. It is only for the start and the end of a program.
  virtual void drain() = 0;

 protected:
  virtual void enqueue(std::unique_ptr<Job> job) = 0;
  virtual void withdraw(Job& job) = 0;  // destroys the job, unless it has started

  static void set_caller(Job& job, LoopCaller& caller) { job.caller_ = &caller; }
  static bool is_cancelled(const Job& job) { return job.queue_ == nullptr; }
  // Takes the job from its handle. False: it was cancelled before.
  static bool detach(Job& job) {
    job.unlink();
    return std::exchange(job.queue_, nullptr) != nullptr;
  }
  static void complete(Job& job) {
    if (detach(job)) job.done();
  }

 private:
  friend class JobHandle;
};

inline void JobHandle::cancel() {
  while (Job* job = jobs_.front()) {
    JobQueue* queue = job->queue_;
    JobQueue::detach(*job);
    if (job->if_cancelled_ == IfCancelled::kSkip) queue->withdraw(*job);
  }
}

// A queue of low priority for long work that may wait for the network, such as an image pull.
// Its destructor interrupts it.
class InterruptibleQueue : public JobQueue {
 public:
  virtual JobContext& context() = 0;  // valid as long as a job of this queue exists
  // From now on the calls of context() fail at once. Jobs still run, and done() is called.
  virtual void interrupt() = 0;
  virtual uint64_t progress() const = 0;  // as last set; may be rounded down to whole KiB
};

// The queues that all modules share. They last as long as the machine, so a job outlives its owner.
enum class QueueName : uint8_t {
  kLog,            // appends to the Raft log
  kDatabase,       // writes of the database
  kNodeState,      // small files in the data directory: keys, the saved time, the offline cache
  kImages,         // the image table, and the removal of layers
  kPodFiles,       // Pods' records and bundles, which are not synced
  kVolumes,        // syncs and removals of Pods' directories and volumes
  kDiskUsage,      // walks that measure directories
  kContainerLogs,  // reads of them
  kBackups,
  kAuditLog,
};
inline constexpr size_t kQueueNameCount = static_cast<size_t>(QueueName::kAuditLog) + 1;

enum class Priority : uint8_t { kNormal, kLow };

class JobQueues {
 public:
  virtual JobQueue& queue(QueueName name) = 0;
  // For a resource that can hang by itself, such as one name lookup. The first 15 characters of
  // `name` become the name of the thread.
  virtual std::unique_ptr<JobQueue> create(std::string_view name, Priority priority) = 0;
  virtual std::unique_ptr<InterruptibleQueue> create_interruptible(std::string_view name) = 0;

 protected:
  ~JobQueues() = default;
};

// A job from two functions: `done` receives what `work` returns. `work` captures by value.
template <class Work, class Done>
std::unique_ptr<Job> make_job(IfCancelled if_cancelled, Work work, Done done) {
  class FunctionJob final : public Job {
   public:
    FunctionJob(IfCancelled when_cancelled, Work&& to_run, Done&& to_report)
        : Job(when_cancelled),
          work_(std::move(to_run)),
          done_(std::move(to_report)) {}
    void run() override { result_.emplace(work_()); }
    void done() override { done_(std::move(*result_)); }  // NOLINT: run() has set it

   private:
    Work work_;
    Done done_;
    std::optional<std::invoke_result_t<Work&>> result_;
  };
  return std::make_unique<FunctionJob>(if_cancelled, std::move(work), std::move(done));
}

}  // namespace coracle::port
