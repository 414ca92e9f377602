// SPDX-License-Identifier: GPL-2.0-or-later
// What Pods, their templates and volumes say that is deprecated or not what it seems (kubernetes
// pkg/api/pod, pkg/api/node and pkg/api/persistentvolume, warnings).
#include <array>
#include <map>
#include <set>

#include "api/kinds/core/claim.h"
#include "api/kinds/core/pod_template.h"
#include "api/pod/failover.h"
#include "api/pod/volume_transfer.h"
#include "api/quantity.h"
#include "api/schema/processing.h"
#include "base/bytes.h"

namespace coracle::api {
namespace {

constexpr std::string_view kRequired = "requiredDuringSchedulingIgnoredDuringExecution";
constexpr std::string_view kPreferred = "preferredDuringSchedulingIgnoredDuringExecution";

struct Deprecated {
  const char* name;
  const char* why;
};

constexpr Deprecated kNodeLabels[] = {
    {"beta.kubernetes.io/arch", "deprecated since v1.14; use \"kubernetes.io/arch\" instead"},
    {"beta.kubernetes.io/os", "deprecated since v1.14; use \"kubernetes.io/os\" instead"},
    {"failure-domain.beta.kubernetes.io/region",
     "deprecated since v1.17; use \"topology.kubernetes.io/region\" instead"},
    {"failure-domain.beta.kubernetes.io/zone",
     "deprecated since v1.17; use \"topology.kubernetes.io/zone\" instead"},
    {"beta.kubernetes.io/instance-type",
     "deprecated since v1.21; use \"node.kubernetes.io/instance-type\" instead"},
};

constexpr Deprecated kAnnotations[] = {
    {"scheduler.alpha.kubernetes.io/critical-pod",
     "non-functional in v1.16+; use the \"priorityClassName\" field instead"},
    {"security.alpha.kubernetes.io/sysctls",
     "non-functional in v1.11+; use the \"sysctls\" field instead"},
    {"security.alpha.kubernetes.io/unsafe-sysctls",
     "non-functional in v1.11+; use the \"sysctls\" field instead"},
    {"volume.beta.kubernetes.io/storage-class",
     "deprecated since v1.8; use \"storageClassName\" attribute instead"},
    {"volume.beta.kubernetes.io/mount-options",
     "deprecated since v1.31; use \"mountOptions\" attribute instead"},
};

void add(std::string& out, std::initializer_list<std::string_view> words) {
  constexpr size_t kTextBytesMax = 64 * 1024;  // far more than a response carries
  if (out.size() > kTextBytesMax) return;
  if (!out.empty()) out += '\n';
  out += join(words);
}

// Keys of a map that nobody should use any more.
void warn_of_keys(json::Node map,
                  std::span<const Deprecated> rows,
                  std::string_view path,
                  std::string& out) {
  for (const Deprecated& row : rows) {
    if (map[row.name]) add(out, {path, "[", row.name, "]: ", row.why});
  }
}

// False: certainly not.
bool may_repeat_names(json::Node env) {
  std::array<uint64_t, 256> marks{};
  for (const json::Node variable : env) {
    const uint32_t mark = crc32c(variable["name"].string()) % (64 * marks.size());
    const uint64_t bit = uint64_t{1} << (mark % 64);
    if ((marks[mark / 64] & bit) != 0) return true;
    marks[mark / 64] |= bit;
  }
  return false;
}

// A="$(A) and more" keeps what it hides.
bool builds_upon(std::string_view value, std::string_view name) {
  const std::string reference = join({"$(", name, ")"});
  return value.size() > reference.size() && value.find(reference) != std::string_view::npos;
}

// Of two variables of one name the later counts, and merge patches keep only one.
void warn_of_hidden(json::Node env, std::string_view path, std::string& out) {
  if (!may_repeat_names(env)) return;
  std::set<std::string_view> seen;
  size_t index = 0;
  for (const json::Node variable : env) {
    const std::string_view name = variable["name"].string();
    const size_t number = index++;
    if (seen.insert(name).second || builds_upon(variable["value"].string(), name)) continue;
    add(out, {item(path, number), ": hides previous definition of \"", name,
              "\", which may be dropped when using apply"});
  }
}

using Ports = std::map<std::string, std::string, std::less<>>;  // where each was said first

// `what` is a number with its protocol, or a name in quotes.
void warn_if_said(Ports& seen, const std::string& what, const std::string& at, std::string& out) {
  std::string& first = seen[what];
  if (first.empty())
    first = at;
  else if (what.front() != '"')
    add(out, {at, ": duplicate port definition with ", first});
  else
    add(out, {at, ": duplicate port name ", what, " with ", first,
              ", services and probes that select ports by name will use ", first});
}

// Services and probes find the first of a name, and of two equal ones merge patches keep one.
void warn_of_ports(json::Node ports, std::string_view path, Ports& seen, std::string& out) {
  constexpr size_t kComparedMax = 4096;  // Each takes more memory here than in the Pod.
  size_t index = 0;
  for (const json::Node port : ports) {
    if (seen.size() >= kComparedMax) return;
    const std::string at = item(path, index++);
    std::string number = json::write(port["containerPort"]);
    number += port["protocol"].string();
    number += port["hostIP"].string();
    warn_if_said(seen, number, at, out);
    if (port["name"]) warn_if_said(seen, json::write(port["name"]), at, out);
  }
}

// `wrapper` is where each keeps what has the selector: ".podAffinityTerm", or nothing.
void warn_of_null_selectors(json::Node terms,
                            std::string_view path,
                            std::string_view wrapper,
                            std::string& out) {
  size_t index = 0;
  for (const json::Node each : terms) {
    const json::Node term = wrapper.empty() ? each : each[wrapper.substr(1)];
    const size_t number = index++;
    if (term["labelSelector"]) continue;
    add(out, {item(path, number), wrapper,
              ".labelSelector: a null labelSelector results in matching no pod"});
  }
}

// Memory of 100m is a tenth of a byte: somebody meant 100Mi.
void warn_of_fractions(json::Node resources, const std::string& path, std::string& out) {
  for (const std::string_view list : {"limits", "requests"}) {
    for (const std::string_view name : {"memory", "ephemeral-storage"}) {
      const std::string_view amount = resources[list][name].string();
      const int64_t millis = quantity_millis(amount).value_or(0);
      if (millis % 1000 == 0 || millis == INT64_MAX) continue;
      add(out, {path, ".resources.", list, "[", name, "]: fractional byte value \"", amount,
                "\" is invalid, must be an integer"});
    }
  }
}

void warn_of_label(json::Node object,
                   std::string_view path,
                   std::string_view key,
                   std::string_view wanted,
                   std::string& out) {
  const std::string_view value = object["metadata"]["labels"][key].string(wanted);
  if (value != wanted && value != "false")
    add(out, {field(path, "metadata.labels"), "[", key, "]: only the value \"", wanted,
              "\" has an effect"});
}

}  // namespace

void warn_of_name(json::Node object, std::string_view use, std::string& out) {
  const json::Node metadata = object["metadata"];
  if (metadata["generation"].integer() > 1) return;  // it was told
  const std::string problem = dns1123_label_problem(metadata["name"].string());
  if (problem.empty()) return;
  add(out,
      {"metadata.name: this is used in ", use,
       ", which can result in surprising behavior; a DNS label is recommended: [", problem, "]"});
}

void warn_of_storage_ways(json::Node object, std::string& out) {
  warn_of_label(object, {}, kBackupLabel, "true", out);
  warn_of_keys(object["metadata"]["annotations"], kAnnotations, "metadata.annotations", out);
  if (object["spec"]["persistentVolumeReclaimPolicy"].string() == "Recycle")
    add(out, {"spec.persistentVolumeReclaimPolicy: The Recycle reclaim policy is deprecated. "
              "Instead, the recommended approach is to use dynamic provisioning."});
}

void warn_of_pod(json::Node pod, std::string_view path, std::string& out) {
  const json::Node spec = pod["spec"];
  const std::string below = field(path, "spec");
  warn_of_keys(spec["nodeSelector"], kNodeLabels, below + ".nodeSelector", out);
  warn_of_keys(pod["metadata"]["annotations"], kAnnotations, field(path, "metadata.annotations"),
               out);
  warn_of_label(pod, path, kFailoverLabel, "fast", out);
  Ports ports;
  for (const std::string_view list : {"initContainers", "containers"}) {
    size_t index = 0;
    for (const json::Node container : spec[list]) {
      const std::string at = item(field(below, list), index++);
      warn_of_fractions(container["resources"], at, out);
      warn_of_hidden(container["env"], field(at, "env"), out);
      warn_of_ports(container["ports"], field(at, "ports"), ports, out);
    }
  }
  constexpr std::string_view kSpread = "topologySpreadConstraints";
  warn_of_null_selectors(spec[kSpread], field(below, kSpread), {}, out);
  for (const std::string_view name : {"podAffinity", "podAntiAffinity"}) {
    const json::Node affinity = spec["affinity"][name];
    if (!affinity) continue;
    const std::string at = field(below + ".affinity", name);
    warn_of_null_selectors(affinity[kRequired], field(at, kRequired), {}, out);
    warn_of_null_selectors(affinity[kPreferred], field(at, kPreferred), ".podAffinityTerm", out);
  }
  if (spec["terminationGracePeriodSeconds"].integer() < 0) {
    add(out, {below,
              ".terminationGracePeriodSeconds: must be >= 0; negative values are invalid "
              "and will be treated as 1"});
  }
}

}  // namespace coracle::api
