// SPDX-License-Identifier: GPL-2.0-or-later
#include "storage/node/local/stray_copies.h"

#include "base/bytes.h"
#include "node/disk/mount_table.h"
#include "storage/api/data_history.h"

namespace coracle::node {
namespace {

// Release 0.2.0 renamed a directory that was in the way of a transfer to VOLUME.old-ID.
constexpr std::string_view kDisplacedSuffix = ".old-";

StrayVerdict judge_directory(const VolumeFacts& facts, const std::optional<DirectoryOwner>& saved) {
  if (facts.place == VolumePlace::kReleased) return StrayVerdict::kDeleted;
  const bool has_left = saved && !saved->moved_to.empty();
  if (facts.place == VolumePlace::kAbsent)
    return has_left && saved->reclaim_policy == "Delete" ? StrayVerdict::kDeleted
                                                         : StrayVerdict::kOrphaned;
  const api::CopyAge age =
      saved ? api::age_of_copy(saved->history, facts.node, facts.history) : api::CopyAge::kUnknown;
  if (age == api::CopyAge::kOlder) return StrayVerdict::kOldCopy;
  return age == api::CopyAge::kNewer && !has_left ? StrayVerdict::kNewerCopy
                                                  : StrayVerdict::kOtherCopy;
}

}  // namespace

std::string_view StrayCopy::reason() const {
  constexpr std::string_view kReasons[] = {kKeptOldCopy, kKeptDeleted, "NewerCopy", "OtherCopy",
                                           "Orphaned"};
  return kReasons[static_cast<size_t>(verdict)];
}

std::optional<StrayCopy> find_stray_copy(const KeptStore& store,
                                         VolumeFactsSource& source,
                                         const std::string& name) {
  const std::string volume = name.substr(0, name.find('.'));
  const bool is_displaced =
      std::string_view(name).substr(volume.size()).starts_with(kDisplacedSuffix);
  if (!name.starts_with("pvc-") || name.find('/') != std::string::npos ||
      (name != volume && !is_displaced))
    return std::nullopt;
  const VolumeFacts facts = source.facts_of(volume);
  if (facts.place == VolumePlace::kUnknown || (facts.place == VolumePlace::kHere && !is_displaced))
    return std::nullopt;
  const Result<port::FileStat> found =
      store.disk().stat(join({store.storage_directory(), "/", name}));
  if (!found || found->type != port::FileType::kDirectory || source.has_other_volume(name))
    return std::nullopt;
  const std::optional<DirectoryOwner> saved =
      read_owner_file(store.disk(), owner_file(store.data_directory(), volume));
  StrayCopy copy{name, judge_directory(facts, saved), saved.value_or(DirectoryOwner()), facts.host};
  const bool has_volume = facts.place >= VolumePlace::kHere;
  if (is_displaced) copy.verdict = has_volume ? StrayVerdict::kOtherCopy : StrayVerdict::kDeleted;
  copy.owner.volume = volume;
  if (!facts.claim.empty()) {
    copy.owner.ns = facts.ns;
    copy.owner.claim = facts.claim;
  }
  return copy;
}

Result<> check_stray_is_unused(const KeptStore& store, const std::string& name) {
  TRY(store.check_not_pinned(name));
  return check_not_mounted(store.disk(), join({store.storage_directory(), "/", name}));
}

}  // namespace coracle::node
