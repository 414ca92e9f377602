// SPDX-License-Identifier: GPL-2.0-or-later
// The charge for a large object while a list or watch selects and formats it. It never waits, and
// ends with its scope, because nothing else runs meanwhile.
#pragma once

#include "apiserver/request_memory.h"
#include "apiserver/rest/selection.h"

namespace coracle::apiserver {

class FormattingCharge {
 public:
  // 429 if the daemon has no room for the tree. `is_parsed`: the format needs the whole tree.
  Result<> take(const Parts& parts,
                std::string_view text,
                const Selection& selection,
                bool is_parsed) {
    if (text.size() <= limits::kSliceBytes) return {};
    const size_t tree_bytes = estimated_tree_bytes(is_parsed ? text : selection.parsed_part(text));
    if (tree_bytes > limits::kSliceBytes && !parts.budget.has_free_memory(tree_bytes))
      return fail(Code::kTooManyRequests,
                  "the server has too little free memory to read a large object; try again later");
    memory_.open(parts.budget.memory, budget::reserved_owner("system:apiserver"));
    memory_.force(2 * text.size() + tree_bytes);
    return {};
  }

 private:
  budget::Reservation memory_;
};

}  // namespace coracle::apiserver
