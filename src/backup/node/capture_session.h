// SPDX-License-Identifier: GPL-2.0-or-later
// One backup or export on this node, on the event loop. It opens the claims' directories, runs the
// jobs on its Capture, and leads the Pods through the instant. It does one thing at a time, and has
// threads of its own, so a disk that hangs delays no other session.
#pragma once

#include "backup/node/capture.h"
#include "backup/node/pod_pause.h"
#include "base/callback.h"
#include "budget/pool.h"
#include "storage/handler/claim_directory.h"

namespace coracle::backup {

class SessionOwner {
 public:
  virtual bool is_pod_paused(const std::string& uid) const = 0;
  virtual void on_session_ended() = 0;  // It frees the finished sessions later.
  virtual void on_export_failed(const std::string& volume, const Error& error) = 0;

 protected:
  ~SessionOwner() = default;
};

struct SessionContext {
  const nodeapi::VolumeHost& host;
  const node::PodTable& pods;
  port::Freezer& freezer;
  SessionOwner& owner;
};

class CaptureSession final : port::Alarm {
 public:
  using StepCallback = Callback<Result<std::string>>;  // never from inside a call

  enum class Purpose : uint8_t { kBackup, kExport };

  CaptureSession(const SessionContext& context, StepCallback on_step_done);
  ~CaptureSession();
  CaptureSession(const CaptureSession&) = delete;
  CaptureSession& operator=(const CaptureSession&) = delete;

  // The results are those of protocol.h.
  Result<> open(Purpose purpose, std::vector<std::string> volumes, Duration freeze_limit);
  void capture();
  // `work` gets the Capture and a PassClock on a job's thread, and returns a Result<std::string>.
  template <class Work>
  void run(Work work) {
    submit(std::move(work), [this](Result<std::string> result) { end_step(std::move(result)); });
  }

  void cancel();  // The post hooks still run.
  bool is_busy() const { return phase_ != Phase::kIdle || job_.is_pending(); }
  bool is_cancelled() const { return is_cancelled_; }
  bool is_finished() const { return is_cancelled_ && pause_ == nullptr; }
  bool has_paused(const std::string& uid) const;
  const std::vector<std::string>& volumes() const { return volumes_; }
  Result<> check_volumes() const;  // They are still this node's to read.

 private:
  enum class Phase : uint8_t {
    kIdle,
    kOpening,
    kWaitingForPods,
    kPreHooks,
    kApproaching,
    kFrozen,
    kPostHooks
  };

  class JobClock final : public PassClock {
   public:
    JobClock(port::JobContext& context, Wall now) : context_(context), began_wall_(now) {}
    Result<> check() override;
    Wall wall() const override { return began_wall_ + (context_.now() - began_); }
    port::Random& random() { return context_.random(); }

   private:
    port::JobContext& context_;
    const Wall began_wall_;
    const Mono began_ = context_.now();
    uint64_t checks_ = 0;
  };

  // The job gives up its share on its own thread, because closing large files takes time.
  template <class Work, class Done>
  void submit(Work work, Done done) {
    auto job = [work = std::move(work), shared = capture_,
                clock = JobClock(queue_->context(), host_.node.ports.clock.wall())]() mutable {
      return work(*std::exchange(shared, nullptr), clock);
    };
    queue_->submit(job_, port::make_job(port::IfCancelled::kSkip, std::move(job), std::move(done)));
  }

  void on_directory_opened(const Result<std::string>& path);
  void on_hooks_done(const Result<>& outcome);
  void on_alarm(port::Timer& timer) override;
  void open_next_directory();
  void wait_for_pods();
  void approach();
  void freeze();
  void end_pause(Result<> outcome);
  void end_step(Result<std::string> result);

  const nodeapi::VolumeHost& host_;
  const node::PodTable& pods_;
  port::Freezer& freezer_;
  SessionOwner& owner_;
  StepCallback on_step_done_;
  const std::unique_ptr<port::InterruptibleQueue> queue_;
  std::unique_ptr<port::JobQueue> freeze_queue_;  // of normal priority
  const std::unique_ptr<port::Timer> timer_;
  budget::Reservation memory_;
  Purpose purpose_ = Purpose::kBackup;
  std::vector<std::string> volumes_;
  Duration freeze_limit_;
  std::list<nodeapi::ClaimDirectory> directories_;
  std::vector<CapturedVolume> places_;
  std::shared_ptr<Capture> capture_;
  Phase phase_ = Phase::kIdle;
  bool is_cancelled_ = false;
  std::unique_ptr<PodPause> pause_;
  std::vector<std::string> groups_;  // that may write, when the instant was approached
  uint64_t progress_ = 0;
  Mono frozen_at_;
  Duration frozen_for_;
  Result<> outcome_;  // of the instant, while the post hooks run
  port::JobHandle job_;
};

std::string manifest_directory(const std::string& data_directory);

}  // namespace coracle::backup
