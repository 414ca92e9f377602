// SPDX-License-Identifier: GPL-2.0-or-later
// What one HTTP request takes of the budget while the API server has it: a place among the requests
// in progress, and memory. The request's bytes and the unsent answer are charged by http.
#pragma once

#include "apiserver/exchange.h"
#include "budget/pool.h"

namespace coracle::apiserver {

// What a list starts with: the rows that it has read, and a chunk of its answer.
inline constexpr size_t kListBytes = 96 * 1024;

// Whose share pays for a user's requests.
budget::Owner owner_of(const Parts& parts, const User& user, std::string_view address);

// A function that returns kDone has made the request wait. The pipeline runs it again from the
// start once it has got what it waited for, or the request fails with 429.
class Charges final : budget::Waiter {
 public:
  Charges(Parts& parts, Exchange& exchange) : parts_(parts), exchange_(exchange) {}

  Result<Next> admit();                   // once the user is known
  Next reserve();                         // for what the stages after this one will allocate
  void hold_trees();                      // The trees turned out larger than their texts suggested.
  void hold_proposal(size_t text_bytes);  // The trees are freed.
  void keep_for_stream();                 // It lasts, and is no longer a request in progress.
  void leave_place() { place_.close(); }

  const budget::Owner& owner() const { return owner_; }

 private:
  Result<Next> reserve_for_target();
  size_t work_bytes() const;
  Next request(budget::Reservation& reservation, size_t bytes);
  void on_granted(budget::Reservation&) override;
  void on_refused(budget::Reservation&, const Error& why) override;

  Parts& parts_;
  Exchange& exchange_;
  budget::Owner owner_;
  budget::Reservation place_;
  budget::Reservation work_{budget::Purpose::kWork};
  budget::Reservation stream_;
  size_t schema_bytes_ = 0;  // the part of work_ for a schema that the request has to parse
};

}  // namespace coracle::apiserver
