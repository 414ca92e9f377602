// SPDX-License-Identifier: GPL-2.0-or-later
// Reading objects that restrict something, such as policies and limits. One that is damaged must
// refuse what it might have refused, so it may never pass for absent.
#pragma once

#include <functional>
#include <string>
#include <string_view>

#include "api/client.h"

namespace coracle::api {

// These name the object and the remedy. `key` is as in Visitor::on_unreadable().
Error damaged_guard(const Kind& kind, std::string_view key);
Error quarantined_guard(const Object& object);

// Visits the readable objects. The error is that of the first one that is not.
Result<> for_each_guard(const State& state,
                        const Kind& kind,
                        std::string_view ns,
                        const std::function<void(const ObjectRef&)>& visit);
// Null if there is none.
Result<ObjectRef> find_guard(const State& state,
                             const Kind& kind,
                             std::string_view ns,
                             std::string_view name);

}  // namespace coracle::api
