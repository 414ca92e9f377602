// SPDX-License-Identifier: GPL-2.0-or-later
// Opens a store's files, and creates them at the first start.
#include <algorithm>
#include <utility>

#include "base/error_reason.h"
#include "base/log.h"
#include "store/backup/fence.h"
#include "store/backup/reset.h"
#include "store/disk/damage.h"
#include "store/disk/file_check.h"
#include "store/disk/rebuild.h"
#include "store/replicated_store.h"

namespace coracle::store {
namespace {

// The state that a cluster begins with counts as a snapshot of one entry: newcomers can never
// replay their way to it, so they get the members with a snapshot.
constexpr raft::EntryId kBeginning{1, 1};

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

// `parts` has no open files yet.
Result<std::unique_ptr<ReplicatedStore>> open_files(StoreParts parts) {
  const StoreOptions options = parts.options;
  port::Disk& disk = parts.disk;
  const std::string path = TRY(current_state(options.directory, disk).with("open store"));
  const LogOptions ring{options.directory + "/log",
                        options.segment_bytes != 0 ? options.segment_bytes : limits::kSegmentBytes,
                        options.segments != 0 ? options.segments : limits::kSegments};
  parts.path = path;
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
    TRY(check_no_repair_requested(options.directory, disk).with("open store"));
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
  Result<> started = store->start(*applied);
  if (const std::optional<Error>& damage = store->database_damage()) started = *damage;
  TRY(std::move(started).with("open store"));
  store->keep_reserve();
  return store;
}

// The others can replace a member only if they are a majority without it.
bool others_can_replace(const StoreOptions& options, port::Disk& disk) {
  if (options.transport == nullptr) return false;
  const Result<Joining> remains = read_remains(options.directory, disk);
  if (!remains) return true;  // A rebuild would fail.
  return std::ranges::count_if(remains->members, [&](const Member& member) {
           return member.id != remains->member && member.role == MemberRole::kVoter;
         }) >= 2;
}

}  // namespace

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
  const auto open = [&](bool was_rebuilt) {
    return open_files({{},
                       nullptr,
                       nullptr,
                       nullptr,
                       {},
                       options,
                       vault,
                       clock,
                       disk,
                       log_queue,
                       database_queue,
                       was_rebuilt});
  };
  Result<std::unique_ptr<ReplicatedStore>> store = open(false);
  if (store || !has_reason(store.error(), kDatabaseDamaged) || others_can_replace(options, disk))
    return store;
  LOG(kError, "store: rebuilding the database", kv("error", store.error().message));
  if (const Result<> rebuilt = rebuild_database(options.directory, disk); !rebuilt)
    return fail(Code::kCorrupt,
                join({store.error().message, "; it cannot be rebuilt: ", rebuilt.error().message}));
  return open(true);
}

}  // namespace coracle::store
