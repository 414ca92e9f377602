// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/api/record.h"

#include <gtest/gtest.h>

namespace coracle::node {
namespace {

TEST(PodRecord, KeepsThatThePodWasRejected) {
  PodRecord record;
  record.uid = "1";
  record.ns = "default";
  record.name = "web";
  for (const bool is_rejected : {false, true}) {
    record.is_rejected = is_rejected;
    const Result<PodRecord> read = parse_record(record_text(record));
    ASSERT_TRUE(read);
    EXPECT_EQ(read->is_rejected, is_rejected);
  }
}

}  // namespace
}  // namespace coracle::node
