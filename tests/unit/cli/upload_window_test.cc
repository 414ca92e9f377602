// SPDX-License-Identifier: GPL-2.0-or-later
#include "cli/remote/upload_window.h"

#include <algorithm>
#include <deque>

#include <gtest/gtest.h>

namespace coracle::cli {
namespace {

// An endless upload over a link with a queue, in steps of a millisecond.
class SimulatedUpload {
 public:
  struct Outcome {
    size_t delivered = 0;
    size_t longest_queue = 0;
  };
  explicit SimulatedUpload(size_t latency_ms) : receipts_(latency_ms) {}

  Outcome run(size_t bytes_per_ms, int length_ms) {
    Outcome outcome;
    for (int i = 0; i < length_ms; ++i) {
      now_ = now_ + milliseconds(1);
      if (const size_t bytes = window_.available(); bytes > 0) {
        window_.on_sent(bytes, now_);
        queued_ += bytes;
      }
      outcome.longest_queue = std::max(outcome.longest_queue, queued_);
      const size_t passed = std::min(queued_, bytes_per_ms);
      queued_ -= passed;
      outcome.delivered += passed;
      unreported_ += passed;
      receipts_.push_back(unreported_ / api::kInputReceiptBytes);
      unreported_ %= api::kInputReceiptBytes;
      window_.on_receipts(receipts_.front(), now_);
      receipts_.pop_front();
    }
    return outcome;
  }

 private:
  UploadWindow window_;
  Mono now_;
  std::deque<size_t> receipts_;
  size_t queued_ = 0;
  size_t unreported_ = 0;
};

TEST(UploadWindow, FillsALinkWithLessThanASecondOfQueueAlsoAfterAStall) {
  for (const size_t rate : {32U, 1000U, 10'000U}) {
    for (const size_t latency : {1U, 100U, 700U}) {
      SCOPED_TRACE(testing::Message() << rate << " kB/s, " << latency << " ms");
      SimulatedUpload upload(latency);
      EXPECT_LT(upload.run(rate, 30'000).longest_queue, rate * 1000);
      upload.run(0, 60'000);
      upload.run(rate, 2000);
      EXPECT_LT(upload.run(rate, 30'000).longest_queue, rate * 1000);
      EXPECT_EQ(upload.run(rate, 10'000).delivered, rate * 10'000);
    }
  }
}

TEST(UploadWindow, ShrinksWhenTheLinkSlowsDown) {
  SimulatedUpload upload(50);
  upload.run(1000, 10'000);
  upload.run(32, 60'000);
  EXPECT_LT(upload.run(32, 10'000).longest_queue, 32'000U);
}

}  // namespace
}  // namespace coracle::cli
