// SPDX-License-Identifier: GPL-2.0-or-later
// The directories in <data>/storage that no volume of this node points to. A power cut after a move
// leaves them, and so does an import on another node. But after the cluster state was restored,
// one may be the only copy of its claim. So it is set aside only if it is proven to be obsolete.
#pragma once

#include <optional>
#include <string>

#include "storage/api/volume_facts.h"
#include "storage/node/local/kept_store.h"

namespace coracle::node {

enum class StrayVerdict : uint8_t {
  kOldCopy,    // The volume has had other data since.
  kDeleted,    // The claim was deleted.
  kNewerCopy,  // It is newer than the cluster's state.
  kOtherCopy,  // The volume is on another node, and the order of the two copies is not known.
  kOrphaned,   // The state has no such volume.
};

struct StrayCopy {
  std::string name;  // of the directory, which is also its ID for `coracle volume`
  StrayVerdict verdict = StrayVerdict::kOrphaned;
  DirectoryOwner owner;
  std::string host;  // where the volume is

  bool is_obsolete() const { return verdict <= StrayVerdict::kDeleted; }
  std::string_view reason() const;
};

// `name` is an entry of <data>/storage. Nothing: it is in use, or no volume's, or that is unknown.
std::optional<StrayCopy> find_stray_copy(const KeptStore& store,
                                         VolumeFactsSource& source,
                                         const std::string& name);
// Fails if a transfer is about to use it, or it is mounted.
Result<> check_stray_is_unused(const KeptStore& store, const std::string& name);

}  // namespace coracle::node
