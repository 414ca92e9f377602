// SPDX-License-Identifier: GPL-2.0-or-later
#include "apiserver/admission/update_annotations.h"

#include "base/bytes.h"
#include "update/api/node_update.h"

namespace coracle::apiserver {

Result<> admit_update_annotations(Parts&, Request& request) {
  const json::Node annotations = request.object["metadata"]["annotations"];
  const bool is_controller =
      request.http.path.empty() && request.user.name == "system:kube-controller-manager";
  for (const std::string_view key : {api::kUpdateOrderAnnotation, api::kUpdateReportAnnotation}) {
    if (request.creating()) annotations.remove(key);  // It may be a copy of a former Node.
    const bool is_order = key == api::kUpdateOrderAnnotation;
    if (is_order ? is_controller : request.user.node() == request.name) continue;
    if (annotations[key].string() != request.old["metadata"]["annotations"][key].string())
      return forbidden(request, join({is_order ? "only an UpdatePlan" : "only the node itself",
                                      " changes the annotation ", key}));
  }
  return {};
}

}  // namespace coracle::apiserver
