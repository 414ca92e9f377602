// SPDX-License-Identifier: GPL-2.0-or-later
// Group versions of custom resources are listed as APIServices of this server, like those that it
// is built with (kubernetes pkg/controlplane/controller/crdregistration).
#include "controllers/api_registration.h"

#include <utility>

#include "api/crd/custom_kinds.h"
#include "base/bytes.h"
#include "base/search.h"
#include "controllers/owners.h"

namespace coracle::controllers {

void register_group(const Now& now, std::string_view group, api::Plan& plan) {
  std::string served = "\n";  // names of APIServices
  std::string_view last_version;
  for (const api::CustomKind* kind : api::custom_kinds()) {
    // Most kinds of a group have the same version.
    if (!kind->served || kind->group != group ||
        std::exchange(last_version, kind->version) == kind->version)
      continue;
    const std::string name = join({kind->version, ".", group, "\n"});
    if (contains(served, "\n" + name)) continue;
    served += name;
    api::Call call;
    call.key = {&api::kAPIService, {}, name.substr(0, name.size() - 1)};
    if (now.state.get(api::kAPIService, {}, call.key.name)) continue;
    call.body = join({R"({"metadata":{"name":")", call.key.name,
                      R"(","labels":{"kube-aggregator.kubernetes.io/automanaged":"true"}},"spec":{)"
                      R"("groupPriorityMinimum":1000,"versionPriority":100,"group":")",
                      group, R"(","version":")", kind->version, "\"}}"});
    plan.calls.push_back(std::move(call));
  }
  api::for_each(now.state, api::kAPIService, {}, [&](const api::ObjectRef& service) {
    const bool own = contains(service->text(), "automanaged\":\"true\"") &&
                     service->name().ends_with(join({".", group}));
    if (own && served.find(join({"\n", service->name(), "\n"})) == std::string::npos)
      plan.calls.push_back(delete_call(*service));
  });
}

}  // namespace coracle::controllers
