// SPDX-License-Identifier: GPL-2.0-or-later
// Which connection of a full listener gives way to a new one.
#pragma once

#include <cstddef>
#include <map>
#include <string_view>
#include <utility>

namespace coracle::budget {

// Chooses from the address that has most connections, so that one address displaces only its own.
template <class Connection>
class BusiestAddress {
 public:
  // `address` must stay valid. Connections are added in the order in which they should give way.
  void add(std::string_view address, Connection& connection) {
    Tally& tally =
        tallies_.try_emplace(address, Tally{0, tallies_.size(), &connection}).first->second;
    ++tally.count;
    if (tally.count > most_.count || (tally.count == most_.count && tally.order < most_.order))
      most_ = tally;
  }
  Connection* first() const { return most_.first; }  // null if none was added

 private:
  struct Tally {
    size_t count = 0;
    size_t order = 0;
    Connection* first = nullptr;
  };
  std::map<std::string_view, Tally> tallies_;
  Tally most_;
};

}  // namespace coracle::budget
