// SPDX-License-Identifier: GPL-2.0-or-later
#include "cluster/tokens/first_token_window.h"

#include "base/bytes.h"
#include "base/log.h"
#include "cluster/tokens/bootstrap_token.h"
#include "pki/join_token.h"

namespace coracle::cluster {
namespace {

constexpr int64_t kFirstDayMinutes = 24 * 60;
constexpr Duration kCountEvery = minutes(10);

api::Call count_down_call(const api::Object& secret, int64_t minutes_left) {
  json::Tree tree;
  const json::Node data = tree.make_object().object("data");
  if (minutes_left > 0) {
    data.set(kServerMinutesKey, base64(std::to_string(minutes_left)));
  } else {
    data.set_null(kServerMinutesKey);
    data.set("coracle-role", base64("agent"));
  }
  api::Call call;
  call.verb = api::CallVerb::kMergePatch;
  call.key = {&api::kSecret, std::string(kTokenNamespace), std::string(secret.name())};
  call.body = json::write(tree.root());
  call.expected_version = secret.version();
  return call;
}

Result<BootstrapToken> token_of_option(const std::string& text, std::string_view description) {
  const pki::JoinToken given = TRY(pki::parse_join_token(text));
  BootstrapToken token;
  token.id = given.id;
  token.secret = given.secret;
  token.role = "server";
  token.description = description;
  return token;
}

}  // namespace

Result<std::vector<BootstrapToken>> first_tokens(const Config& config) {
  std::vector<BootstrapToken> tokens;
  if (!config.server_token.empty()) {
    Result<BootstrapToken> token =
        token_of_option(config.server_token, "from --server-token of the first server");
    if (!token) return fail(token.error().code, "server-" + token.error().message);
    tokens.push_back(std::move(*token));
  }
  if (config.token.empty()) return tokens;
  BootstrapToken token = TRY(token_of_option(config.token, kFirstTokenDescription));
  if (tokens.empty())
    token.server_minutes = kFirstDayMinutes;
  else if (tokens.front().id != token.id)
    token.role = "agent";
  else
    return fail(Code::kBadRequest,
                "server-token: it must differ from token in the part before the dot");
  tokens.push_back(std::move(token));
  return tokens;
}

FirstTokenWindow::FirstTokenWindow(api::Client& client, port::Clock& clock)
    : client_(client),
      clock_(clock) {
  subscription_ += client_.subscribe({this, &FirstTokenWindow::on_change});
  writer_.schedule();
}

void FirstTokenWindow::on_change(const api::Change& change) {
  const api::Object& object = *change.after;
  if (change.type == api::ChangeType::kAdded && &object.kind() == &api::kSecret &&
      object.name().starts_with(token_secret_name("")) && !counted_until_)
    writer_.schedule();
}

// A token of release 0.2.0 has no minutes, and its first day is over.
void FirstTokenWindow::count_down() {
  const Mono now = clock_.now();
  const int64_t passed = (now - counted_until_.value_or(now)).ns / minutes(1).ns;
  counted_until_.reset();
  for (const api::ObjectRef& secret : list_token_secrets(client_.state())) {
    json::Tree tree;
    const BootstrapToken token = read_token_secret(secret->parse(tree));
    if (token.role != "server" || token.description != kFirstTokenDescription) continue;
    const int64_t left = token.server_minutes.value_or(0) - passed;
    if (passed > 0 || left <= 0) writer_.submit(count_down_call(*secret, left));
    if (left <= 0)
      LOG(kInfo, "cluster: the first server's token now admits only agents", kv("id", token.id));
    counted_until_ = now;
    writer_.schedule(kCountEvery);
  }
}

}  // namespace coracle::cluster
