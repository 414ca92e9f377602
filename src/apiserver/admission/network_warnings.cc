// SPDX-License-Identifier: GPL-2.0-or-later
#include "apiserver/admission/network_warnings.h"

#include "api/load_balancer.h"
#include "api/network/attachments.h"
#include "apiserver/server.h"
#include "base/bytes.h"
#include "network/api/balancer_annotations.h"

namespace coracle::apiserver {
namespace {

std::string network_warning(const ServerOptions& options, const Request& request) {
  const json::Node object = request.object;
  if (request.kind == &api::kService && options.balances && api::is_balanced_by_nodes(object))
    return api::ignored_balancer_annotations(object,
                                             !options.pool.empty() && api::may_use_pool(object));
  const bool is_new_pod = request.kind == &api::kPod && request.creating();
  if (is_new_pod ? !api::asks_for_networks(object) : !api::is_attachment_kind(*request.kind))
    return {};
  if (is_new_pod && object["spec"]["hostNetwork"].boolean())
    return std::string(api::kNetworksIgnoredOnHost);
  json::Tree tree;
  std::string ignored;
  const Result<json::Node> parsed =
      is_new_pod ? api::selected_networks(object, tree, &ignored) : api::plugin_list(object, tree);
  if (!parsed) return parsed.error().message;
  return ignored.empty()
             ? ignored
             : join({api::kNetworksAnnotation, ": these keys have no effect:", ignored});
}

}  // namespace

Result<> warn_of_network_settings(Parts& parts, Request& request) {
  if (request.subresource != api::Subresource::kNone) return {};
  if (std::string warning = network_warning(parts.options, request); !warning.empty())
    request.warnings.push_back(std::move(warning));
  return {};
}

}  // namespace coracle::apiserver
