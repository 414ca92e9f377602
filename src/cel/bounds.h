// SPDX-License-Identifier: GPL-2.0-or-later
// Every bound of expressions and what happens when it is reached.
#pragma once

#include <cstddef>
#include <cstdint>

namespace coracle::cel {

inline constexpr size_t kSourceBytesMax = 32 * 1024;  // refused when written
inline constexpr int kDepthMax = 200;                 // of nested terms: the same
// One step is about one operation or ten bytes looked at, as upstream counts them.
inline constexpr int64_t kCallCostMax = 1'000'000;     // one expression: it fails
inline constexpr int64_t kObjectCostMax = 10'000'000;  // all rules for one object: it is refused
inline constexpr size_t kMemoryBytesMax = 4 * 1024 * 1024;  // of one evaluation: it fails

inline constexpr size_t kPatternCodeMax = 32768;         // steps of a compiled pattern: refused
inline constexpr int kRepeatMax = 1000;                  // x{1000}: refused beyond, as RE2 does
inline constexpr int64_t kPatternStepsMax = 20'000'000;  // of one search: it fails

}  // namespace coracle::cel
