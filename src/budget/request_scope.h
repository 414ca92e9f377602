// SPDX-License-Identifier: GPL-2.0-or-later
// Marks the work for a client's request, so that the test build can compare what it allocates with
// what is charged for it (tests/hooks/allocation_check.cc). The shipped program does nothing here.
#pragma once

#include <string_view>

namespace coracle::budget {

class Pool;

void begin_request_work(const Pool& memory, std::string_view what);
void end_request_work();
void after_charge(const Pool& pool);

// Scopes can be nested. The outermost one is judged, and the last `what` names it.
class RequestScope {
 public:
  RequestScope(const Pool& memory, std::string_view what) { begin_request_work(memory, what); }
  ~RequestScope() { end_request_work(); }
  RequestScope(const RequestScope&) = delete;
  RequestScope& operator=(const RequestScope&) = delete;
};

}  // namespace coracle::budget
