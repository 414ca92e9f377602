// SPDX-License-Identifier: GPL-2.0-or-later
// Some kinds are settings that other writes or plans read in full, such as the quotas of a
// namespace. Their number is limited, so that they cannot slow down all those others.
#pragma once

#include "apiserver/exchange.h"
#include "budget/pool.h"

namespace coracle::apiserver {

Result<> limit_consulted_objects(Parts& parts, Request& request);  // of a create

// The tree of a stored object that a write reads, and the charge for it.
class ConsultedObject {
 public:
  // A small request may meet a large object, so this fails as check_free_memory() does.
  Result<json::Node> parse(const Parts& parts, const Request& request, const api::Object& object);
  void charge(const Parts& parts, size_t bytes);

 private:
  budget::Reservation memory_;
  json::Tree tree_;
};

// Visits the trees of those objects whose text contains `mark`.
Result<> for_each_consulted(const Parts& parts,
                            const Request& request,
                            const api::Kind& kind,
                            std::string_view mark,
                            Callback<json::Node> visit);

}  // namespace coracle::apiserver
