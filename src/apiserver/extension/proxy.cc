// SPDX-License-Identifier: GPL-2.0-or-later
#include "apiserver/extension/proxy.h"

#include "api/pod/volume_transfer.h"
#include "api/ports.h"
#include "apiserver/admission/connect_options.h"
#include "apiserver/auth/authorizer.h"
#include "apiserver/extension/forward.h"
#include "base/bytes.h"
#include "streams/relay.h"

namespace coracle::apiserver {
namespace {

// apimachinery pkg/util/net SplitSchemeNamePort
struct Named {
  std::string_view scheme;
  std::string_view name;
  std::string_view port;
};

Result<Named> read_name(const Request& request) {
  std::vector<std::string_view> parts;
  if (std::ranges::count(request.name, ':') < 3) parts = split(request.name, ':');
  Named named;
  if (parts.size() == 1) named = {{}, parts[0], {}};
  if (parts.size() == 2) named = {{}, parts[0], parts[1]};
  if (parts.size() == 3) named = {parts[0], parts[1], parts[2]};
  const bool known = named.scheme.empty() || named.scheme == "http" || named.scheme == "https";
  if (!named.name.empty() && known) return named;
  return fail(Code::kBadRequest,
              join({"invalid ", request.kind->singular, " request \"", request.name, "\""}));
}

// registry/core/pod/strategy.go ResourceLocation: the first port that a container names.
Result<> find_pod(Parts& parts, const Request& request, const Named& named, Callee& callee) {
  const api::ObjectRef pod = parts.store.get(api::kPod, request.ns, named.name);
  if (!pod) return not_found("pods", named.name);
  json::Tree tree;
  const json::Node object = pod->parse(tree);
  const std::string_view address = object["status"]["podIP"].string();
  if (!check_callable(address)) return fail(Code::kBadRequest, "address not allowed");
  std::optional<uint64_t> port = parse_unsigned(named.port);
  if (named.port.empty()) {
    port = named.scheme == "https" ? 443 : 80;
    for (const json::Node container : object["spec"]["containers"]) {
      const int64_t first = container["ports"].at(0)["containerPort"].integer();
      if (first <= 0) continue;
      port = static_cast<uint64_t>(first);
      break;
    }
  }
  if (!port || *port == 0 || *port > 65535)
    return fail(Code::kBadRequest, join({"invalid pod port \"", named.port, "\""}));
  callee.endpoint = {std::string(address), static_cast<uint16_t>(*port)};
  callee.node = object["spec"]["nodeName"].string();
  return {};
}

// Only its agent, which knows us: whatever else a node listens to is not for everybody who may
// read its metrics (CVE-2022-3294).
Result<> find_node(Parts& parts, const Named& named, Callee& callee) {
  if (!parts.store.get(api::kNode, {}, named.name)) return not_found("nodes", named.name);
  if (!named.port.empty() && named.port != std::to_string(api::kAgentPort))
    return fail(Code::kBadRequest, "only the agent of a node can be reached, on port 10250");
  if (parts.agents == nullptr)
    return fail(Code::kUnavailable, "the node proxy is not available on this server");
  streams::Agent agent = TRY(parts.agents->agent_at(std::string(named.name)));
  callee.endpoint = std::move(agent.endpoint);
  callee.node = std::move(agent.node);
  callee.tls = std::move(agent.tls);
  return {};
}

// Monitoring often has nodes/proxy, which must not give it the files of every claim.
Result<> authorize_volume_access(Parts& parts, const Request& request) {
  if (parts.authorizer.allows_everything(request.user)) return {};
  return fail(Code::kForbidden,
              "only a cluster administrator may read or write the files of a claim");
}

}  // namespace

Result<Next> proxy(Parts& parts, Exchange& exchange) {
  const Request& request = exchange.request;
  const Named named = TRY(read_name(request));
  Forwarding forwarding;
  Callee& callee = forwarding.callee;
  callee.secure = named.scheme == "https" || request.kind == &api::kNode;
  callee.unverified = true;
  TRY(request.kind == &api::kNode ? find_node(parts, named, callee)
      : request.kind == &api::kPod
          ? find_pod(parts, request, named, callee)
          : find_backend(parts, {request.ns, named.name, named.port}, callee));
  forwarding.prefix = encode_path(proxy_prefix(request));
  forwarding.path = encode_path(proxy_path(request));
  if (request.kind == &api::kNode && forwarding.path.starts_with(api::kVolumesPath))
    TRY(authorize_volume_access(parts, request));
  const std::string& method = request.http.method;
  const bool whole = !forwarding.path.empty();
  if (!whole) forwarding.path = "/";
  if (whole || (method != "GET" && method != "HEAD")) return forward(parts, exchange, forwarding);
  // Relative links in the answer would lead astray without the last slash.
  std::string place = forwarding.prefix + "/";
  if (!request.http.query.empty()) place += join({"?", request.http.query});
  exchange.reply({301, {}, {}, "text/plain; charset=utf-8", {{"location", std::move(place)}}});
  return Next::kDone;
}

}  // namespace coracle::apiserver
