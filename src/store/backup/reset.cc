// SPDX-License-Identifier: GPL-2.0-or-later
#include "store/backup/reset.h"

#include <algorithm>
#include <utility>

#include "base/bytes.h"
#include "base/tooth.h"
#include "store/backup/fence.h"
#include "store/backup/offline.h"
#include "store/disk/damage.h"
#include "store/replicated_store.h"

namespace coracle::store {
namespace {

constexpr const char* kMarkerFile = "/resetting";         // the former cluster's id, in decimal
constexpr Wall kVersionEpoch = unix_time(1'767'225'600);  // 2026-01-01
constexpr uint64_t kVersionsPerMillisecond = 1024;        // more than a cluster can use

// Where the former state ends.
struct Replayed {
  raft::EntryId last;
  raft::Term term = 0;
  Identity identity;
  std::vector<Member> members;
  uint64_t unconfirmed = 0;
};

uint64_t first_version(raft::Index last, uint64_t fenced_by, const RecoveryOptions& recovery) {
  const uint64_t known =
      std::max({last, recovery.earlier_first_version, first_version_of(fenced_by)});
  const auto elapsed_ms =
      static_cast<uint64_t>(std::max<int64_t>(0, (recovery.now - kVersionEpoch).ms()));
  return std::max(known + kVersionJump, elapsed_ms * kVersionsPerMillisecond);
}

Result<Replayed> replay(StoreOptions options,
                        Vault& vault,
                        port::Disk& disk,
                        std::span<const raft::Entry> more) {
  options.transport = nullptr;
  StoppedClock clock;
  InlineQueue log_queue;
  InlineQueue database_queue;
  const auto store = TRY(open_as_it_is(options, vault, clock, disk, log_queue, database_queue));
  const Membership& membership = store->membership();
  const Standing standing = membership.standing();
  std::vector<raft::Entry> entries = TRY(store->unapplied_entries());
  entries.insert(entries.end(), more.begin(), more.end());
  if (bites(Tooth::kRecoveryWithoutLogTail)) entries.clear();
  const std::string marker = std::to_string(membership.cluster()) + "\n";
  TRY(disk.replace_file(options.directory + kMarkerFile, marker, 0600));
  const raft::EntryId last = TRY(store->apply_unconfirmed(entries));
  return Replayed{last,
                  std::max(last.term, standing.term),
                  {membership.cluster(), standing.self},
                  membership.members(),
                  entries.size()};
}

// One transaction changes the identity, the members and the applied point.
Result<> found_cluster(const StoreOptions& options, port::Disk& disk, raft::EntryId first) {
  const Identity identity{recovered_cluster_id(first.index, options.entropy), kFounder};
  Member founder = options.self;
  founder.id = kFounder;
  Applied applied;
  applied.last = first;
  applied.point.next_index = first.index + 1;
  applied.point.term = first.term;
  applied.roster = Roster::founded(identity.cluster, std::move(founder)).encode();
  const std::string path = TRY(current_state(options.directory, disk));
  const auto writer = TRY(Writer::open(path, disk.sqlite_vfs()));
  TRY(writer->sync_commits(true));
  TRY(writer->begin());
  TRY(writer->set_identity(identity));
  return writer->commit(applied);
}

Result<RecoveryReport> rewrite_state(const StoreOptions& options,
                                     Vault& vault,
                                     port::Disk& disk,
                                     const RecoveryOptions& recovery) {
  const Replayed replayed = TRY(replay(options, vault, disk, recovery.entries));
  RecoveryReport report;
  report.last_version = replayed.last.index;
  report.unconfirmed_entries = replayed.unconfirmed;
  std::vector<std::string> addresses;
  for (const Member& member : replayed.members) {
    if (member.id == replayed.identity.member) continue;
    report.former_members.push_back(member.name);
    if (!member.addresses.empty()) addresses.push_back(member.addresses.front());
  }
  TRY(add_former_addresses(options.directory, std::move(addresses), disk));
  const uint64_t first =
      first_version(replayed.last.index, fenced_by(options.directory, disk), recovery);
  TRY(found_cluster(options, disk, {replayed.term + 1, first}));
  return report;
}

Result<> remove_former_files(const std::string& directory, port::Disk& disk) {
  TRY(disk.remove_tree(directory + "/log"));
  TRY(remove_condemnation(directory, disk));
  TRY(remove_fence(directory, disk));
  TRY(disk.sync_directory(directory));
  TRY(disk.remove(directory + kMarkerFile));
  return disk.sync_directory(directory);
}

// False if the reset has not begun, or has not changed the identity yet.
Result<bool> state_is_rewritten(const std::string& directory, port::Disk& disk, uint64_t cluster) {
  if (!reset_was_interrupted(directory, disk)) return false;
  const std::string path = directory + kMarkerFile;
  const std::optional<uint64_t> former = parse_unsigned(trim(TRY(disk.read_file(path))));
  if (!former) return fail(Code::kCorrupt, join({path, " is damaged: restore a backup"}));
  return *former != cluster;
}

// The operator has moved a damaged log away: the state alone is kept.
Result<> forget_missing_log(const StoreOptions& options, port::Disk& disk) {
  const std::string& directory = options.directory;
  const Result<port::FileStat> log = disk.stat(directory + "/log");
  if (log || log.error().code != Code::kNotFound) return {};
  const std::string path = TRY(current_state(directory, disk));
  const auto writer = TRY(Writer::open(path, disk.sqlite_vfs()));
  std::optional<Applied> applied = TRY(writer->applied());
  if (!applied) return {};
  // From here on this member must not vote under its former identity.
  TRY(condemn(directory, "the log was removed", disk));
  const raft::Term term = std::max(applied->point.term, applied->last.term);
  applied->point = {};
  applied->point.next_index = applied->last.index + 1;
  applied->point.term = term;
  TRY(writer->sync_commits(true));
  TRY(writer->begin());
  TRY(writer->commit(*applied));
  // A log that a power cut has left incomplete would count as damaged.
  TRY(Log::open({directory + "/log.new",
                 options.segment_bytes != 0 ? options.segment_bytes : limits::kSegmentBytes,
                 options.segments != 0 ? options.segments : limits::kSegments},
                disk));
  return disk.rename(directory + "/log.new", directory + "/log");
}

struct StateFacts {
  uint64_t cluster = 0;
  raft::Index applied = 0;
};

Result<StateFacts> read_state(const std::string& directory, port::Disk& disk) {
  Error none = fail(Code::kNotFound, join({directory, " contains no cluster state"}));
  const std::string path = TRY(current_state(directory, disk));
  if (!disk.stat(path)) return none;
  const auto writer = TRY(Writer::open(path, disk.sqlite_vfs()));
  const std::optional<Identity> identity = TRY(writer->identity());
  const std::optional<Applied> applied = TRY(writer->applied());
  if (!identity || !applied || applied->last.index == 0) return none;
  return StateFacts{identity->cluster, applied->last.index};
}

}  // namespace

bool reset_was_interrupted(const std::string& directory, port::Disk& disk) {
  return static_cast<bool>(disk.stat(directory + kMarkerFile));
}

Result<RecoveryReport> reset_store(const StoreOptions& options,
                                   Vault& vault,
                                   port::Disk& disk,
                                   const RecoveryOptions& recovery) {
  const std::string& directory = options.directory;
  const uint64_t cluster = TRY(read_state(directory, disk)).cluster;
  RecoveryReport report;
  if (!TRY(state_is_rewritten(directory, disk, cluster))) {
    TRY(forget_missing_log(options, disk));
    report = TRY(rewrite_state(options, vault, disk, recovery));
  }
  report.first_version = TRY(read_state(directory, disk)).applied;
  const std::string path = TRY(current_state(directory, disk));
  const auto reader = TRY(Reader::open(path, disk.sqlite_vfs()));
  report.objects = TRY(reader->count("/", "0"));
  TRY(remove_former_files(directory, disk));
  return report;
}

}  // namespace coracle::store
