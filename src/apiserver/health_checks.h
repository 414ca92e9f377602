// SPDX-License-Identifier: GPL-2.0-or-later
// The checks of /livez, /readyz and /healthz, and the report of apiserver pkg/server/healthz.
#pragma once

#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "api/monitoring/process_metrics.h"

namespace coracle::apiserver {

struct Health {
  bool is_store_ok;
  bool has_quorum;
  bool is_bootstrapped;
};

struct HealthReport {
  bool is_ok;
  std::string text;
};

std::vector<api::HealthCheck> readiness_checks(const Health& health);

// `endpoint` is "readyz", for example, and `check` is empty or the name of one check. The query may
// hold `verbose` and `exclude`. Returns nothing if there is no such check.
std::optional<HealthReport> report_health(const Health& health,
                                          std::string_view endpoint,
                                          std::string_view check,
                                          std::string_view query);

}  // namespace coracle::apiserver
