// SPDX-License-Identifier: GPL-2.0-or-later
#include "apiserver/resources/commands.h"

#include <algorithm>

#include "api/commands/remote_commands.h"
#include "api/kind.h"
#include "apiserver/auth/authorizer.h"
#include "apiserver/extension/outbound.h"
#include "apiserver/resources/pod_stream.h"
#include "apiserver/resources/session_stream.h"
#include "apiserver/server.h"
#include "base/bytes.h"
#include "http/url.h"
#include "streams/command_runner.h"

namespace coracle::apiserver {

namespace {

std::string own_member_name(const store::Membership& membership) {
  const auto self =
      std::ranges::find(membership.members(), membership.standing().self, &store::Member::id);
  return self == membership.members().end() ? std::string(api::kAnyServer) : self->name;
}

// A server with disable-agent has no Node and no kubelet port, so its API is asked.
Result<streams::Agent> find_command_device(Parts& parts, const std::string& name) {
  if (parts.store.get(api::kNode, {}, name)) return parts.agents->agent_at(name);
  const std::vector<store::Member>& members = parts.store.membership().members();
  const auto member = std::ranges::find(members, name, &store::Member::name);
  if (member == members.end())
    return fail(Code::kBadRequest, join({"node \"", name, "\" not found"}));
  const http::Url url = TRY(http::parse_url("https://" + member->api_address));
  Callee callee;
  callee.server_name = "kubernetes";
  callee.authority_pem = parts.options.ca_pem;
  callee.proves = true;
  auto tls = TRY(parts.outbound.trust(callee));
  return streams::Agent{{url.host, url.port}, std::move(tls), {}};
}

}  // namespace

bool is_relayed_command(const Request& request) {
  return request.target == Target::kCommand && streams::is_servers_own_request(request.http);
}

bool is_read_only_command(const Request& request) {
  return request.target == Target::kCommand &&
         api::find_remote_command(request.subresource_text)->is(api::RemoteCommand::kReadOnly);
}

Result<Next> run_command(Parts& parts, Exchange& exchange) {
  const Request& request = exchange.request;
  if (parts.commands == nullptr || parts.agents == nullptr)
    return fail(Code::kUnavailable, "commands are not available on this server");
  if (request.http.header("upgrade") != api::kCommandProtocol || request.options.dry_run)
    return fail(Code::kBadRequest, "this route serves only the program coracle");
  if (api::find_remote_command(request.subresource_text)->is(api::RemoteCommand::kDirect) &&
      parts.authorizer.allows_everything(request.user)) {
    exchange.reply({200, {}, "{}\n"});
    return Next::kDone;
  }
  const std::string self = own_member_name(parts.store.membership());
  if (request.name == api::kAnyServer || request.name == self) {
    auto stream = std::make_unique<SessionStream>(parts, exchange);
    stream->keep(
        TRY(parts.commands->open(request.http, self, *exchange.response(), stream->owner())));
    exchange.stream = std::move(stream);
    exchange.lasts();
    return Next::kDone;
  }
  if (is_relayed_command(request))
    return fail(Code::kUnavailable, join({"server \"", self, "\" answers at that address"}));
  const streams::Agent device = TRY(find_command_device(parts, request.name));
  const std::string target = join(
      {api::kCommandsPath, request.name, "/", request.subresource_text, "?", request.http.query});
  const std::vector<http::Header> headers{{"connection", "Upgrade"},
                                          {"upgrade", std::string(api::kCommandProtocol)}};
  return relay(parts, exchange, {device, target, headers, "the node"});
}

}  // namespace coracle::apiserver
