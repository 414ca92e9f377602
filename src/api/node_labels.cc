// SPDX-License-Identifier: GPL-2.0-or-later
#include "api/node_labels.h"

#include "base/bytes.h"

namespace coracle::api {
namespace {

constexpr std::string_view kMachineLabels =
    "kubernetes.io/hostname,kubernetes.io/os,kubernetes.io/arch,beta.kubernetes.io/os,"
    "beta.kubernetes.io/arch,beta.kubernetes.io/instance-type,topology.kubernetes.io/zone,"
    "topology.kubernetes.io/region,failure-domain.beta.kubernetes.io/zone,"
    "failure-domain.beta.kubernetes.io/region";

bool is_within(std::string_view prefix, std::string_view domain) {
  return prefix == domain || prefix.ends_with(join({".", domain}));
}

}  // namespace

bool node_may_set_label(std::string_view key) {
  const size_t slash = key.find('/');
  if (slash == std::string_view::npos) return true;
  const std::string_view prefix = key.substr(0, slash);
  if (!is_within(prefix, "kubernetes.io") && !is_within(prefix, "k8s.io")) return true;
  return has_word(kMachineLabels, ',', key) || is_within(prefix, "kubelet.kubernetes.io") ||
         is_within(prefix, "node.kubernetes.io");
}

}  // namespace coracle::api
