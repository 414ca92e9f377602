// SPDX-License-Identifier: GPL-2.0-or-later
// What the annotations of a claim, and its volume, say about its backups.
#pragma once

#include "api/cron.h"
#include "base/result.h"
#include "json/tree.h"

namespace coracle::backup {

inline constexpr std::string_view kScheduleAnnotation = "coracle.io/backup-schedule";
inline constexpr std::string_view kFreezeLimitAnnotation = "coracle.io/backup-freeze-limit";
// The backups until this time are not kept merely because later ones are much smaller.
inline constexpr std::string_view kAcceptShrinkAnnotation = "coracle.io/backup-accept-shrink";
inline constexpr Duration kDefaultFreezeLimit = seconds(10);
inline constexpr Duration kFreezeLimitMax = minutes(60);

struct Schedule {
  Duration interval;                           // zero: only on request
  std::optional<api::CronSchedule> cron = {};  // in UTC, instead of the interval

  // When the backup after one at `last` is due; nothing if never.
  std::optional<Wall> next(Wall last) const;
};

// The path of a `local` or hostPath volume that an administrator has made, or else empty.
std::string named_directory(json::Node volume);

// Errors name the annotation.
Result<Schedule> claim_schedule(json::Node claim, Duration default_interval);
Result<std::optional<Duration>> claim_freeze_limit(json::Node claim);  // nothing: it names none

}  // namespace coracle::backup
