// SPDX-License-Identifier: GPL-2.0-or-later
#include "update/node/updater.h"

#include "api/writer.h"
#include "base/backoff.h"
#include "base/bytes.h"
#include "base/log.h"
#include "update/node/bundle_origin.h"
#include "update/node/device_commands.h"
#include "update/node/slot_records.h"

namespace coracle::node {
namespace {

constexpr Duration kUpdateProgressInterval = seconds(30);
constexpr Duration kUpdateRetrySoonMax = seconds(10);
constexpr Duration kNeighbourSilence = seconds(3);  // Those that wait ask more often.
constexpr Duration kRebootDelayMax = minutes(5);
constexpr int kInterruptedInstallRetries = 10;  // about a quarter of an hour
constexpr const char* kTrialLog = "/var/lib/rauc/last-update.log";

bool is_over(const api::UpdateOrder& order) {
  return order.step == api::UpdateStep::kNone || order.step == api::UpdateStep::kDone;
}

}  // namespace

// Alternates between storing the report and taking a step, while the node has an update.
class Updater::Session final : port::Alarm {
 public:
  explicit Session(Updater& owner) : owner_(owner), clock_(owner.ports_.clock) {
    progress_.boot_id = owner.options_.boot_id;
    progress_.install_retries = kInterruptedInstallRetries;
  }
  ~Session() { runner_->interrupt(); }
  Session(const Session&) = delete;
  Session& operator=(const Session&) = delete;

  bool run(const api::Object& node, api::UpdateOrder order);  // false: nothing is left to do
  bool share(std::string_view digest, SharedBundle& out);

 private:
  friend class StepJob;

  void take_order(api::UpdateOrder order);
  bool store_report(const api::Object& node);
  bool delays_reboot();
  void on_step_done(UpdateProgress& progress, UpdateWait wait);
  void on_alarm(port::Timer& timer) override;

  Updater& owner_;
  port::Clock& clock_;
  api::UpdateOrder order_;
  Mono ordered_at_;
  UpdateProgress progress_;

  bool is_confirmed_ = false;     // A write has shown that the Node is no outdated copy.
  uint64_t written_version_ = 0;  // of the Node, at the last write
  api::Writer writer_{owner_.client_,
                      clock_,
                      {{milliseconds(500), seconds(30)}, "node: cannot report the firmware update"},
                      [this] { clock_.at_turn_end(owner_); }};

  bool is_step_due_ = true;
  bool is_interrupted_ = false;
  Backoff step_backoff_{seconds(1), minutes(5)};
  std::unique_ptr<port::Timer> step_timer_ = clock_.timer(*this);  // In a step: for its progress.
  std::shared_ptr<port::PluginRunner> runner_ = owner_.programs_.new_runner();
  std::unique_ptr<port::InterruptibleQueue> queue_;
  port::JobHandle step_;

  PullRole role_ = PullRole::kNone;
  Mono shared_until_;
  std::shared_ptr<const void> bundle_in_use_ = std::make_shared<bool>();
};

// One step on the real device. It has copies of all that run() needs.
class Updater::StepJob final : public port::Job, UpdateDevice {
 public:
  explicit StepJob(Session& session)
      : Job(port::IfCancelled::kSkip),
        session_(session),
        disk_(session.owner_.ports_.disk),
        worker_(session.queue_->context()),
        runner_(session.runner_),
        options_(session.owner_.options_),
        order_(session.order_),
        progress_(session.progress_) {}

  void run() override { wait_ = take_update_step(order_, progress_, *this); }
  void done() override { session_.on_step_done(progress_, wait_); }

 private:
  struct Installation {
    std::string slot;
    std::string fingerprint;
  };

  Result<BootSlots> read_slots() override {
    for (const char* directory : {"/etc", "/run", "/usr/lib"}) {  // RAUC's order
      if (const Result<std::string> config =
              disk_.read_file(join({directory, "/rauc/system.conf"})))
        return commands_.read_slots(*config);
    }
    return commands_.read_slots({});
  }

  // RAUC keeps no status for some kinds of slots, so the firmware's own version counts too.
  Result<Installation> read_installation() {
    const std::string status = TRY(commands_.read_detailed_status());
    const BootSlots slots = TRY(parse_rauc_status(status));
    const Result<std::string> release = disk_.read_file("/etc/os-release");
    return Installation{slots.booted, installation_details(status) +
                                          std::to_string(release ? crc32c(*release) : 0)};
  }

  Result<std::optional<SlotRecord>> read_record() override {
    if (!disk_.stat(options_.records_file)) return std::optional<SlotRecord>();
    const Installation booted = TRY(read_installation());
    return read_slot_record(disk_, options_.records_file, booted.slot, booted.fingerprint);
  }

  Result<> write_record(const SlotRecord& record) override {
    const Installation booted = TRY(read_installation());
    return write_slot_record(disk_, options_.records_file, booted.slot, booted.fingerprint, record);
  }

  Result<> perform(DeviceAction action) override {
    if (action == DeviceAction::kDownload) return download();
    if (action == DeviceAction::kRemoveBundles) return disk_.remove_tree(options_.directory);
    return commands_.perform(action, bundle_path(options_.directory, order_.attempt.digest));
  }

  std::string read_trial_log() override {
    const Result<std::string> text = disk_.read_file(kTrialLog, 4096);
    return std::string(text ? trim(*text) : "");
  }

  void on_role(PullRole role) {
    call_on_loop([&] { session_.role_ = role; });
  }

  Result<> download() {
    FetchSettings settings;
    PeerAccess peers;
    Wall now;
    const bool is_wanted = call_on_loop([&] {
      const Updater& owner = session_.owner_;
      settings = owner.images_.fetch_settings();
      if (owner.peers_ != nullptr) peers = owner.peers_->peer_access();
      now = session_.clock_.trusted();
    });
    if (!is_wanted) return fail(Code::kUnavailable, "interrupted");
    const StorePaths paths{options_.directory};
    SpaceGuard space(disk_, paths.root, settings.reserve);
    const ImportContext context{disk_, worker_, paths, space};
    BundleFile file(context, order_.attempt.digest);
    if (TRY(file.open())) return {};
    if (TRY(fetch_bundle_from_peers(file, peers, {this, &StepJob::on_role}))) return {};
    return fetch_bundle_from_origin(file, order_.source, settings.access, now);
  }

  Session& session_;  // only on the loop
  port::Disk& disk_;
  port::JobContext& worker_;
  const std::shared_ptr<port::PluginRunner> runner_;
  const UpdateOptions options_;
  const api::UpdateOrder order_;
  UpdateProgress progress_;
  DeviceCommands commands_{*runner_, options_.search_path, options_.run_directory};
  UpdateWait wait_ = UpdateWait::kForOrder;
};

bool Updater::Session::run(const api::Object& node, api::UpdateOrder order) {
  if (order.text() != order_.text()) take_order(std::move(order));
  if (!store_report(node) || step_.is_pending()) return true;
  queue_.reset();
  if (!is_step_due_) return step_timer_->armed() || !is_over(order_);
  if (delays_reboot()) return true;
  is_step_due_ = is_interrupted_ = false;
  queue_ = owner_.ports_.queues.create_interruptible("update");
  queue_->submit(step_, std::make_unique<StepJob>(*this));
  step_timer_->arm(clock_.now() + kUpdateProgressInterval);
  return true;
}

// A download ends at once if it is no longer wanted. RAUC is never interrupted.
void Updater::Session::take_order(api::UpdateOrder order) {
  if (step_.is_pending() && !progress_.report.is_changing_slots() &&
      (order.attempt != order_.attempt || order.source != order_.source)) {
    queue_->interrupt();
    is_interrupted_ = true;
  }
  order_ = std::move(order);
  ordered_at_ = clock_.now();
  is_step_due_ = true;
  step_backoff_.reset();
}

// True once the Node has the report.
bool Updater::Session::store_report(const api::Object& node) {
  if (writer_.is_writing()) return false;
  const std::string stored = api::update_annotation(node, api::kUpdateReportAnnotation);
  if (!is_confirmed_) progress_.report = api::UpdateReport::parse(stored);
  const std::string text = progress_.report.text();
  if (is_confirmed_ && text == stored) return true;
  if (writer_.is_paused() && node.version() == written_version_) return false;
  written_version_ = node.version();
  writer_.submit(
      api::update_annotation_call(node, api::kUpdateReportAnnotation, text),
      [this](const Result<api::ObjectRef>& answer) { is_confirmed_ = is_confirmed_ || answer; });
  return false;
}

// Neighbours that still copy the bundle would otherwise download it again.
bool Updater::Session::delays_reboot() {
  const Mono now = clock_.now();
  if (order_.step != api::UpdateStep::kReboot ||
      progress_.report.state != api::UpdateState::kInstalled ||
      now - ordered_at_ > kRebootDelayMax ||
      (bundle_in_use_.use_count() == 1 && now >= shared_until_))
    return false;
  step_timer_->arm(now + seconds(1));
  return true;
}

void Updater::Session::on_step_done(UpdateProgress& progress, UpdateWait wait) {
  role_ = PullRole::kNone;
  step_timer_->disarm();
  clock_.at_turn_end(owner_);
  if (is_interrupted_) return;
  const bool has_advanced = progress.report.state != progress_.report.state;
  progress_ = std::move(progress);
  if (has_advanced) {
    LOG(kInfo, "node: firmware update", kv("state", api::update_state_name(progress_.report.state)),
        kv("error", progress_.report.problem));
    is_step_due_ = true;
    step_backoff_.reset();
  } else if (wait != UpdateWait::kForOrder) {
    const bool is_soon = wait == UpdateWait::kRetrySoon;
    step_timer_->arm(clock_.now() +
                     (is_soon ? step_backoff_.next(kUpdateRetrySoonMax) : step_backoff_.next()));
  }
}

void Updater::Session::on_alarm(port::Timer& timer) {
  clock_.at_turn_end(owner_);
  if (!step_.is_pending()) {
    is_step_due_ = true;
  } else if (progress_.report.state == api::UpdateState::kDownloading) {
    progress_.report.received_mib = static_cast<int64_t>(queue_->progress() >> 20);
    if (queue_->progress() > 0) progress_.report.problem.clear();
    timer.arm(clock_.now() + kUpdateProgressInterval);
  }
}

bool Updater::Session::share(std::string_view digest, SharedBundle& out) {
  if (digest.empty() || digest != order_.attempt.digest) return false;
  shared_until_ = clock_.now() + kNeighbourSilence;
  out.path = bundle_path(owner_.options_.directory, digest);
  out.offer.role = role_;
  out.offer.bytes_done = queue_ ? queue_->progress() : 0;
  out.in_use = bundle_in_use_;
  return true;
}

Updater::Updater(api::Client& client,
                 const ImagePorts& ports,
                 port::PluginHost& programs,
                 const NodeImages& images,
                 UpdateOptions options)
    : client_(client),
      ports_(ports),
      programs_(programs),
      images_(images),
      options_(std::move(options)) {
  if (ports_.disk.stat(options_.directory)) session_ = std::make_unique<Session>(*this);
  subscription_ += client_.subscribe({this, &Updater::on_change});
  ports_.clock.at_turn_end(*this);
}

Updater::~Updater() = default;

bool Updater::share(std::string_view digest, SharedBundle& out) {
  return session_ && session_->share(digest, out);
}

void Updater::on_change(const api::Change& change) {
  if (&change.after->kind() == &api::kNode && change.after->name() == options_.node_name)
    ports_.clock.at_turn_end(*this);
}

void Updater::on_turn_end() {
  const api::ObjectRef node = client_.state().get(api::kNode, {}, options_.node_name);
  if (!node) return;
  api::UpdateOrder order =
      api::UpdateOrder::parse(api::update_annotation(*node, api::kUpdateOrderAnnotation));
  if (!session_) {
    if (is_over(order) && api::update_annotation(*node, api::kUpdateReportAnnotation).empty())
      return;
    session_ = std::make_unique<Session>(*this);
  }
  if (!session_->run(*node, std::move(order))) session_.reset();
}

}  // namespace coracle::node
