// SPDX-License-Identifier: GPL-2.0-or-later
// The steps of a transfer that a node may record.
#include "api/pod/volume_transfer.h"

#include <gtest/gtest.h>

#include "api/pod/claims.h"
#include "base/bytes.h"

namespace coracle::api {
namespace {

json::Node volume_with(json::Tree& tree, const VolumeTransfer& transfer) {
  write_transfer(tree.make_object(), transfer);
  if (!transfer.locks_volume()) tree.root()["metadata"]["annotations"].remove(kVolumeLocked);
  return tree.root();
}

bool may_record(const VolumeTransfer& before, const VolumeTransfer& after, std::string_view node) {
  json::Tree trees[2];
  return is_step_of_target(volume_with(trees[0], before), volume_with(trees[1], after), node);
}

TEST(VolumeTransferRecord, OnlyTheTargetAdvancesItAndNeverCommitsIt) {
  constexpr int kPhases = static_cast<int>(TransferPhase::kUnknown) + 1;
  std::string allowed;
  for (int i = 0; i < kPhases * kPhases; ++i) {
    const VolumeTransfer before{TransferKind::kMove, static_cast<TransferPhase>(i / kPhases), "01",
                                "a", "b"};
    VolumeTransfer after = before;
    after.phase = static_cast<TransferPhase>(i % kPhases);
    if (may_record(before, after, "b"))
      allowed += join({phase_name(before.phase), ">", phase_name(after.phase), " "});
    EXPECT_FALSE(may_record(before, after, "a"));
    after.to = "c";
    EXPECT_FALSE(may_record(before, after, "b") || may_record(before, after, "c"));
  }
  EXPECT_EQ(allowed,
            "Copying>Stopping Copying>Failed Stopping>Copying Stopping>Verified Stopping>Failed "
            "Installing>Installed ");
}

TEST(VolumeTransferRecord, AnIdThatIsNoFileNameMakesItUnknown) {
  for (const char* id : {"", "../x", "old"}) {
    json::Tree tree;
    const VolumeTransfer written{TransferKind::kMove, TransferPhase::kCopying, id, "a", "b"};
    EXPECT_EQ(transfer_of(volume_with(tree, written)).phase, TransferPhase::kUnknown);
  }
}

}  // namespace
}  // namespace coracle::api
