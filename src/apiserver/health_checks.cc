// SPDX-License-Identifier: GPL-2.0-or-later
#include "apiserver/health_checks.h"

#include <algorithm>
#include <array>

#include "base/bytes.h"
#include "base/pieces.h"
#include "http/message.h"

namespace coracle::apiserver {
namespace {

// A check, and the names of upstream's checks whose work it covers.
struct NamedCheck {
  std::string_view name;
  bool is_ok;
  std::string_view aliases;
};

// One start-up sequence does what upstream's post-start hooks do.
constexpr std::string_view kBootstrapAliases =
    "autoregister-completion"
    " poststarthook/start-apiserver-admission-initializer"
    " poststarthook/generic-apiserver-start-informers"
    " poststarthook/start-apiextensions-informers"
    " poststarthook/start-apiextensions-controllers"
    " poststarthook/crd-informer-synced"
    " poststarthook/bootstrap-controller"
    " poststarthook/start-system-namespaces-controller"
    " poststarthook/start-service-ip-repair-controllers"
    " poststarthook/scheduling/bootstrap-system-priority-classes"
    " poststarthook/start-cluster-authentication-info-controller"
    " poststarthook/start-kube-aggregator-informers"
    " poststarthook/apiservice-registration-controller"
    " poststarthook/apiservice-status-local-available-controller"
    " poststarthook/apiservice-status-remote-available-controller"
    " poststarthook/kube-apiserver-autoregistration"
    " poststarthook/apiservice-openapi-controller"
    " poststarthook/storage-readiness";

std::array<NamedCheck, 4> named_checks(const Health& health) {
  return {{{"ping", true, "log"},
           {"store", health.is_store_ok, "etcd"},
           {"quorum", health.has_quorum, "informer-sync"},
           {"poststarthook/bootstrap", health.is_bootstrapped, kBootstrapAliases}}};
}

}  // namespace

std::vector<api::HealthCheck> readiness_checks(const Health& health) {
  std::vector<api::HealthCheck> checks;
  for (const NamedCheck& check : named_checks(health))
    checks.push_back({check.name, "readyz", check.is_ok});
  return checks;
}

std::optional<HealthReport> report_health(const Health& health,
                                          std::string_view endpoint,
                                          std::string_view check,
                                          std::string_view query) {
  const auto parameters = http::parse_query(query);
  bool is_verbose = false;
  std::vector<std::string_view> excluded;
  for (const auto& [name, value] : parameters) {
    is_verbose = is_verbose || name == "verbose";
    if (name != "exclude" || !check.empty()) continue;
    for (const std::string_view each : Pieces(value, ',')) {
      constexpr size_t kExcludedMax = 256;  // There are far fewer checks.
      if (excluded.size() < kExcludedMax) excluded.push_back(trim(each));
    }
  }
  HealthReport report{true, {}};
  for (const NamedCheck& each : named_checks(health)) {
    std::vector<std::string_view> names = split(each.aliases, ' ');
    names.insert(names.begin(), each.name);
    const bool is_excluded = std::ranges::find_first_of(names, excluded) != names.end();
    for (const std::string_view name : names) {
      if (!check.empty() && check != name) continue;
      if (is_excluded) {
        report.text += join({"[+]", name, " excluded: ok\n"});
      } else if (each.is_ok) {
        report.text += join({"[+]", name, " ok\n"});
      } else {
        report.text += join({"[-]", name, " failed: reason withheld\n"});
        report.is_ok = false;
      }
    }
  }
  if (report.text.empty()) return std::nullopt;
  if (report.is_ok && !is_verbose) return HealthReport{true, "ok"};
  report.text += join({endpoint, report.is_ok ? " check passed\n" : " check failed\n"});
  return report;
}

}  // namespace coracle::apiserver
