// SPDX-License-Identifier: GPL-2.0-or-later
#include "manifests/controller/manifest_applier.h"

#include <algorithm>
#include <utility>

#include "base/bytes.h"
#include "base/log.h"
#include "base/search.h"
#include "manifests/controller/manifest_objects.h"
#include "port/jobs.h"

namespace coracle::cluster {

namespace {

constexpr Duration kManifestRetryWithoutQuorum = seconds(10);
// Until then an object may only be waiting for its kind or its namespace's ServiceAccount.
constexpr Duration kReportAfterBackOff = seconds(3);
constexpr int kLastApplyRank = 3;
constexpr std::string_view kDefaultNamespaceUsed = "ManifestWithoutNamespace";
constexpr std::string_view kPruneSkipped = "PruneSkipped";

}  // namespace

ManifestApplier::ManifestApplier(const Context& context,
                                 const Config& config,
                                 std::string node_name)
    : context_(context),
      node_name_(std::move(node_name)),
      scan_timer_(context.clock.timer(*this)) {
  if (!config.firmware_manifests.empty()) directories_.push_back(config.firmware_manifests);
  directories_.push_back(config.data_dir + "/manifests");
  for (const std::string& directory : directories_)
    watches_.push_back(context_.files.watch(directory, *this, port::WatchScope::kContents));
  subscription_ += context_.store.subscribe({this, &ManifestApplier::on_change});
  subscription_ +=
      context_.store.membership().subscribe_to_standing({this, &ManifestApplier::on_standing});
  wake();
}

ManifestApplier::~ManifestApplier() {
  stop();
}

void ManifestApplier::stop() {
  if (std::exchange(is_stopped_, true)) return;
  calls_.cancel();
  confirmation_.cancel();
  subscription_.cancel();
  watches_.clear();
  warnings_.reset();
  writer_.cancel();
  scan_timer_->disarm();
}

// --- What starts a pass

void ManifestApplier::wake() {
  is_pass_due_ = true;
  writer_.schedule_now();
}

void ManifestApplier::on_files_changed() {
  is_scan_due_ = true;
  writer_.continue_after({});
  wake();
}

void ManifestApplier::on_standing() {
  if (!scan_.files.empty() || has_failed_) wake();
}

void ManifestApplier::on_change(const api::Change& change) {
  const api::Kind* kind = &change.after->kind();
  const bool may_help = kind == &api::kCustomResourceDefinition || kind == &api::kNamespace ||
                        kind == &api::kServiceAccount;
  if (is_manifest_record(*change.after) || (may_help && has_failed_)) wake();
}

void ManifestApplier::scan_again_at(Mono time) {
  next_scan_ = std::min(time, next_scan_.value_or(time));
  scan_timer_->arm(*next_scan_);
}

void ManifestApplier::on_alarm(port::Timer&) {
  next_scan_.reset();
  is_scan_due_ = true;
  wake();
}

// One scan or pass runs at a time, and a pass with a failure counts as one failed write.
void ManifestApplier::begin_pass() {
  if (is_busy_ || !(is_pass_due_ || has_failed_)) return;
  if (std::exchange(is_scan_due_, false)) return scan();
  is_pass_due_ = has_failed_ = false;
  if (scan_.files.empty() && read_manifest_records(context_.store).empty()) return;
  is_busy_ = true;
  confirmation_ = context_.store.confirm({this, &ManifestApplier::on_confirmed});
  if (!confirmation_.is_pending()) on_confirmed({});
}

// Parsing a bundle of CustomResourceDefinitions would delay Raft's heartbeats.
void ManifestApplier::scan() {
  is_busy_ = true;
  const auto read = [&disk = context_.disk, directories = directories_] {
    return scan_manifests(disk, directories);
  };
  job_queue_->submit(scanning_,
                     port::make_job(port::IfCancelled::kSkip, read,
                                    [this](ManifestScan scan) { take_scan(std::move(scan)); }));
}

void ManifestApplier::take_scan(ManifestScan scan) {
  if (is_stopped_) return;
  is_busy_ = false;
  wake();
  if (is_scan_due_) return;  // a file has changed meanwhile, so this one may have been half written
  for (const std::string& problem : scan.problems) {
    if (std::ranges::count(scan_.problems, problem) == 0) report("InvalidManifest", problem);
  }
  std::erase_if(progress_, [&](const auto& each) {
    const auto file = scan.files.find(each.first);
    return file == scan.files.end() || file->second.digest != own_digest(each.first);
  });
  prune_delay_.observe(scan_, scan, context_.clock.now());
  if (scan.is_reachable)
    unreachable_backoff_.reset();
  else
    scan_again_at(context_.clock.now() + unreachable_backoff_.next());
  scan_ = std::move(scan);
  has_objects_ = true;
}

// --- A pass

// Removals are registered last, so that an object which moved to another file is never unclaimed.
void ManifestApplier::on_confirmed(const Result<>& outcome) {
  if (!outcome || servers().self.empty()) {
    has_failed_ = true;
    return end_pass(kManifestRetryWithoutQuorum);
  }
  for (const auto& [name, file] : scan_.files) {
    if (!file.digest.empty()) steps_.push_back({Action::kRegister, name});
  }
  for (const auto& [name, record] : read_manifest_records(context_.store)) {
    if (!scan_.files.contains(name) && record.servers.contains(servers().self) && may_prune(name))
      steps_.push_back({Action::kRegister, name});
  }
  steps_.push_back({Action::kPlan});
  run_steps();
}

void ManifestApplier::run_steps() {
  while (!steps_.empty()) {
    const Step step = steps_.front();
    if (run(step)) return;
    if (!steps_.empty()) steps_.pop_front();
  }
  end_pass();
}

void ManifestApplier::end_pass(Duration back_off_max) {
  ASSERT(is_busy_ && steps_.empty());
  is_busy_ = false;
  if (has_failed_)
    writer_.back_off(back_off_max);
  else
    writer_.continue_after({});
  if (is_pass_due_) writer_.schedule_now();
  if (is_pass_due_ || has_failed_) return;
  if (!next_scan_) progress_.clear();  // or a file that waits for pruning would be applied again
  reported_.clear();
  has_objects_ = false;
  for (auto& [name, file] : scan_.files)
    std::vector<api::ManifestObject>().swap(file.objects);
}

bool ManifestApplier::run(const Step& step) {
  switch (step.action) {
    case Action::kRegister:
      return register_file(step.file);
    case Action::kPlan:
      return plan_objects();
    case Action::kApply:
    case Action::kTryReplacement:
      return apply_object(step);
    case Action::kPrune:
      return prune(step.file);
    case Action::kDelete:
      LOG(kInfo, "cluster: pruning an object", kv("file", step.file),
          kv("kind", step.call.key.kind->name), kv("name", step.call.key.name));
      calls_ += context_.client.submit(step.call, {this, &ManifestApplier::on_answer});
      return true;
    case Action::kApplyAgain: {
      ManifestRecord record = read_manifest_record(context_.store, step.file);
      if (!record.is_applied) return false;
      record.apply_again();
      return write(record);
    }
    case Action::kFinish:
      return finish(step.file);
  }
  return false;
}

// True if they have to be read first, which ends the pass.
bool ManifestApplier::needs_objects() {
  if (has_objects_) return false;
  steps_.clear();
  is_scan_due_ = is_pass_due_ = true;
  return true;
}

bool ManifestApplier::may_prune(const std::string& file) {
  if (prune_delay_.is_over(file)) return true;
  if (const std::optional<Mono> due = prune_delay_.due(file)) scan_again_at(*due);
  return false;
}

// The objects are recorded before they are applied, so that none is lost track of.
bool ManifestApplier::register_file(const std::string& file) {
  const ManifestRecord before = read_manifest_record(context_.store, file);
  ManifestRecord record = with_own_digest(before, own_digest(file), servers());
  if (record == before) return false;
  if (record.generation != before.generation) {
    if (needs_objects()) return false;
    record.objects.merge(own_objects(file));
    progress_.erase(file);
  }
  return write(record);
}

bool ManifestApplier::plan_objects() {
  std::vector<std::string> pending;
  for (const auto& [name, record] : read_manifest_records(context_.store)) {
    const bool is_unreadable = scan_.files.contains(name) && own_digest(name).empty();
    if (record.is_applied || record.digest != own_digest(name) || is_unreadable) continue;
    if (!record.digest.empty() && needs_objects()) return false;
    pending.push_back(name);
    Progress& progress = progress_[name];
    if (progress.generation != record.generation) progress.applied.clear();
    progress.generation = record.generation;
    progress.has_failed = progress.has_written = false;
  }
  for (int rank = 0; rank <= kLastApplyRank; ++rank) {
    for (const std::string& name : pending) {
      const auto file = scan_.files.find(name);
      for (size_t i = 0; file != scan_.files.end() && i < file->second.objects.size(); ++i) {
        if (apply_rank(file->second.objects[i]) == rank && !progress_[name].applied.contains(i))
          steps_.push_back({Action::kApply, name, i});
      }
    }
  }
  for (const std::string& name : pending)
    steps_.push_back({Action::kPrune, name});
  return false;
}

bool ManifestApplier::apply_object(const Step& step) {
  const ManifestFile& file = scan_.files[step.file];
  if (read_manifest_record(context_.store, step.file).digest != file.digest) return false;
  ASSERT(step.object < file.objects.size());
  Result<api::Call> call = apply_call(context_.store, step.file, file.objects[step.object]);
  if (!call) {
    fail_step(step, call.error());
    return false;
  }
  if (step.action == Action::kTryReplacement) {
    calls_ +=
        context_.client.try_replacement(std::move(*call), {this, &ManifestApplier::on_answer});
    return true;
  }
  // `helm template -n` leaves the namespace out of many charts' objects.
  const api::ManifestObject& object = file.objects[step.object];
  if (object.ns.empty() && !call->key.ns.empty() &&
      (contains(object.json, R"(:"Helm")") || contains(object.json, R"(chart":")")) &&
      reported_.insert(join({file.path, kDefaultNamespaceUsed, file.digest})).second)
    report(kDefaultNamespaceUsed, join({file.path, ": ", object.kind, " \"", object.name,
                                        "\" of a Helm chart has no namespace and goes to "
                                        "\"default\"; to choose one, begin the file with \"",
                                        api::kNamespaceComment, " NAME\""}));
  progress_[step.file].has_written = true;
  calls_ += context_.client.apply(std::move(*call), "coracle-manifests",
                                  {this, &ManifestApplier::on_answer});
  return true;
}

// While any file is unreadable, nobody knows whether it has taken over a dropped object.
bool ManifestApplier::prune(const std::string& file) {
  const Progress& progress = progress_[file];
  ManifestRecord record = read_manifest_record(context_.store, file);
  if (record.version == 0) return false;
  if (record.digest != own_digest(file)) {
    // Another server has taken over, and a write from here may have come after its own.
    record.apply_again();
    record.objects.merge(own_objects(file));
    return progress.has_written && write(record);
  }
  if (progress.has_failed || record.is_applied || record.generation != progress.generation)
    return false;
  PrunePlan plan =
      plan_prune(context_.store, read_manifest_records(context_.store), file, own_objects(file));
  if ((!plan.deletions.empty() || !plan.kept.empty()) && !may_prune(file)) return false;
  for (const std::string& kept : plan.kept) {
    const std::string message = join({file, ": ", kept});
    if (reported_.insert(message).second) report(kPruneSkipped, message);
  }
  std::vector<Step> steps;
  for (api::Call& call : plan.deletions)
    steps.push_back({Action::kDelete, file, 0, std::move(call)});
  for (const std::string& other : plan.other_files)
    steps.push_back({Action::kApplyAgain, other});
  steps.push_back({Action::kFinish, file});
  steps_.insert(steps_.begin() + 1, steps.begin(), steps.end());
  return false;
}

bool ManifestApplier::finish(const std::string& file) {
  const Progress& progress = progress_[file];
  ManifestRecord record = read_manifest_record(context_.store, file);
  if (record.version == 0) return false;
  if (record.digest != own_digest(file)) {
    record.apply_again();  // the new version may define what was just deleted
    return write(record);
  }
  if (progress.has_failed || record.is_applied || record.generation != progress.generation)
    return false;
  record.is_applied = true;
  record.objects = own_objects(file);
  if (!record.digest.empty())
    LOG(kInfo, "cluster: applied a manifest", kv("file", file),
        kv("objects", record.objects.size()));
  return write(record);
}

bool ManifestApplier::write(const ManifestRecord& record) {
  written_over_ = record.version;
  calls_ +=
      context_.client.submit(write_manifest_record(record), {this, &ManifestApplier::on_answer});
  return true;
}

void ManifestApplier::on_answer(Result<api::ObjectRef> answer) {
  ASSERT(is_busy_ && !steps_.empty());
  const Step step = std::move(steps_.front());
  steps_.pop_front();
  if (answer && step.action == Action::kApply) progress_[step.file].applied.insert(step.object);
  if (answer && step.action == Action::kTryReplacement) {
    LOG(kInfo, "cluster: replacing an object", kv("file", step.file),
        kv("kind", step.call.key.kind->name), kv("name", step.call.key.name));
    steps_.push_front({Action::kDelete, step.file, 0, step.call});
  }
  if (answer || (step.action == Action::kDelete && answer.error().code == Code::kNotFound))
    return run_steps();
  const Code code = answer.error().code;
  const bool is_record = step.action != Action::kApply && step.action != Action::kDelete &&
                         step.action != Action::kTryReplacement;
  const bool has_lost_race = code == Code::kConflict || code == Code::kAlreadyExists;
  if (is_record && has_lost_race) {
    steps_.push_front(step);  // with the record as it is now
    if (read_manifest_record(context_.store, step.file).version != written_over_)
      return run_steps();
  }
  if (step.action == Action::kApply && begin_replacement(step, answer.error())) return run_steps();
  fail_step(step, answer.error());
  if (is_record || code == Code::kUnavailable || code == Code::kTimeout) steps_.clear();
  run_steps();
}

// The next pass creates the new object.
bool ManifestApplier::begin_replacement(const Step& step, const Error& refusal) {
  const ManifestFile& file = scan_.files[step.file];
  if (read_manifest_record(context_.store, step.file).digest != file.digest) return false;
  std::optional<api::Call> deletion =
      replacing_deletion(context_.store, file.objects[step.object], refusal);
  if (!deletion) return false;
  has_failed_ = progress_[step.file].has_failed = true;
  steps_.push_front({Action::kTryReplacement, step.file, step.object, std::move(*deletion)});
  return true;
}

void ManifestApplier::fail_step(const Step& step, const Error& error) {
  has_failed_ = progress_[step.file].has_failed = true;
  const bool is_final = error.code == Code::kInvalid || error.code == Code::kBadRequest;
  if (!is_final && writer_.backoff_delay() < kReportAfterBackOff) return;
  std::string subject = join({step.file, ": cannot write its record"});
  if (step.action == Action::kDelete)
    subject = join(
        {step.file, ": cannot delete ", step.call.key.kind->name, " \"", step.call.key.name, "\""});
  if (step.action == Action::kApply || step.action == Action::kTryReplacement) {
    const ManifestFile& file = scan_.files[step.file];
    const api::ManifestObject& object = file.objects[step.object];
    subject = join({file.path, ": line ", std::to_string(object.line), ": cannot apply ",
                    object.kind, " \"", object.name, "\""});
  }
  // The cause may differ in each attempt, as a webhook's does.
  if (reported_.insert(subject + own_digest(step.file)).second)
    report("FailedApplyManifest", join({subject, ": ", error.message}));
}

void ManifestApplier::report(std::string_view reason, const std::string& message) {
  if (reason == kPruneSkipped)
    LOG(kWarn, "cluster: an object of a manifest was not pruned", kv("error", message));
  else if (reason == kDefaultNamespaceUsed)
    LOG(kWarn, "cluster: a manifest names no namespace", kv("error", message));
  else
    LOG(kWarn, "cluster: cannot apply a manifest", kv("error", message));
  if (!warnings_) warnings_ = std::make_unique<NodeWarnings>(context_.client, context_.clock);
  warnings_->add(node_name_, reason, message);
}

std::string ManifestApplier::own_digest(const std::string& file) const {
  const auto found = scan_.files.find(file);
  return found == scan_.files.end() ? std::string() : found->second.digest;
}

std::set<ManifestObjectId> ManifestApplier::own_objects(const std::string& file) const {
  std::set<ManifestObjectId> ids;
  const auto found = scan_.files.find(file);
  if (found == scan_.files.end()) return ids;
  for (const api::ManifestObject& object : found->second.objects)
    ids.insert(id_of(object));
  return ids;
}

// Not by name: a server that was reflashed or restored has not removed the files that it lacks.
ManifestServers ManifestApplier::servers() const {
  const store::Membership& membership = context_.store.membership();
  ManifestServers servers;
  for (const store::Member& member : membership.members()) {
    const std::string key = join(
        {member.name, "/", std::to_string(member.id), "/", std::to_string(membership.cluster())});
    if (member.id == membership.standing().self) servers.self = key;
    servers.members.insert(key);
  }
  return servers;
}

}  // namespace coracle::cluster
