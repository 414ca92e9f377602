// SPDX-License-Identifier: GPL-2.0-or-later
#include "apiserver/admission/large_pods.h"

#include <algorithm>
#include <set>

#include "api/relations.h"
#include "api/skim.h"
#include "apiserver/admission/admission.h"
#include "apiserver/auth/pod_references.h"
#include "base/bytes.h"

namespace coracle::apiserver {
namespace {

constexpr size_t kNamespaceExcessMax = size_t{8} << 20;

size_t excess_of(std::string_view text) {
  return text.size() - std::min(text.size(), api::kOrdinaryPodBytes);
}

// What moves a Pod on is never refused: its binding, its node's reports and its deletion.
bool may_be_refused(const Request& request) {
  if (request.creating()) return true;
  return !request.http.path.empty() && request.user.node().empty() &&
         request.subresource != api::Subresource::kBinding &&
         request.effect.text.size() > request.stored->text().size();
}

size_t count_references(json::Node pod) {
  size_t count = 0;
  for (const auto& names : {secrets_of(pod), config_maps_of(pod)})
    count += std::set(names.begin(), names.end()).size();
  return count;
}

// The Pod's node follows each of them.
Result<> check_references(const Request& request) {
  constexpr size_t kReferencesMax = 1024;
  if (request.effect.text.size() < 10 * kReferencesMax) return {};
  const size_t count = count_references(request.object);
  if (count <= kReferencesMax || count <= count_references(request.old)) return {};
  return forbidden(request, "a Pod may refer to at most 1024 Secrets and ConfigMaps");
}

// The limits of a new Pod (api/pod/list_limits.h) do not see these.
Result<> check_ephemeral_containers(const Request& request) {
  constexpr size_t kEphemeralMax = 256;
  const size_t before = request.old["spec"]["ephemeralContainers"].size();
  if (request.object["spec"]["ephemeralContainers"].size() <= std::max(before, kEphemeralMax))
    return {};
  return forbidden(request, "a Pod may have at most 256 ephemeral containers");
}

}  // namespace

Result<> admit_large_pod(const Parts& parts, const Request& request) {
  if (request.kind != &api::kPod || !may_be_refused(request)) return {};
  TRY(check_references(request));
  TRY(check_ephemeral_containers(request));
  size_t excess = excess_of(request.effect.text);
  if (excess == 0) return {};
  api::for_each_related(
      parts.store, api::related(api::Relation::kLargePod, {request.ns}),
      [&](const api::ObjectRef& other) {
        if (other->ns() != request.ns || other->name() == request.name) return;
        const std::string_view phase = api::skim(other->text(), {"status", "phase"});
        // The garbage collector bounds those that have ended, unless a finalizer keeps them.
        if (other->deleting() || (phase != "Succeeded" && phase != "Failed"))
          excess += excess_of(other->text());
      });
  if (excess <= kNamespaceExcessMax) return {};
  return forbidden(request,
                   "the Pods of the namespace are too large: the limit is 8 MiB for all that they "
                   "have beyond 64 KiB each");
}

}  // namespace coracle::apiserver
