// SPDX-License-Identifier: GPL-2.0-or-later
#include "cluster/offsite/uploader.h"

#include <algorithm>
#include <utility>

#include "base/bytes.h"
#include "base/log.h"
#include "base/metrics.h"
#include "cluster/offsite/s3_target.h"
#include "cluster/offsite/series_upload.h"

namespace coracle::cluster {

namespace {

constexpr Duration kRoundSpacing = seconds(1);
constexpr Duration kSourceSilenceMax = minutes(5);
constexpr Duration kUploadHangsAfter = minutes(60);
constexpr uint64_t kCheapAttemptBytes = 4 * 1024 * 1024;
constexpr size_t kProblemBytesMax = 1024;

constinit metrics::Family last_upload(
    {metrics::Endpoint::kServer, metrics::Type::kGauge,
     "coracle_backup_upload_last_success_timestamp_seconds",
     "When the newest backup in S3 began; for claims, the oldest such time.", "content"});

}  // namespace

// It uses its owner only inside call_on_loop() and done().
class Uploader::UploadJob final : public port::Job, UploadContent {
 public:
  UploadJob(Uploader& owner, http::S3Location location, SeriesPolicy policy)
      : Job(port::IfCancelled::kSkip),
        owner_(owner),
        worker_(owner.queue_->context()),
        disk_(owner.context_.host.disk()),
        now_(owner.context_.host.clock().trusted()),
        location_(std::move(location)),
        policy_(std::move(policy)) {}

  void run() override {
    http::S3Client client(std::move(location_), worker_, disk_, now_);
    status_ = update_series(client, policy_, *this, worker_.random());
  }
  void done() override {
    if (!status_ && bytes_ > kCheapAttemptBytes) owner_.round_.has_wasted_upload = true;
    owner_.end_item(status_);
  }

 private:
  static Error cancelled() { return fail(Code::kUnavailable, "cancelled"); }

  Result<BackupKey> begin(BackupName& name) override {
    Result<BackupKey> key = cancelled();
    call_on_loop([&] { key = begin_on_loop(name); });
    return key;
  }
  Result<BackupKey> begin_on_loop(BackupName& name) {
    const OffsiteContext& context = owner_.context_;
    if (context.vault.lacks_keys())
      return fail(Code::kUnavailable, "secrets.key does not exist yet; upgrade all servers");
    owner_.source_ = TRY(owner_.catalog_.open(owner_.round_.items.back()));
    name.key = context.vault.key_ids().front();
    return make_backup_key(context.vault, policy_.series + name.text(), context.host.random());
  }

  Result<std::string> read() override {
    const Mono deadline = worker_.now() + kSourceSilenceMax;
    Backoff pause(milliseconds(1), milliseconds(500));
    while (worker_.now() < deadline) {
      std::string chunk;
      Result<bool> more = cancelled();
      call_on_loop([&] {
        owner_.timer_->arm(owner_.context_.host.clock().now() + kUploadHangsAfter);
        more = owner_.source_->next(chunk);
        if (!more || !*more) owner_.source_.reset();
      });
      if (!TRY(std::move(more))) return std::string();
      bytes_ += chunk.size();
      if (!chunk.empty()) return chunk;
      TRY(worker_.wait(pause.next()));
    }
    return fail(Code::kTimeout, "nothing could be read for 5 minutes; check the node and its disk");
  }

  Uploader& owner_;
  port::JobContext& worker_;
  port::Disk& disk_;
  const Wall now_;
  http::S3Location location_;
  const SeriesPolicy policy_;
  uint64_t bytes_ = 0;
  Result<SeriesStatus> status_ = cancelled();
};

Uploader::Uploader(const OffsiteContext& context,
                   BackupCatalog& catalog,
                   Options options,
                   Listener& listener)
    : context_(context),
      catalog_(catalog),
      options_(std::move(options)),
      listener_(listener),
      timer_(context.host.clock().timer(*this)) {
  check_soon();
}

void Uploader::check_soon() {
  const Mono soon = context_.host.clock().now() + kRoundSpacing;
  backoff_.reset();
  round_.next = queue_ || timer_->armed() ? std::min(round_.next, soon) : soon;
  if (!queue_) timer_->arm(round_.next);
}

// During a round, the timer finds a job that hangs.
void Uploader::on_alarm(port::Timer&) {
  if (queue_) return report("an upload has made no progress for an hour");
  round_ = {};
  round_.items = catalog_.items();
  round_.next = context_.host.clock().now() + options_.interval;
  start_item();
}

void Uploader::start_item() {
  if (round_.items.empty()) return end_round();
  Result<S3Target> target = read_s3_secret(context_.store, options_.secret);
  if (!target) {
    round_.problem = target.error().message;
    return end_round();
  }
  const BackupItem& item = round_.items.back();
  SeriesPolicy policy{item.series, backup_owner(context_.store.membership().cluster(), item.uid),
                      options_.interval, target->retention};
  if (!queue_) queue_ = context_.host.queues().create_interruptible("backup-upload");
  timer_->arm(context_.host.clock().now() + kUploadHangsAfter);
  queue_->submit(
      std::make_unique<UploadJob>(*this, std::move(target->location), std::move(policy)));
}

void Uploader::end_item(const Result<SeriesStatus>& status) {
  source_.reset();
  const BackupItem& item = round_.items.back();
  if (status) {
    if (status->is_new) LOG(kInfo, "daemon: backup uploaded", kv("url", status->url));
    newest_url_ = status->url;
    round_.oldest = std::min(round_.oldest.value_or(status->time), status->time);
    round_.next = std::min(round_.next, context_.host.clock().now() + status->due_in);
  } else if (round_.problem.size() < kProblemBytesMax) {
    if (!round_.problem.empty()) round_.problem += "; ";
    if (!item.name.empty()) round_.problem += join({"claim ", item.ns, "/", item.name, ": "});
    round_.problem += status.error().message;
    if (problem_.empty()) report(round_.problem);  // The other items may take hours.
  }
  round_.items.pop_back();
  start_item();
}

void Uploader::end_round() {
  queue_.reset();
  const Mono now = context_.host.clock().now();
  if (round_.problem.empty()) {
    backoff_.reset();
    if (round_.oldest) last_upload.set({options_.content}, Duration{round_.oldest->ns});
  } else if (round_.has_wasted_upload) {
    // An upload that always fails near its end must not use up a metered link.
    round_.next = std::min(round_.next, now + std::max(backoff_.next(options_.interval),
                                                       Duration{options_.interval.ns / 8}));
  } else {
    round_.next = std::min(round_.next, now + backoff_.next());
  }
  round_.next = std::max(round_.next, now + kRoundSpacing);
  timer_->arm(round_.next);
  report(round_.problem);
}

void Uploader::report(const std::string& problem) {
  if (!problem.empty() && problem != problem_)
    LOG(kError, "daemon: backup upload failed", kv("error", problem));
  problem_ = problem;
  listener_.on_upload_result();
}

}  // namespace coracle::cluster
