// SPDX-License-Identifier: GPL-2.0-or-later
#include "budget/request_scope.h"

namespace coracle::budget {

[[gnu::weak]] void begin_request_work(const Pool&, std::string_view) {}
[[gnu::weak]] void end_request_work() {}
[[gnu::weak]] void after_charge(const Pool&) {}

}  // namespace coracle::budget
