// SPDX-License-Identifier: GPL-2.0-or-later
// ConfigMaps used as registers by several users, whose history must be linearizable. Besides GET,
// the reads are the answers that never reach the log: a write that changes nothing, a dry run, 404
// and 409.
#pragma once

#include <array>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "tests/sim/linear.h"
#include "tests/sim/servers/user.h"

namespace coracle::sim {

class Registers {
 public:
  explicit Registers(const UserContext& context) : context_(context) {}
  std::unique_ptr<User> make_user();
  void judge() const;
  uint64_t answered() const { return answered_; }

 private:
  class Writer;
  struct Register {
    std::vector<Operation> history;
    // As some user saw it last. The users share this, so that they aim at the newest value.
    uint64_t value = 0;
    std::string version;
  };
  const UserContext context_;
  std::array<Register, 2> registers_;
  uint64_t last_value_ = 0;
  uint64_t answered_ = 0;
};

}  // namespace coracle::sim
