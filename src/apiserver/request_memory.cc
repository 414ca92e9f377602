// SPDX-License-Identifier: GPL-2.0-or-later
#include "apiserver/request_memory.h"

#include "base/bytes.h"
#include "budget/budget.h"
#include "json/extent.h"

namespace coracle::apiserver {

size_t held_bytes(const Request& request) {
  return request.body_tree.bytes() + request.object_tree.bytes() + request.old_tree.bytes() +
         request.owners.bytes_used();
}

Result<> check_memory(const Parts& parts, const Request& request, TreeCopies next) {
  const size_t limit = parts.budget.request_bytes_max;
  size_t bytes = held_bytes(request);
  if (bytes < limit / (2 + next.body + next.object + next.old)) return {};  // as nearly always
  bytes += next.body * json::extent_of(request.body).copy_bytes +
           next.object * json::extent_of(request.object).copy_bytes +
           next.old * json::extent_of(request.old).copy_bytes;
  if (bytes <= limit) return {};
  return fail(Code::kTooLarge,
              join({"the object has too many values for this server's memory: the limit for one "
                    "request is ",
                    std::to_string(limit >> 20), " MiB, and this one needs at least ",
                    std::to_string((bytes >> 20) + 1), " MiB"}));
}

}  // namespace coracle::apiserver
