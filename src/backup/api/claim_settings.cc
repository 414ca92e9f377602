// SPDX-License-Identifier: GPL-2.0-or-later
#include "backup/api/claim_settings.h"

#include "api/pod/volume_transfer.h"
#include "base/bytes.h"
#include "cluster/tokens/bootstrap_token.h"

namespace coracle::backup {

std::optional<Wall> Schedule::next(Wall last) const {
  if (cron) return cron->next(last);
  return interval > Duration() ? std::optional(last + interval) : std::nullopt;
}

std::string named_directory(json::Node volume) {
  const json::Node spec = volume["spec"];
  return std::string(
      api::is_movable(volume) ? "" : spec[spec["local"] ? "local" : "hostPath"]["path"].string());
}

Result<Schedule> claim_schedule(json::Node claim, Duration default_interval) {
  const std::string_view text =
      trim(claim["metadata"]["annotations"][kScheduleAnnotation].string());
  if (text.empty()) return Schedule{default_interval};
  if (const Result<std::optional<Duration>> interval = cluster::parse_ttl(text))
    return Schedule{interval->value_or(Duration())};
  if (const std::optional<api::CronSchedule> cron = api::CronSchedule::parse(text);
      cron && cron->next(Wall()))
    return Schedule{{}, cron};
  return fail(Code::kBadRequest,
              join({kScheduleAnnotation, ": invalid schedule \"", text.substr(0, 100),
                    "\": use an interval such as 6h, or a cron schedule such as \"30 2 * * *\""}));
}

Result<std::optional<Duration>> claim_freeze_limit(json::Node claim) {
  const std::string_view text =
      trim(claim["metadata"]["annotations"][kFreezeLimitAnnotation].string());
  if (text.empty()) return std::optional<Duration>();
  Result<std::optional<Duration>> limit = cluster::parse_ttl(text);
  if (limit && limit->value_or(minutes(61)) <= kFreezeLimitMax) return limit;
  return fail(Code::kBadRequest, join({kFreezeLimitAnnotation, ": invalid duration \"",
                                       text.substr(0, 100), "\": use 1s to 1h"}));
}

}  // namespace coracle::backup
