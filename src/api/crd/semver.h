// SPDX-License-Identifier: GPL-2.0-or-later
// Semantic versions (semver.org 2.0.0) in expressions: semver(), isSemver() and their methods.
#pragma once

#include "cel/evaluation.h"

namespace coracle::api {

// '?': whether it is one. A second argument `true` allows "v1.02".
cel::Value make_semver(cel::Evaluation& evaluation, const cel::Value* arguments, char which);
// '0' to '2': major, minor, patch; '<', '>', 'c': the order of two.
cel::Value ask_semver(cel::Evaluation& evaluation, const cel::Value* arguments, char which);

}  // namespace coracle::api
