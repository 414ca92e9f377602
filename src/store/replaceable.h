// SPDX-License-Identifier: GPL-2.0-or-later
// On the only server, an object whose row is damaged can be created again, and controllers do that
// by themselves. The new object has another UID, so whatever belonged to the old one is deleted.
#pragma once

#include <string_view>

#include "base/result.h"
#include "store/state_machine.h"

namespace coracle::store {

// Fails if a new object under this damaged key could cost a claim its data. Such an object has to
// be deleted first, which only an administrator does.
Result<> check_replaceable(const StateMachine& state, std::string_view key);

}  // namespace coracle::store
