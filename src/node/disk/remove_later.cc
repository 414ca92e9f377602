// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/disk/remove_later.h"

#include <memory>
#include <utility>

#include "base/log.h"
#include "port/jobs.h"

namespace coracle::node {

namespace {

class RemoveJob final : public port::Job {
 public:
  RemoveJob(port::Disk& disk, std::string path) : disk_(disk), path_(std::move(path)) {}
  void run() override { removed_ = disk_.remove_tree(path_); }
  void done() override {
    if (!removed_)
      LOG(kWarn, "node: cannot remove a directory", kv("error", removed_.error().message));
  }

 private:
  port::Disk& disk_;
  std::string path_;
  Result<> removed_;
};

}  // namespace

void remove_later(port::JobQueue& job_queue, port::Disk& disk, std::string path) {
  job_queue.submit(std::make_unique<RemoveJob>(disk, std::move(path)));
}

}  // namespace coracle::node
