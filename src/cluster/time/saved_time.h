// SPDX-License-Identifier: GPL-2.0-or-later
// What a device remembers of the time, in <data-dir>/time, and what that says about its clock.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "base/time.h"

namespace coracle::cluster {

inline constexpr std::string_view kTimeFile = "/time";

// All three advance with the monotonic clock while the daemon runs.
struct SavedTime {
  std::optional<Wall> estimate;  // the last cluster time, which may have been wrong
  std::optional<Wall> floor;     // the same without the forward steps that are not confirmed yet
  Wall minimum;                  // the build date plus the time run since; no clock affects it

  SavedTime after(Duration elapsed) const;
  // What a clock that reads `wall` counts as: the floor if it is somewhat behind that, and nothing
  // if it is evidently not set.
  std::optional<Wall> judge(Wall wall, Wall build_date) const;

  std::string text() const;  // only with an estimate
  // Of a damaged file nothing is used.
  static SavedTime parse(std::string_view text);
};

}  // namespace coracle::cluster
