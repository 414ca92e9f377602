// SPDX-License-Identifier: GPL-2.0-or-later
// Keeps pulls and loads from filling the disk: they fail while a reserve is still free, so that no
// Pod is evicted and the cluster's store stays writable.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "base/result.h"
#include "port/disk.h"

namespace coracle::node {

// Data that are kept only while nothing else needs their space.
class SpareSpace {
 public:
  // Deletes about `bytes` of them on the file system of `directory`. False: it deleted nothing.
  virtual bool free_space(const std::string& directory, uint64_t bytes) const = 0;

 protected:
  ~SpareSpace() = default;
};

struct SpaceReserve {
  uint64_t bytes = 0;
  uint64_t inodes = 0;
  std::shared_ptr<const SpareSpace> spare = {};  // It gives way before a write is refused.
};

// "731 B", "12.5 MiB".
std::string human_size(uint64_t bytes);

class SpaceGuard {
 public:
  SpaceGuard(port::Disk& disk, std::string directory, SpaceReserve reserve)
      : disk_(disk),
        directory_(std::move(directory)),
        reserve_(std::move(reserve)) {}
  // For a file system that nothing else needs: writes go on until it is full.
  static SpaceGuard without_reserve(port::Disk& disk, std::string directory) {
    SpaceGuard guard(disk, std::move(directory), {});
    guard.allowance_ = UINT64_MAX;
    return guard;
  }

  // Fails with kTooLarge unless this many bytes fit beside the reserve.
  Result<> require(uint64_t bytes);
  // Announces a write. The file system is asked only after each MiB.
  Result<> charge(uint64_t bytes);
  bool has_refused() const { return refused_; }

 private:
  port::Disk& disk_;
  std::string directory_;
  SpaceReserve reserve_;
  uint64_t allowance_ = 0;
  bool refused_ = false;
};

}  // namespace coracle::node
