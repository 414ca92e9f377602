// SPDX-License-Identifier: GPL-2.0-or-later
// Opening, first starts, recovery, orderly stops.
#include <algorithm>
#include <utility>

#include "base/bytes.h"
#include "base/error_reason.h"
#include "base/log.h"
#include "base/tooth.h"
#include "port/may_exist.h"
#include "store/backup/fence.h"
#include "store/backup/reset.h"
#include "store/disk/damage.h"
#include "store/disk/file_check.h"
#include "store/replicated_store.h"
#include "store/unavailable.h"

namespace coracle::store {
namespace {

// The state that a cluster begins with counts as a snapshot of one entry: newcomers can never
// replay their way to it, so they get the members with a snapshot.
constexpr raft::EntryId kBeginning{1, 1};

uint64_t mixed(uint64_t value) {
  value += 0x9e3779b97f4a7c15u;
  value = (value ^ (value >> 30)) * 0xbf58476d1ce4e5b9u;
  value = (value ^ (value >> 27)) * 0x94d049bb133111ebu;
  return value ^ (value >> 31);
}

// Numbers of this life: rising, far from those of another one, and far from the top.
uint64_t first_number(uint64_t entropy) {
  return bites(Tooth::kNumbersReused) ? 1 : (mixed(entropy) >> 2) + 1;
}

}  // namespace

ReplicatedStore::ReplicatedStore(Parts parts)
    : parts_(std::move(parts)),
      reserve_(parts_.disk, parts_.options.directory + kReserveFile),
      install_room_(parts_.disk, parts_.options.directory + kInstallRoomFile),
      vault_(parts_.vault),
      state_(parts_.clock, *parts_.reader, vault_),
      flusher_({parts_.writer, state_.memtable(), *parts_.log, parts_.clock, parts_.database_queue,
                pins_, reserve_, parts_.disk, parts_.options},
               *this),
      raft_log_(*parts_.log),
      proposer_({parts_.clock, state_, flusher_, *parts_.log, appender_},
                {parts_.identity.member, first_number(parts_.options.entropy)}),
      reads_(first_number(parts_.options.entropy + 1)),
      tick_timer_(parts_.clock.timer(*this)),
      lazy_timer_(parts_.clock.timer(*this)),
      campaign_timer_(parts_.clock.timer(*this)) {}

// Jobs under way point here: they are waited for, but nobody hears of them.
ReplicatedStore::~ReplicatedStore() {
  gone_ = true;
  if (parts_.options.transport != nullptr) parts_.options.transport->stop();
  parts_.clock.cancel_turn_end(*this);
  parts_.log_queue.drain();
  parts_.database_queue.drain();
  pins_->generation++;
}

Result<> ReplicatedStore::start(const Applied& applied) {
  std::optional<Roster> roster = Roster::decode(applied.roster);
  if (!roster) return fail(Code::kCorrupt, "the member list in the database is damaged");
  roster_ = std::move(*roster);
  last_applied_ = applied.last;
  TRY(open_vault());
  TRY(state_.start(applied.last.index));
  TRY(raft_log_.recover(applied));
  raft_log_.applied(applied.last);
  raft_log_.configured(roster_);
  TRY(open_core());
  appender_.emplace(
      Appender::Parts{*parts_.log, raft_log_, parts_.disk, parts_.log_queue, parts_.clock},
      static_cast<AppendListener&>(*this));
  const raft::Index found = raft_log_.last_index();
  recovered_end_ = found;
  leader_known_at_ = parts_.clock.now();
  TRY(apply_committed());
  if (sole_voter()) TRY(lead_alone());
  flusher_.consider();
  LOG(kInfo, "store: opened", kv("member", parts_.identity.member),
      kv("applied", last_applied_.index), kv("replayed", found - applied.last.index));
  if (parts_.options.transport == nullptr) return {};
  former_addresses_ = former_addresses(parts_.options.directory, parts_.disk);
  parts_.options.transport->start(*this);
  roster_changed();
  arm_tick();
  return {};
}

Result<> ReplicatedStore::open_core() {
  constexpr uint64_t kMessageBytes = 256 * 1024;
  constexpr uint64_t kUncommittedBytes = 4 * 1024 * 1024;
  constexpr uint64_t kUncommittedLeast = 1024 * 1024;
  const Timing& timing = parts_.options.timing;
  raft::Options options;
  options.id = parts_.identity.member;
  options.election_ticks = timing.election_ticks;
  options.heartbeat_ticks = timing.heartbeat_ticks;
  options.applied = last_applied_.index;
  options.async_storage = true;
  options.message_bytes_max =
      parts_.options.message_bytes != 0 ? parts_.options.message_bytes : kMessageBytes;
  options.applying_bytes_max = 512 * 1024;
  options.uncommitted_bytes_max =
      std::clamp(parts_.log->bytes() / 3, kUncommittedLeast, kUncommittedBytes);
  options.window = {64, 1024 * 1024};
  options.check_quorum = true;
  options.pre_vote = true;
  options.count_late_votes = true;
  options.step_down_on_removal = true;
  options.seed = mixed(parts_.options.entropy + 2);
  core_ = TRY(raft::Core::open(options, raft_log_, nullptr));
  return {};
}

// What is known to be committed, so that the configuration is at least the last one used here.
Result<> ReplicatedStore::apply_committed() {
  starting_ = true;
  while (last_applied_.index < core_->machine().log().committed()) {
    const raft::Index before = last_applied_.index;
    pump();
    parts_.database_queue.drain();
    if (!damage_.empty()) return fail(Code::kCorrupt, damage_);
    if (failed_) return fail(Code::kIo, "the disk failed");
    if (last_applied_.index == before)
      return with_reason(
          fail(Code::kCorrupt, "the log is damaged: a committed entry cannot be read"),
          kLogDamaged);
  }
  starting_ = false;
  return {};
}

// Nobody is served yet, so the loop may wait: everything in the log is committed by one more entry.
Result<> ReplicatedStore::lead_alone() {
  starting_ = true;
  give({.kind = raft::Input::Kind::kCampaign});
  for (;;) {
    pump();
    if (!damage_.empty()) return fail(Code::kCorrupt, damage_);
    if (failed_) return fail(Code::kIo, "the disk failed");
    const bool all = last_applied_.index == core_->machine().log().last_index();
    const bool leads_all = stance() == Stance::kLeading && all;
    if (leads_all && !(vault_.lacks_keys() && all_speak(Dialect::kSealed))) break;
    if (leads_all) make_key();                         // before the first Secret
    if (flusher_.full() && appender_->stuck()) break;  // goes on when there is room again
    parts_.log_queue.drain();
    parts_.database_queue.drain();
  }
  parts_.database_queue.drain();  // The first Secrets key is on disk when the server starts.
  starting_ = false;
  state_.drop_fresh();
  told_ = standing();
  return {};
}

api::ObjectRef ReplicatedStore::get(const api::Kind& kind,
                                    std::string_view ns,
                                    std::string_view name) const {
  Result<api::ObjectRef> found = find(kind, ns, name);
  return found ? std::move(*found) : api::ObjectRef();
}

Store::Figures ReplicatedStore::figures() const {
  Figures figures;
  figures.applied = state_.applied();
  figures.durable_applied = flusher_.durable();
  figures.appends = appender_->appends();
  figures.entries = entries_;
  figures.log_bytes = parts_.log->bytes();
  figures.database_bytes = flusher_.bytes_used();
  figures.database_capacity = flusher_.capacity();
  figures.damaged_rows = state_.damaged_rows();
  figures.damaged_log = raft_log_.damaged();
  figures.read_only = failed_ || flusher_.full();
  return figures;
}

Result<> ReplicatedStore::close() {
  closing_ = true;
  if (resumes_applying_) apply_waiting();
  const auto finished = [this] {
    const bool waits = sole_voter() && proposer_.in_flight() > 0;
    return proposer_.idle() && appender_->idle() && !waits;
  };
  for (int round = 0; !failed_ && !flusher_.full() && !finished(); ++round) {
    if (!sole_voter() && round > 0) break;  // the others may take long, or never answer
    propose_batch();
    pump();
    parts_.log_queue.drain();
    parts_.database_queue.drain();
  }
  const Error closing = unavailable("the store is closing");
  if (!failed_)
    proposer_.end(closing, fail(Code::kTimeout, "the store closed before the outcome was known"));
  desk_.end(closing);
  reads_.end(closing);
  if (parts_.options.transport != nullptr) parts_.options.transport->stop();
  proposer_.deliver_refusals();
  desk_.deliver();
  state_.deliver_changes();
  parts_.database_queue.drain();
  if (!installing_) flusher_.flush_all();
  parts_.database_queue.drain();
  if (failed_) return fail(Code::kIo, "the disk failed");
  if (!state_.memtable().clean())
    return fail(Code::kUnavailable, "the disk is full; the unflushed writes remain in the log");
  return {};
}

namespace {

// The names of the store's directory and of all above it must be as durable as what is in it; who
// made them, and whether that was synced, is unknown.
Result<> sync_directories(port::Disk& disk, std::string path) {
  for (;;) {
    TRY(disk.sync_directory(path));
    const size_t slash = path.rfind('/');
    if (slash == std::string::npos || path == "/") return {};
    path.resize(std::max<size_t>(slash, 1));
  }
}

// SQLite needs a little room to open its files, and must open on a full disk.
template <class Open>
auto open_with_reserve(const StoreOptions& options, port::Disk& disk, Open open)
    -> decltype(open()) {
  auto opened = open();
  const bool full = !opened && is_full(opened.error());
  return full && Reserve(disk, options.directory + kReserveFile).release() ? open()
                                                                           : std::move(opened);
}

// A directory that nothing is in yet: founds a cluster, or gets ready to be called.
Result<Applied> first_start(const StoreOptions& options, Writer& writer, Identity& identity) {
  Applied applied;
  Roster roster;
  if (options.joining) {
    identity = {options.joining->cluster, options.joining->member};
    roster = Roster::joining(identity.cluster, options.joining->members);
  } else {
    identity = {cluster_id(options.entropy), kFounder};
    Member founder = options.self;
    founder.id = kFounder;
    roster = Roster::founded(identity.cluster, std::move(founder));
    applied.last = kBeginning;
    applied.point.next_index = kBeginning.index + 1;
    applied.point.term = kBeginning.term;
  }
  applied.roster = roster.encode();
  TRY(writer.sync_commits(true));
  TRY(writer.begin());
  TRY(writer.set_identity(identity));
  TRY(writer.commit(applied));
  TRY(writer.sync_commits(false));
  return applied;
}

}  // namespace

// The state's file; others are what a crash left behind.
Result<std::string> current_state(const std::string& directory, port::Disk& disk) {
  const std::string pointer = directory + "/" + kCurrentFile;
  std::string name = kStateFiles[0];
  const bool has_pointer = port::may_exist(disk, pointer);
  if (has_pointer) name = TRY(disk.read_file(pointer));
  const auto exists = [&](const char* file) {
    return port::may_exist(disk, directory + "/" + file);
  };
  const bool first = exists(kStateFiles[0]);
  const bool second = exists(kStateFiles[1]);
  const bool known = name == kStateFiles[0] || name == kStateFiles[1];
  // Where the pointer is lost or damaged and there is one state, that one is meant.
  if (first != second && (!known || (second && !has_pointer))) {
    name = kStateFiles[first ? 0 : 1];
    TRY(disk.replace_file(pointer, name, 0600));
  } else if (!known) {
    return fail(Code::kCorrupt, join({pointer, " is damaged"}));
  } else if (first != second && !exists(name.c_str())) {
    return fail(Code::kCorrupt, join({pointer, " names ", name, ", which is missing"}));
  }
  for (const char* file : kStateFiles) {
    if (name != file) TRY(remove_database(disk, directory + "/" + file));
  }
  return directory + "/" + name;
}

uint64_t cluster_id(uint64_t entropy) {
  return mixed(entropy) | 1;
}

Result<> remove_database(port::Disk& disk, const std::string& path) {
  for (const char* suffix : {"", "-wal", "-shm", "-journal"})
    TRY(disk.remove(path + suffix));
  return {};
}

namespace {
// Not a global: its constructor would make every agent map the store's code.
Vault& no_vault() {
  static Vault vault;  // never changes
  return vault;
}
}  // namespace

Result<std::unique_ptr<Store>> open_store(const StoreOptions& options,
                                          port::Clock& clock,
                                          port::Disk& disk,
                                          port::JobQueue& log_queue,
                                          port::JobQueue& database_queue) {
  return open_store(options, no_vault(), clock, disk, log_queue, database_queue);
}

Result<> restore_store(const StoreOptions& options, port::Disk& disk, const std::string& file) {
  return restore_store(options, no_vault(), disk, file);
}

Result<std::unique_ptr<Store>> open_store(const StoreOptions& options,
                                          Vault& vault,
                                          port::Clock& clock,
                                          port::Disk& disk,
                                          port::JobQueue& log_queue,
                                          port::JobQueue& database_queue) {
  TRY(disk.make_directories(options.directory).with("open store"));
  if (reset_was_interrupted(options.directory, disk)) {
    LOG(kWarn, "store: completing an interrupted cluster reset");
    TRY(reset_store(options, vault, disk, {.now = clock.trusted()}).with("cluster reset"));
  }
  TRY(check_not_fenced(options.directory, disk));
  TRY(check_condemned(options.directory, disk).with("open store"));
  return std::unique_ptr<Store>(
      TRY(open_as_it_is(options, vault, clock, disk, log_queue, database_queue)));
}

Result<std::unique_ptr<ReplicatedStore>> open_as_it_is(const StoreOptions& options,
                                                       Vault& vault,
                                                       port::Clock& clock,
                                                       port::Disk& disk,
                                                       port::JobQueue& log_queue,
                                                       port::JobQueue& database_queue) {
  const std::string path = TRY(current_state(options.directory, disk).with("open store"));
  const LogOptions ring{options.directory + "/log",
                        options.segment_bytes != 0 ? options.segment_bytes : limits::kSegmentBytes,
                        options.segments != 0 ? options.segments : limits::kSegments};
  ReplicatedStore::Parts parts{path,  nullptr, nullptr,   nullptr,       {}, options, vault,
                               clock, disk,    log_queue, database_queue};
  parts.writer = TRY(open_with_reserve(options, disk, [&] {
                       return Writer::open(path, disk.sqlite_vfs());
                     }).with("open store"));
  std::optional<Applied> applied = TRY(parts.writer->applied().with("open store"));
  if (applied) TRY(check_segments(ring, *applied, disk).with("open store"));
  parts.log = TRY(Log::open(ring, disk).with("open store"));
  if (applied) {
    const auto identity = TRY(parts.writer->identity().with("open store"));
    if (!identity) return fail(Code::kCorrupt, "open store: the database has no identity");
    parts.identity = *identity;
    TRY(parts.writer->check_structure().with("open store"));
    parts.writer->release_memory();
    TRY(make_shrinkable(parts).with("open store"));
  } else if (!parts.log->pristine()) {
    return fail(Code::kCorrupt, "open store: the log exists but the database was lost");
  } else {
    applied = TRY(first_start(options, *parts.writer, parts.identity).with("open store"));
  }
  parts.reader = TRY(open_with_reserve(options, disk, [&] {
                       return Reader::open(parts.path, disk.sqlite_vfs());
                     }).with("open store"));
  TRY(sync_directories(disk, options.directory).with("open store"));
  auto store = std::make_unique<ReplicatedStore>(std::move(parts));
  TRY(store->start(*applied).with("open store"));
  store->keep_reserve();
  return store;
}

}  // namespace coracle::store
