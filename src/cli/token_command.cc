// SPDX-License-Identifier: GPL-2.0-or-later
// `coracle token`: the Secrets that let devices join, through the API as the administrator.
#include "base/bytes.h"
#include "cli/cli.h"
#include "cli/io/json_output.h"
#include "cli/io/status_device.h"
#include "cli/remote/api_session.h"
#include "cli/remote/paged_list.h"
#include "cluster/tokens/bootstrap_token.h"
#include "pki/join_token.h"
#include "port/linux/machine.h"

namespace coracle::cli {

namespace {

constexpr std::string_view kSecrets = "/api/v1/namespaces/kube-system/secrets";

Wall cluster_time(json::Node authority_answer, port_linux::Machine& machine) {
  return parse_rfc3339(authority_answer["time"].string()).value_or(machine.clock().trusted());
}

Result<> create(const Config& config, port_linux::Machine& machine, ApiSession& session) {
  if (config.role != "agent" && config.role != "server")
    return fail(Code::kBadRequest,
                join({"role: invalid value \"", config.role, "\": expected agent or server"}));
  const std::optional<Duration> ttl =
      TRY(cluster::parse_ttl(config.ttl.empty() ? "24h" : config.ttl).with("ttl"));
  const std::string text = TRY(session.get("/coracle/v1/authority"));
  json::Tree tree;
  const json::Node answer = TRY(tree.parse(text));
  const pki::JoinToken made = pki::make_join_token(answer["authority"].string(), machine.random());
  cluster::BootstrapToken token;
  token.id = made.id;
  token.secret = made.secret;
  token.role = config.role;
  token.issued = cluster_time(answer, machine);
  if (ttl) token.expires = *token.issued + *ttl;
  if (config.uses > 0) token.uses = config.uses;
  token.description = "created by coracle token create";
  http::Request request = session.new_request("POST", std::string(kSecrets));
  request.body = cluster::token_secret_body(token);
  TRY(session.ask(request));
  print(made.text() + "\n");
  return {};
}

std::string state_of(const cluster::BootstrapToken& token, Wall now) {
  if (token.secret.empty()) return "unusable";
  if (token.expires && *token.expires <= now) return "expired";
  if (token.uses && *token.uses <= 0) return "used up";
  return "valid";
}

std::string server_window(const cluster::BootstrapToken& token) {
  if (!token.server_minutes || token.role != "server") return {};
  return join({" (for servers only for ", std::to_string((*token.server_minutes + 59) / 60),
               " more hours)"});
}

void print_tokens_json(json::Node secrets, Wall now) {
  json::Tree tree;
  const json::Node items = tree.make_object().array("items");
  for (const json::Node secret : secrets) {
    const cluster::BootstrapToken token = cluster::read_token_secret(secret);
    const json::Node item = items.append_object();
    item.set("id", token.id);
    item.set("role", token.role);
    item.set_null("usesLeft");
    if (token.uses) item.set("usesLeft", *token.uses);
    item.set_null("expires");
    if (token.expires) item.set("expires", rfc3339(*token.expires));
    item.set("state", state_of(token, now));
  }
  print_json(tree.root());
}

Result<> list(const Config& config, port_linux::Machine& machine, ApiSession& session) {
  json::Tree tree;
  const json::Node answer = tree.make_object();
  for (PagedList pages(session, {std::string(kSecrets),
                                 "fieldSelector=type%3Dbootstrap.kubernetes.io%2Ftoken"});
       TRY(pages.next());) {
    for (const json::Node secret : pages.items())
      answer.array("items").append(secret);
  }
  const std::string authority = TRY(session.get("/coracle/v1/authority"));
  json::Tree authority_tree;
  const Wall now = cluster_time(TRY(authority_tree.parse(authority)), machine);
  if (wants_json(config)) {
    print_tokens_json(answer["items"], now);
    return {};
  }
  if (answer["items"].size() == 0) {
    print("no tokens; create one with `coracle token create`\n");
    return {};
  }
  print("ID       ROLE     USES LEFT   EXPIRES                STATE\n");
  for (const json::Node secret : answer["items"]) {
    const cluster::BootstrapToken token = cluster::read_token_secret(secret);
    print(control::cell(token.id, 9) + control::cell(token.role, 9) +
          control::cell(token.uses ? std::to_string(*token.uses) : "any", 12) +
          control::cell(token.expires ? rfc3339(*token.expires) : "never", 23) +
          state_of(token, now) + server_window(token) + "\n");
  }
  return {};
}

Result<> revoke(ApiSession& session, std::string_view id) {
  // The whole token is taken as well: it is what people have at hand.
  const Result<pki::JoinToken> token = pki::parse_join_token(id);
  const std::string name =
      http::percent_encode(cluster::token_secret_name(token ? std::string_view(token->id) : id));
  const Result<std::string> done =
      session.ask(session.new_request("DELETE", join({kSecrets, "/", name})));
  if (!done && session.status() == 404)
    return fail(Code::kNotFound, "no such token; see `coracle token list`");
  TRY(done);
  print("revoked\n");
  return {};
}

}  // namespace

Result<int> run_token(const Arguments& arguments) {
  const std::string& what = arguments.positional[0];
  port_linux::Machine machine;
  const Config& config = arguments.config;
  if (config.kubeconfig == config.write_kubeconfig && !machine.disk().stat(config.kubeconfig))
    TRY(refuse_on_agent(machine.disk(), config));
  const auto session = TRY(ApiSession::open(machine, config));
  if (what == "create") TRY(create(config, machine, *session));
  if (what == "list") TRY(list(config, machine, *session));
  if (what == "revoke") TRY(revoke(*session, arguments.positional[1]));
  return 0;
}

}  // namespace coracle::cli
