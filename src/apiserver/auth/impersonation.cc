// SPDX-License-Identifier: GPL-2.0-or-later
#include "apiserver/auth/impersonation.h"

#include "apiserver/auth/authenticator.h"
#include "apiserver/auth/authorizer.h"
#include "base/bytes.h"

namespace coracle::apiserver {
namespace {

Error may_not_impersonate(Request& request, const Attributes& asked) {
  request.about =
      About{std::string(asked.group), std::string(asked.resource), std::string(asked.name)};
  const std::string resource = qualified_resource(asked.group, asked.resource);
  const std::string where = asked.ns.empty() ? std::string("at the cluster scope")
                                             : join({"in the namespace \"", asked.ns, "\""});
  return fail(Code::kForbidden,
              join({resource, " \"", asked.name, "\" is forbidden: User \"", request.user.name,
                    "\" cannot impersonate resource \"", asked.resource, "\" in API group \"",
                    asked.group, "\" ", where}));
}

}  // namespace

// apiserver pkg/endpoints/filters/impersonation.go: each header is asked for by itself.
Result<> impersonate(Parts& parts, Request& request) {
  if (!Authenticator::wants_impersonation(request)) return {};
  constexpr std::string_view kExtra = "impersonate-extra-";
  constexpr std::string_view kAccount = "system:serviceaccount:";
  for (const http::Header& header : request.http.headers) {
    if (!header.name.starts_with("impersonate-")) continue;
    Attributes asked;
    std::string key;
    asked.verb = "impersonate";
    asked.name = header.value;
    const std::string_view value = header.value;
    if (header.name == "impersonate-user") {
      asked.resource = "users";
      const size_t colon = value.rfind(':');
      if (value.starts_with(kAccount) && colon >= kAccount.size()) {
        asked.resource = "serviceaccounts";
        asked.ns = value.substr(kAccount.size(), colon - kAccount.size());
        asked.name = value.substr(colon + 1);
      }
    } else if (header.name == "impersonate-group") {
      asked.resource = "groups";
    } else {
      asked.group = "authentication.k8s.io";
      asked.resource = header.name == "impersonate-uid" ? "uids" : "userextras";
      if (header.name.starts_with(kExtra))
        key = Authenticator::extra_key(header.name.substr(kExtra.size()));
      asked.subresource = key;
    }
    if (!parts.authorizer.decide(request.user, asked).allowed)
      return may_not_impersonate(request, asked);
  }
  return Authenticator::impersonate(request);
}

}  // namespace coracle::apiserver
