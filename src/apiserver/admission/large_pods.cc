// SPDX-License-Identifier: GPL-2.0-or-later
#include "apiserver/admission/large_pods.h"

#include <algorithm>

#include "api/skim.h"
#include "apiserver/admission/admission.h"
#include "base/bytes.h"

namespace coracle::apiserver {
namespace {

constexpr size_t kOrdinaryPodBytes = size_t{64} * 1024;
constexpr size_t kNamespaceExcessMax = size_t{12} << 20;

size_t excess_of(std::string_view text) {
  return text.size() - std::min(text.size(), kOrdinaryPodBytes);
}

// What moves a Pod on is never refused: its binding, its node's reports and its deletion.
bool may_be_refused(const Request& request) {
  if (request.creating()) return true;
  return !request.http.path.empty() && request.user.node().empty() &&
         request.subresource != api::Subresource::kBinding &&
         request.effect.text.size() > request.stored->text().size();
}

}  // namespace

Result<> admit_large_pod(const Parts& parts, const Request& request) {
  size_t excess = request.kind == &api::kPod ? excess_of(request.effect.text) : 0;
  if (excess == 0 || !may_be_refused(request)) return {};
  api::for_each(parts.store, api::kPod, request.ns, [&](const api::ObjectRef& other) {
    if (excess_of(other->text()) == 0 || other->name() == request.name) return;
    const std::string_view phase = api::skim(other->text(), {"status", "phase"});
    if (phase != "Succeeded" && phase != "Failed") excess += excess_of(other->text());
  });
  if (excess <= kNamespaceExcessMax) return {};
  return forbidden(request,
                   "the Pods of the namespace are too large: the limit is 12 MiB for all that they "
                   "have beyond 64 KiB each");
}

}  // namespace coracle::apiserver
