// SPDX-License-Identifier: GPL-2.0-or-later
#include "storage/node/local/kept_sweep.h"

#include <algorithm>

#include "base/bytes.h"
#include "base/log.h"
#include "base/sort.h"
#include "port/may_exist.h"
#include "storage/node/volumes/directory_size.h"

namespace coracle::node {
namespace {

constexpr Duration kClockSavePeriod = minutes(60);
constexpr Duration kOtherDiskPoll = minutes(1);  // The evictor watches only the data disk.
constexpr Duration kAbsentDiskPatience = kKeptFor * 30;
constexpr uint64_t kNegligibleBytesMax = 1024 * 1024;
constexpr size_t kReportedStraysMax = 64;

std::vector<std::string> or_none(Result<std::vector<std::string>> names) {
  return names ? std::move(*names) : std::vector<std::string>();
}

class Sweep {
 public:
  Sweep(const KeptStore& store, VolumeFactsSource& host, const SweepTask& task)
      : store_(store),
        disk_(store.disk()),
        host_(host),
        task_(task) {}
  SweepOutcome run();

 private:
  void take_stray(const std::string& name);
  Result<> keep_stray(const StrayCopy& copy);
  void remove_unused_owner_files();
  void replace_lost_records();
  void sweep_records();
  void advance_clock(Mono now, Duration latest_record);
  Result<> sweep_record(KeptRecord& record);
  bool lacks_directory(const KeptRecord& record);
  bool can_relieve(const KeptRecord& record, const std::string& path) const;
  bool must_give_way(const KeptRecord& record, const std::string& path, bool is_on_data_disk) const;
  void look_again(Duration after);

  const KeptStore& store_;
  port::Disk& disk_;
  VolumeFactsSource& host_;
  const SweepTask& task_;
  SweepOutcome outcome_;
  uint64_t new_ids_ = 0;
  KeptClock clock_;
  bool is_hourly_ = false;
};

SweepOutcome Sweep::run() {
  for (const std::string& id : or_none(store_.pins())) {
    if (!host_.is_transfer_source(id)) static_cast<void>(store_.unpin(id));
  }
  if (task_.looks_for_strays) {
    for (const std::string& name : or_none(disk_.list(store_.storage_directory())))
      take_stray(name);
    remove_unused_owner_files();
    replace_lost_records();
  }
  sweep_records();
  return std::move(outcome_);
}

void Sweep::take_stray(const std::string& name) {
  std::optional<StrayCopy> copy = find_stray_copy(store_, host_, name);
  if (!copy) return;
  if (copy->is_obsolete()) {
    if (const Result<> kept = keep_stray(*copy); !kept) {
      LOG(kWarn, "node: cannot set an old copy of a claim aside", kv("directory", name),
          kv("error", kept.error().message));
      outcome_.has_mounted_stray = true;
      return;
    }
  }
  if (copy->host.empty() || copy->verdict == StrayVerdict::kDeleted) return;
  // A newer copy comes first, because its claim waits for it.
  std::vector<StrayCopy>& strays = outcome_.strays;
  strays.insert(copy->verdict == StrayVerdict::kNewerCopy ? strays.begin() : strays.end(),
                std::move(*copy));
  if (strays.size() > kReportedStraysMax) strays.pop_back();
}

Result<> Sweep::keep_stray(const StrayCopy& copy) {
  TRY(check_stray_is_unused(store_, copy.name));
  TRY(store_.keep(copy.name, {.id = kept_id(task_.random + new_ids_++),
                              .reason = std::string(copy.reason()),
                              .owner = copy.owner,
                              .home = store_.storage_directory(),
                              .kept_at = task_.date}));
  if (copy.verdict != StrayVerdict::kOldCopy) return {};
  DirectoryOwner owner = copy.owner;
  owner.moved_to = copy.host;
  return disk_.replace_file(owner_file(store_.data_directory(), copy.name), owner.text(), 0600);
}

// The storage directory may be a disk that is not mounted now, so only the files of data that are
// known to have left go.
void Sweep::remove_unused_owner_files() {
  for (const std::string& name : or_none(disk_.list(owner_file(store_.data_directory(), "")))) {
    if (port::may_exist(disk_, join({store_.storage_directory(), "/", name}))) continue;
    const std::string path = owner_file(store_.data_directory(), name);
    const std::optional<DirectoryOwner> owner = read_owner_file(disk_, path);
    const VolumePlace place = host_.facts_of(name).place;
    if (place == VolumePlace::kReleased ||
        (place == VolumePlace::kAbsent && (!owner || !owner->moved_to.empty())))
      static_cast<void>(disk_.remove(path));
  }
}

// Without a record the data would be neither listed nor ever deleted.
void Sweep::replace_lost_records() {
  for (const bool is_image : {false, true}) {
    KeptRecord record{
        {},
        "Unknown",
        {},
        is_image ? store_.data_directory() + kReplicasDirectory : store_.storage_directory()};
    record.kept_at = task_.date;
    record.is_image = is_image;
    for (const std::string& name :
         or_none(disk_.list(join({record.home, "/", kPrivateDirectory})))) {
      record.id = name.substr(name.find('-') + 1);
      record.id.resize(std::min(record.id.size(), record.id.find('.')));
      if (name.starts_with("kept-") && is_kept_id(record.id) && !store_.read(record.id))
        static_cast<void>(store_.write(record));
    }
  }
}

// The oldest come first, so that they give way first.
void Sweep::sweep_records() {
  std::vector<std::pair<Duration, std::string>> order;
  Duration latest;
  for (std::string& id : or_none(store_.ids())) {
    const Result<KeptRecord> record = store_.read(id);
    if (!record) continue;
    latest = std::max(latest, record->since.value_or(Duration{}));
    order.emplace_back(record->since.value_or(Duration{INT64_MAX}), std::move(id));
  }
  const std::optional<Mono> now = order.empty() ? std::nullopt : host_.now();
  if (!now) return;
  advance_clock(*now, latest);
  sort(order, [](const auto& a, const auto& b) { return a.first < b.first; });
  for (const auto& [since, id] : order) {
    Result<KeptRecord> record = store_.read(id);
    const Result<> swept = record ? sweep_record(*record) : Result<>();
    if (!swept && is_hourly_)
      LOG(kWarn, "node: cannot check or delete kept data", kv("id", id),
          kv("error", swept.error().message));
  }
  look_again(clock_.saved + kClockSavePeriod - clock_.reading);
  outcome_.clock = clock_;
}

void Sweep::advance_clock(Mono now, Duration latest_record) {
  const std::string path = store_.file("clock");
  if (task_.clock) {
    clock_ = *task_.clock;
    clock_.reading = clock_.reading + (now - clock_.read_at);
  } else {
    const Result<std::string> text = disk_.read_file(path);
    const Duration saved = seconds(text ? parse_signed(trim(*text)).value_or(0) : 0);
    clock_.reading = clock_.saved = std::max(saved, latest_record);
    is_hourly_ = true;
  }
  clock_.read_at = now;
  if (clock_.reading - clock_.saved < kClockSavePeriod) return;
  clock_.saved = clock_.reading;
  is_hourly_ = true;
  static_cast<void>(
      disk_.replace_file(path, std::to_string(clock_.reading.seconds()) + "\n", 0600));
}

Result<> Sweep::sweep_record(KeptRecord& record) {
  const bool is_new = !record.since;
  const bool is_remote = !record.share.source.empty();
  const Duration age = clock_.reading - record.since.value_or(clock_.reading);
  if (is_remote && !is_new && !is_hourly_) return {};
  const Result<KeptHome> home = store_.open_home(record);
  if (home && store_.is_half_removed(record, *home)) return store_.remove(record, *home);
  const bool has_data = home && home->has_data(record);
  if (has_data && record.reason == kKeptDeleted && lacks_directory(record)) {
    LOG(kInfo, "node: a deleted claim has returned with a restore, and gets its data back",
        kv("claim", join({record.owner.ns, "/", record.owner.claim})));
    TRY(home->tree->rename(record.path(), record.owner.volume));
    TRY(disk_.sync_directory(home->path));
    return store_.remove(record, *home);
  }
  const bool is_on_data_disk =
      has_data && !is_remote &&
      TRY(home->tree->stat("")).file_system == TRY(disk_.stat(store_.file(""))).file_system;
  const bool is_measured_now = has_data && !record.bytes;
  if (is_measured_now) {
    DirectorySize size;
    add_size(*home->tree, record.path(), size);
    record.bytes = size.bytes;
  }
  if (has_data && must_give_way(record, home->path, is_on_data_disk)) {
    TRY(store_.remove(record, *home));
    LOG(kWarn, "node: deleted kept data to free disk space", kv("id", record.id),
        kv("claim", join({record.owner.ns, "/", record.owner.claim})));
    return {};
  }
  if (has_data && age >= kKeptFor && !lacks_directory(record)) return store_.remove(record, *home);
  // keep() may not have renamed the data yet, and another disk may be unmounted.
  if (!has_data &&
      age >= (record.home == store_.storage_directory() && !is_remote ? kKeptFor
                                                                      : kAbsentDiskPatience))
    return disk_.remove(store_.file(record.id));
  if (has_data && !is_remote) {
    outcome_.has_spare = outcome_.has_spare || (is_on_data_disk && can_relieve(record, home->path));
    if (!is_on_data_disk) look_again(kOtherDiskPoll);
    if (age < kKeptFor) look_again(kKeptFor - age);
  }
  if (!is_new && !is_measured_now) return home ? Result<>() : home.error();
  if (is_new) record.since = clock_.reading;
  return store_.write(record);
}

// Its volume is on this node but has no directory, as after a restore. These data may be all that
// is left of it.
bool Sweep::lacks_directory(const KeptRecord& record) {
  const std::string& volume = record.owner.volume;
  return record.home == store_.storage_directory() && record.share.source.empty() &&
         !port::may_exist(disk_, join({record.home, "/", volume})) &&
         host_.facts_of(volume).place == VolumePlace::kHere;
}

bool Sweep::can_relieve(const KeptRecord& record, const std::string& path) const {
  const Result<port::Space> space = disk_.space(path);
  return space && record.bytes.value_or(0) >= std::min(space->total / 1000, kNegligibleBytesMax);
}

// No Pod is evicted for another disk, so that one may get much fuller first.
bool Sweep::must_give_way(const KeptRecord& record,
                          const std::string& path,
                          bool is_on_data_disk) const {
  const Result<port::Space> space = disk_.space(path);
  if (!space) return false;
  const uint64_t factor = is_on_data_disk ? 1 : 10;
  Supplies supplies{};
  if (can_relieve(record, path))
    supplies[static_cast<size_t>(Signal::kStorage)] = {space->total, space->available * factor};
  supplies[static_cast<size_t>(Signal::kInodes)] = {space->inodes, space->inodes_free * factor};
  return !shortages(task_.eviction, supplies).empty();
}

void Sweep::look_again(Duration after) {
  outcome_.again_after = std::min(outcome_.again_after.value_or(after), after);
}

}  // namespace

SweepOutcome sweep_kept_data(const KeptStore& store,
                             VolumeFactsSource& host,
                             const SweepTask& task) {
  return Sweep(store, host, task).run();
}

std::string kept_id(uint64_t random) {
  std::string bytes;
  put_u64(bytes, random);
  return hex(bytes.substr(0, 6));
}

}  // namespace coracle::node
