// SPDX-License-Identifier: GPL-2.0-or-later
// The progress of a partial pull. Its total work is not known beforehand, so the figure only
// approaches the blob's size. It must keep moving, or the site's other nodes stop waiting.
#pragma once

#include "archive/source.h"
#include "port/job_context.h"

namespace coracle::node {

class PartialProgress {
 public:
  PartialProgress(port::JobContext& worker, port::Extent span) : worker_(worker), span_(span) {}
  void add(size_t bytes) {
    work_ += bytes;
    const double share = static_cast<double>(work_) / static_cast<double>(work_ + span_.size);
    worker_.set_progress(span_.offset +
                         static_cast<uint64_t>(share * static_cast<double>(span_.size)));
  }

 private:
  port::JobContext& worker_;
  port::Extent span_;  // of the blob in the image's bytes
  uint64_t work_ = 0;
};

}  // namespace coracle::node
