// SPDX-License-Identifier: GPL-2.0-or-later
// Where other Pods hold one of the static addresses that a Pod asks for.
#pragma once

#include <cstdint>
#include <set>
#include <string>

#include "scheduler/board.h"

namespace coracle::scheduler {

class HeldAddresses {
 public:
  HeldAddresses(const Board& board, const Shape& pod);

  bool are_held_for(const BoardNode& node) const {
    return is_everywhere_ || nodes_.contains(node.id);
  }
  bool lacks_definition() const { return is_unknown_; }
  const std::string& description() const { return description_; }  // of the first one

 private:
  std::set<uint32_t> nodes_;
  bool is_everywhere_ = false;
  bool is_unknown_ = false;
  std::string description_;
};

}  // namespace coracle::scheduler
