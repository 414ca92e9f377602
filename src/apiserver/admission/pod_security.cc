// SPDX-License-Identifier: GPL-2.0-or-later
#include "apiserver/admission/pod_security.h"

#include <algorithm>
#include <map>
#include <optional>
#include <set>

#include "api/relations.h"
#include "api/schema/errors.h"
#include "apiserver/admission/admission.h"
#include "apiserver/admission/pod_standards.h"
#include "base/bytes.h"

namespace coracle::apiserver {
namespace {

constexpr std::string_view kLabel = "pod-security.kubernetes.io/";
constexpr size_t kExistingPodsMax = 3000;  // looked at for warnings (upstream: the same)
constexpr size_t kDetailsBytesMax = 3000;  // in a warning or in the audit log

struct Policy {
  Standard standard = Standard::kPrivileged;
  uint32_t minor = kLatestMinor;

  std::string text() const {
    return join({"\"", standard == Standard::kBaseline ? "baseline" : "restricted", ":",
                 minor == kLatestMinor ? "latest" : "v1." + std::to_string(minor), "\""});
  }
  Violations check(json::Node pod) const { return violations_of(standard, minor, pod); }
};

std::optional<Standard> read_standard(std::string_view text) {
  if (text == "restricted") return Standard::kRestricted;
  if (text == "baseline") return Standard::kBaseline;
  if (text == "privileged") return Standard::kPrivileged;
  return {};
}

std::optional<uint32_t> read_minor(std::string_view text) {
  constexpr std::string_view kMajor = "v1.";
  if (text == "latest") return kLatestMinor;
  if (!text.starts_with(kMajor)) return {};
  const std::string_view digits = text.substr(kMajor.size());
  const std::optional<uint64_t> minor = parse_unsigned(digits);
  if (!minor || std::to_string(*minor) != digits) return {};
  return static_cast<uint32_t>(std::min<uint64_t>(*minor, kLatestMinor));
}

// A level that cannot be understood is enforced as the strictest. Without a level of their own,
// warnings follow what is enforced, so that the author of a Deployment hears of its Pods.
Policy policy_of(json::Node labels, std::string_view mode) {
  const std::string key = join({kLabel, mode});
  Policy policy = mode == "warn" && !labels[key] ? policy_of(labels, "enforce") : Policy();
  const Standard fallback = mode == "enforce" ? Standard::kRestricted : Standard::kPrivileged;
  if (const json::Node level = labels[key])
    policy.standard = read_standard(level.string()).value_or(fallback);
  if (const json::Node version = labels[key + "-version"])
    policy.minor = read_minor(version.string()).value_or(kLatestMinor);
  return policy;
}

std::string listed(const Violations& violations, bool details) {
  std::string text;
  for (const Violation& each : violations) {
    text += join({text.empty() ? "" : ", ", each.reason});
    if (details) text += join({" (", each.detail, ")"});
  }
  return text;
}

// The Pod that an object is or makes; its metadata and spec.
json::Node pod_of(const Request& request) {
  const api::Kind* kind = request.kind;
  const json::Node spec = request.object["spec"];
  if (kind == &api::kPod) return request.object;
  if (kind == &api::kPodTemplate) return request.object["template"];
  if (kind == &api::kCronJob) return spec["jobTemplate"]["spec"]["template"];
  constexpr const api::Kind* kMakers[] = {&api::kDeployment, &api::kReplicaSet,
                                          &api::kDaemonSet,  &api::kStatefulSet,
                                          &api::kJob,        &api::kReplicationController};
  for (const api::Kind* maker : kMakers) {
    if (kind == maker) return spec["template"];
  }
  return {};
}

// Empty if the Pod meets the policy.
std::string would_violate(const Policy& policy, json::Node pod) {
  const Violations violations = policy.check(pod);
  if (violations.empty()) return {};
  std::string what = listed(violations, true);
  if (what.size() > kDetailsBytesMax) what = listed(violations, false);
  return join({"would violate PodSecurity ", policy.text(), ": ", what});
}

// A Pod that runs is checked again only when it is to run other code.
bool changes_images(json::Node spec, json::Node old) {
  for (const std::string_view list : {"initContainers", "containers", "ephemeralContainers"}) {
    json::Node before = old[list].first();
    for (const json::Node container : spec[list]) {
      if (!before || container["image"].string() != before["image"].string()) return true;
      before = before.next();
    }
  }
  return false;
}

void check_labels(json::Node labels, api::Errors& errors) {
  for (std::string_view mode : {"enforce", "audit", "warn"}) {
    const std::string key = join({kLabel, mode});
    if (const json::Node level = labels[key]; level && !read_standard(level.string()))
      errors.invalid(api::entry("metadata.labels", key), level,
                     "must be one of privileged, baseline, restricted");
    if (const json::Node version = labels[key + "-version"];
        version && !read_minor(version.string()))
      errors.invalid(api::entry("metadata.labels", key + "-version"), version,
                     "must be \"latest\" or \"v1.x\"");
  }
}

void warn_of_existing(Parts& parts, Request& request, const Policy& policy) {
  std::map<std::string, std::pair<std::string, size_t>> found;  // by what is wrong
  const api::Related existing =
      api::related(api::Relation::kLabelledPod, {api::kPod.name, request.name});
  size_t looked_at = 0;
  api::for_each_related(parts.store, existing, [&](const api::ObjectRef& pod) {
    if (looked_at++ >= kExistingPodsMax) return false;
    json::Tree tree;
    const Violations violations = policy.check(pod->parse(tree));
    if (violations.empty() || pod->ns() != request.name) return true;
    auto& [name, others] = found[listed(violations, false)];
    if (name.empty()) {
      name = pod->name();
    } else {
      ++others;
    }
    return true;
  });
  if (looked_at > kExistingPodsMax)
    request.warnings.push_back(join(
        {"new PodSecurity enforce level only checked against the first ",
         std::to_string(kExistingPodsMax), " of ",
         std::to_string(api::count_related(parts.store, existing, SIZE_MAX)), " existing pods"}));
  if (found.empty()) return;
  request.warnings.push_back(
      join({"existing pods in namespace \"", request.name,
            "\" violate the new PodSecurity enforce level ", policy.text()}));
  std::set<std::string> lines;
  for (const auto& [wrong, pods] : found) {
    const auto& [name, others] = pods;
    std::string more;
    if (others > 0)
      more = join({" (and ", std::to_string(others), others == 1 ? " other pod)" : " other pods)"});
    lines.insert(join({name, more, ": ", wrong}));
  }
  request.warnings.insert(request.warnings.end(), lines.begin(), lines.end());
}

}  // namespace

Result<> admit_pod_security(Parts& parts, Request& request) {
  const json::Node pod = pod_of(request);
  const bool adds = request.subresource == api::Subresource::kEphemeralContainers;
  if (!pod || (request.subresource != api::Subresource::kNone && !adds)) return {};
  const api::ObjectRef ns = parts.store.get(api::kNamespace, {}, request.ns);
  if (!ns || ns->text().find(kLabel) == std::string_view::npos) return {};
  const bool is_pod = request.kind == &api::kPod;
  if (is_pod && !request.creating() && !changes_images(pod["spec"], request.old["spec"])) return {};
  json::Tree tree;
  const json::Node labels = ns->parse(tree)["metadata"]["labels"];
  if (std::string audited = would_violate(policy_of(labels, "audit"), pod); !audited.empty())
    request.annotation(join({kLabel, "audit-violations"})) = std::move(audited);
  const Policy enforced = policy_of(labels, "enforce");
  const Violations violations = is_pod ? enforced.check(pod) : Violations();
  if (!violations.empty()) {
    return forbidden(
        request, join({"violates PodSecurity ", enforced.text(), ": ", listed(violations, true)}));
  }
  if (std::string warning = would_violate(policy_of(labels, "warn"), pod); !warning.empty())
    request.warnings.push_back(std::move(warning));
  return {};
}

Result<> admit_security_labels(Parts& parts, Request& request) {
  const json::Node labels = request.object["metadata"]["labels"];
  const json::Node old_labels = request.old["metadata"]["labels"];
  api::Errors errors;
  api::Errors stored;
  check_labels(labels, errors);
  check_labels(old_labels, stored);
  errors.subtract(stored);
  if (!errors.empty()) return errors.to_error(api::group_kind(*request.kind), request.name);
  const Policy now = policy_of(labels, "enforce");
  const Policy before = policy_of(old_labels, "enforce");
  const bool may_be_stricter = now.standard > before.standard ||
                               (now.standard != Standard::kPrivileged && now.minor != before.minor);
  if (request.old && may_be_stricter) warn_of_existing(parts, request, now);
  return {};
}

}  // namespace coracle::apiserver
