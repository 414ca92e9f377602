// SPDX-License-Identifier: GPL-2.0-or-later
#include "backup/server/backup_desk.h"

#include <algorithm>
#include <utility>

#include "base/bytes.h"
#include "base/log.h"
#include "base/metrics.h"
#include "cluster/cluster_files.h"
#include "cluster/recovery/revocations.h"
#include "cluster/settings/settings.h"
#include "json/tree.h"
#include "port/jobs.h"
#include "store/backup/backup.h"

namespace coracle::control {

namespace {

constexpr size_t kQueueMax = 8;
constexpr Duration kRetryAfter = minutes(10);
// One sync of a whole large file would stall the syncs of the log on the same disk.
constexpr uint64_t kSyncEveryBytes = 4 * 1024 * 1024;
constexpr std::string_view kStreamPath = "-";
constexpr std::string_view kRevocationPath = "+";
constexpr Duration kRevocationDelay = seconds(2);  // One command may revoke several things.

constinit metrics::Family last_backup({metrics::Endpoint::kServer, metrics::Type::kGauge,
                                       "coracle_backup_last_success_timestamp_seconds",
                                       "When the last scheduled backup that succeeded began."});

// The rename would replace a link or a device, such as /dev/stdout, for the whole machine.
Result<> check_replaceable(port::Disk& disk,
                           const std::string& directory,
                           const std::string& path) {
  const std::unique_ptr<port::Tree> tree = TRY(disk.tree(directory));
  const Result<port::FileStat> stat = tree->stat(path.substr(path.rfind('/') + 1));
  if (!stat) return stat.error().code == Code::kNotFound ? Result<>() : stat.error();
  if (stat->type == port::FileType::kFile) return {};
  return fail(Code::kBadRequest, join({path,
                                       " is not a regular file, and was not replaced; "
                                       "`coracle backup -` writes to standard output"}));
}

// Compares inodes, since either path may lead through links.
bool is_within(port::Disk& disk, std::string directory, const std::string& root) {
  const auto is_same = [](const port::FileStat& a, const port::FileStat& b) {
    return a.inode == b.inode && a.file_system == b.file_system;
  };
  const Result<port::FileStat> wanted = disk.stat(root);
  Result<port::FileStat> at = disk.stat(directory);
  while (wanted && at && !is_same(*at, *wanted)) {
    Result<port::FileStat> parent = disk.stat(directory += "/..");
    if (parent && is_same(*parent, *at)) return false;
    at = std::move(parent);
  }
  return wanted && at;
}

Result<> check_not_own_file(port::Disk& disk,
                            const std::string& directory,
                            const std::string& path,
                            const std::string& data_dir) {
  const Result<port::FileStat> stat = disk.stat(path);
  if (!stat || stat->size == 0 || !is_within(disk, directory, data_dir)) return {};
  if (path.ends_with(".backup") || store::BackupFile::open(disk, path)) return {};
  return fail(Code::kBadRequest,
              join({path, " is a file of the data directory, and was not replaced"}));
}

}  // namespace

struct BackupDesk::Run {
  uint64_t token = 0;
  std::string path;
  std::string data_dir;
  std::optional<BackupSchedule> schedule;  // unless a command asked for it; it chooses the path
  Wall began;
  uint64_t cluster = 0;
  uint64_t expected_bytes = 0;
  std::string notes;  // for the operator
  std::unique_ptr<store::SnapshotSource> source;
  std::unique_ptr<port::File> file;
  std::string bytes;  // the next piece
  uint64_t written = 0;
  uint64_t synced = 0;
  bool last = false;

  std::string partial() const { return path + kPartialSuffix; }
  std::string directory() const {
    const size_t slash = path.rfind('/');
    return slash == 0 ? "/" : path.substr(0, slash);
  }
};

class BackupDesk::WriteJob final : public port::Job {
 public:
  WriteJob(BackupDesk& desk, std::unique_ptr<Run> run)
      : desk_(desk),
        disk_(desk.disk_),
        run_(std::move(run)) {}
  void run() override {
    result_ = write();
    if (result_ && !run_->last) return;
    const bool has_file = std::exchange(run_->file, nullptr) != nullptr;
    if (!result_ && has_file) static_cast<void>(disk_.remove(run_->partial()));
  }
  void done() override {
    if (!result_ || run_->last) return desk_.end(*run_, std::move(result_));
    desk_.go_on(std::move(run_));
  }

 private:
  Result<> write() {
    Run& run = *run_;
    if (run.path.empty() && run.schedule)
      run.path = TRY(run.schedule->prepare(disk_, run.began, run.expected_bytes));
    if (run.file == nullptr) {
      TRY(check_replaceable(disk_, run.directory(), run.path));
      TRY(check_replaceable(disk_, run.directory(), run.partial()));
      TRY(check_not_own_file(disk_, run.directory(), run.path, run.data_dir));
      run.file = TRY(disk_.open(run.partial(), port::OpenMode::kTruncate, 0600));
    }
    TRY(run.file->append(run.bytes));
    run.written += run.bytes.size();
    if (!run.last && run.written - run.synced < kSyncEveryBytes) return {};
    TRY(run.file->sync());
    run.synced = run.written;
    if (!run.last) return {};
    TRY(disk_.rename(run.partial(), run.path));
    TRY(disk_.sync_directory(run.directory()));
    return run.schedule ? run.schedule->prune(disk_, run.cluster) : Result<>();
  }

  BackupDesk& desk_;
  port::Disk& disk_;
  std::unique_ptr<Run> run_;
  Result<> result_;
};

BackupDesk::BackupDesk(ControlServer& control, port::Disk& disk) : control_(control), disk_(disk) {}

BackupDesk::~BackupDesk() {
  close();
}

void BackupDesk::open(Parts parts) {
  const Parts& own = parts_.emplace(std::move(parts));
  timer_ = own.clock.timer(*this);
  revocation_timer_ = own.clock.timer(*this);
  subscription_ += own.store.subscribe({this, &BackupDesk::on_change});
  follow_settings();
}

void BackupDesk::on_change(const api::Change& change) {
  if (parts_ && cluster::is_new_revocation(change, parts_->clock.trusted()) &&
      !revocation_timer_->armed())
    revocation_timer_->arm(parts_->clock.now() + kRevocationDelay);
  if (parts_ && parts_->config.backup_interval.empty() &&
      cluster::is_settings_record(*change.after))
    follow_settings();
}

void BackupDesk::follow_settings() {
  if (!parts_) return;
  const Parts& own = *parts_;
  const std::string interval =
      cluster::stored_setting(own.store, cluster::kClusterBackupInterval).value_or("");
  if (std::exchange(cluster_interval_, interval) == interval) return;
  schedule_ = BackupSchedule::of(own.config, own.node_name, interval);
  last_scheduled_.reset();
  finding_last_.cancel();
  if (!schedule_) {
    if (condition_) condition_->set({});
    return timer_->disarm();
  }
  timer_->arm(own.clock.now() + schedule_->least_delay());
  const auto find = [&disk = disk_, schedule = *schedule_, now = own.clock.wall(),
                     cluster = own.store.membership().cluster()] {
    return std::pair(schedule.newest(disk, cluster), schedule.first_delay(disk, now));
  };
  const auto remember = [this](const std::pair<std::optional<Written>, Duration>& found) {
    const auto& [newest, delay] = found;
    // A file that is damaged, or from before a recovery, is no reason to wait.
    if (!newest || last_scheduled_ || !parts_) return;
    if (queue_.empty()) timer_->arm(parts_->clock.now() + delay);
    last_backup.set({}, Duration{newest->time.ns});
    last_scheduled_.emplace(*newest);
  };
  job_queue().submit(finding_last_, port::make_job(port::IfCancelled::kSkip, find, remember));
}

// With a schedule, the condition stays as it was until the next backup.
void BackupDesk::report_through(api::Client& client) {
  if (!parts_) return;
  condition_ = std::make_unique<cluster::NodeCondition>(client, parts_->clock, parts_->node_name,
                                                        "BackupFailed");
  if (!schedule_) condition_->set({});
}

void BackupDesk::close() {
  condition_.reset();
  writing_.cancel();
  finding_last_.cancel();
  confirmation_.cancel();
  subscription_.cancel();
  cluster_interval_.reset();
  timer_.reset();
  revocation_timer_.reset();
  stream_.reset();
  parts_.reset();
}

bool BackupDesk::take(uint64_t token, const std::vector<std::string>& words) {
  if (asks_for_json(words, "backup")) {
    control_.answer(token, schedule_json());
    return true;
  }
  if (words.empty() || words.size() > 2 || !parts_) return false;
  const bool streams = words[0] == kBackupStream;
  if (!streams && words[0] != "backup") return false;
  if (streams && words.size() == 2) {
    control_.answer(token, stream_ ? stream_->next(words[1]) : backup_stream_ended());
  } else if (!streams && words.size() == 1) {
    const std::string local = schedule_ ? join({"scheduled backup: ", schedule_line(), "\n"}) : "";
    control_.answer(token, local + parts_->repository.status_line());
  } else if (!streams && (!words[1].starts_with('/') || words[1].ends_with('/'))) {
    control_.answer(token, fail(Code::kBadRequest,
                                "invalid backup path: expected the absolute path of a file"));
  } else if (queue_.size() >= kQueueMax) {
    control_.answer(token, fail(Code::kConflict, "too many backups are queued; try again later"));
  } else {
    enqueue({token, streams ? std::string(kStreamPath) : words[1]});
  }
  return true;
}

std::string BackupDesk::schedule_line() const {
  if (!last_scheduled_) return "none yet";
  const Result<Written>& last = *last_scheduled_;
  if (!last) return "FAILED: " + last.error().message;
  return join({"wrote ", last->path, ", ", std::to_string(last->bytes), " bytes"});
}

std::string BackupDesk::schedule_json() const {
  json::Tree tree;
  const json::Node schedule = tree.make_object();
  schedule.set("enabled", schedule_.has_value());
  schedule.set_null("last");
  schedule.set_null("error");
  if (!last_scheduled_) return json::write(schedule);
  if (const Result<Written>& written = *last_scheduled_) {
    const json::Node last = schedule.object("last");
    last.set("file", written->path);
    last.set("sizeBytes", static_cast<int64_t>(written->bytes));
    last.set("created", rfc3339(written->time));
  } else {
    schedule.set("error", written.error().message);
  }
  return json::write(schedule);
}

// While a scheduled backup is queued, the timer is its deadline: a disk that hangs returns no
// error.
void BackupDesk::on_alarm(port::Timer& timer) {
  if (&timer == revocation_timer_.get()) return back_up_revocations();
  if (std::ranges::any_of(queue_, [](const Request& each) { return each.path.empty(); }))
    return report_failure(fail(Code::kTimeout, "it has not finished within 10 minutes"));
  timer_->arm(parts_->clock.now() + kRetryAfter);
  enqueue({});
}

// One that has begun may lack the last revocation, but one that waits will have it.
void BackupDesk::back_up_revocations() {
  const bool waits = !queue_.empty() &&
                     std::any_of(queue_.begin() + 1, queue_.end(),
                                 [](const Request& each) { return each.path == kRevocationPath; });
  if (!waits) enqueue({0, std::string(kRevocationPath)});
}

void BackupDesk::report_failure(const Error& error) {
  LOG(kError, "daemon: scheduled backup failed", kv("error", error.message));
  last_scheduled_.emplace(error);
  if (condition_) condition_->set("the scheduled backup failed: " + error.message);
}

void BackupDesk::enqueue(Request request) {
  queue_.push_back(std::move(request));
  if (queue_.size() == 1) start_next();
}

// With a quorum, the backup waits until this server has every acknowledged write.
void BackupDesk::start_next() {
  if (queue_.empty() || !parts_) return;
  if (parts_->store.membership().standing().leader == raft::kNobody)
    return on_confirmed(fail(Code::kUnavailable, "no leader"));
  confirmation_ = parts_->store.confirm({this, &BackupDesk::on_confirmed});
  if (!confirmation_.is_pending()) on_confirmed({});
}

// The keys are read on the queue that saves them, so the backup has all files of one moment.
void BackupDesk::on_confirmed(const Result<>& outcome) {
  const auto read = [&disk = disk_, config = parts_->config] {
    return cluster::read_cluster_files(disk, config);
  };
  const auto next = [this, outcome](Result<cluster::ClusterFiles> files) {
    begin(outcome, std::move(files));
  };
  parts_->queues.queue(port::QueueName::kNodeState)
      .submit(writing_, port::make_job(port::IfCancelled::kSkip, read, next));
}

void BackupDesk::begin(const Result<>& confirmed, Result<cluster::ClusterFiles> files) {
  auto run = std::make_unique<Run>();
  run->token = queue_.front().token;
  run->path = queue_.front().path;
  if (run->path.empty() && !schedule_) {  // It was turned off meanwhile.
    queue_.pop_front();
    return start_next();
  }
  if (run->path.empty()) run->schedule = schedule_;
  if (run->path == kRevocationPath) {
    run->path.clear();
    run->schedule = BackupSchedule::after_revocations(parts_->config, parts_->node_name);
  }
  if (run->path == kStreamPath) stream_.reset();
  if (!confirmed)
    run->notes =
        "this server has no quorum: the backup contains its local state and may lack the latest "
        "writes\n";
  if (Result<> opened = open_source(*run, std::move(files)); !opened)
    return end(*run, std::move(opened));
  if (run->path != kStreamPath) return go_on(std::move(run));
  stream_ = std::make_unique<BackupStream>(parts_->clock, std::move(run->source));
  control_.answer(run->token, join({stream_->id(), "\n", run->notes}));
  queue_.pop_front();
  start_next();
}

Result<> BackupDesk::open_source(Run& run, Result<cluster::ClusterFiles> files) {
  if (!parts_) return fail(Code::kUnavailable, "the server is stopping");
  run.data_dir = parts_->config.data_dir;
  run.began = parts_->clock.wall();
  run.cluster = parts_->store.membership().cluster();
  run.expected_bytes = parts_->store.figures().database_bytes;
  run.source = TRY(cluster::open_backup(parts_->store, parts_->vault, std::move(files)));
  if (parts_->vault.lacks_keys())
    run.notes +=
        "the backup lacks the CAs and signing keys: secrets.key, which encrypts them, does not "
        "exist yet\n";
  return {};
}

void BackupDesk::go_on(std::unique_ptr<Run> run) {
  Result<bool> more = run->source->next(run->bytes);
  if (!more) return end(*run, std::move(more).error());
  if (!*more) run->bytes.clear();
  run->last = !*more;
  if (!parts_) return;
  job_queue().submit(writing_, std::make_unique<WriteJob>(*this, std::move(run)));
}

void BackupDesk::end(Run& run, Result<> result) {
  if (!result && run.file != nullptr) {
    // Closing a file can block, too.
    auto discard = [&disk = disk_, file = std::move(run.file), path = run.partial()]() mutable {
      file.reset();
      return disk.remove(path);
    };
    job_queue().submit(
        port::make_job(port::IfCancelled::kRun, std::move(discard), [](const Result<>&) {}));
  }
  const std::string wrote = join({"wrote ", run.path, ", ", std::to_string(run.written), " bytes"});
  if (!run.schedule || !parts_) {
    control_.answer(run.token, result ? Result<std::string>(join({wrote, "\n", run.notes}))
                                      : std::move(result).error());
  } else if (!run.schedule->is_periodic()) {
    if (result)
      LOG(kInfo, "daemon: backup written after a revocation", kv("file", run.path));
    else
      LOG(kError, "daemon: the backup after a revocation failed",
          kv("error", result.error().message));
  } else if (result) {
    LOG(kInfo, "daemon: scheduled backup written", kv("file", run.path), kv("bytes", run.written));
    last_scheduled_.emplace(Written{run.path, run.written, run.began});
    last_backup.set({}, Duration{run.began.ns});
    if (condition_) condition_->set({});
    if (schedule_) timer_->arm(parts_->clock.now() + schedule_->interval(run.written));
  } else if (schedule_) {
    report_failure(result.error());
    timer_->arm(parts_->clock.now() + std::min(schedule_->interval(), kRetryAfter));
  }
  queue_.pop_front();
  start_next();
}

}  // namespace coracle::control
