// SPDX-License-Identifier: GPL-2.0-or-later
#include "storage/node/volumes/tokens.h"

#include <algorithm>

#include "base/bytes.h"

namespace coracle::node {

namespace {

constexpr std::string_view kPlaceholder = "offline";  // client/calls.cc answers with the same
constexpr Duration kRetry = seconds(10);
constexpr Duration kRenewMax = minutes(60 * 24);

std::string request_body(json::Node pod, const TokenWanted& wanted) {
  json::Tree tree;
  const json::Node request = tree.make_object();
  request.set("apiVersion", "authentication.k8s.io/v1");
  request.set("kind", "TokenRequest");
  const json::Node spec = request.object("spec");
  if (!wanted.audience.empty())
    spec.array("audiences").append(wanted.audience);
  else
    spec.array("audiences");
  spec.set("expirationSeconds", wanted.expiration_seconds);
  const json::Node bound = spec.object("boundObjectRef");
  bound.set("kind", "Pod");
  bound.set("apiVersion", "v1");
  bound.set("name", pod["metadata"]["name"].string());
  bound.set("uid", pod["metadata"]["uid"].string());
  return json::write(request);
}

// By its claims. The TokenRequest's status understates it for the default token of a Pod.
Duration real_life(std::string_view token) {
  const std::vector<std::string_view> parts = split(token, '.');
  const std::string claims = from_base64url(parts.size() == 3 ? parts[1] : "").value_or("");
  json::Tree tree;
  const Result<json::Node> root = tree.parse(claims);
  if (!root) return {};
  const auto time = [&](std::string_view claim) {
    return std::clamp<int64_t>((*root)[claim].integer(), 0, INT64_MAX / seconds(1).ns);
  };
  return seconds(time("exp") - time("iat"));
}

}  // namespace

const TokenText& Tokens::want(TokenWanted wanted) {
  const auto known = std::ranges::find(texts_, wanted, &TokenText::wanted);
  if (known != texts_.end()) return *known;
  states_.push_back({});
  texts_.push_back({std::move(wanted), {}});
  return texts_.back();
}

bool Tokens::ensure(json::Node pod) {
  for (TokenWanted& wanted : tokens_wanted(pod))
    want(std::move(wanted));
  for (size_t i = 0; i < states_.size(); ++i) {
    if (!states_[i].pending && clock_.now() >= states_[i].ask_at) ask(i, pod);
    if (placeholders_ && texts_[i].text.empty()) texts_[i].text = kPlaceholder;
  }
  return std::ranges::none_of(texts_, [](const TokenText& token) { return token.text.empty(); });
}

std::optional<Mono> Tokens::due() const {
  std::optional<Mono> first;
  for (const State& state : states_) {
    if (!state.pending && (!first || state.ask_at < *first)) first = state.ask_at;
  }
  return first;
}

void Tokens::renew() {
  for (State& state : states_) {
    state.ask_at = clock_.now();
    state.stale = state.request_stale = true;
  }
}

bool Tokens::is_renewing() const {
  return std::ranges::any_of(states_, &State::stale);
}

void Tokens::renew_placeholders() {
  placeholders_ = false;
  for (size_t i = 0; i < states_.size(); ++i) {
    if (texts_[i].text == kPlaceholder) states_[i].ask_at = clock_.now();
  }
}

void Tokens::ask(size_t index, json::Node pod) {
  api::Call call;
  call.verb = api::CallVerb::kCreate;
  call.subresource = api::Subresource::kToken;
  const std::string_view account = pod["spec"]["serviceAccountName"].string("default");
  call.key = {&api::kServiceAccount, std::string(pod["metadata"]["namespace"].string()),
              std::string(account)};
  call.body = request_body(pod, texts_[index].wanted);
  states_[index].pending = true;
  states_[index].request_stale = false;
  calls_ += client_.submit(std::move(call), [this, token = index](Result<api::ObjectRef> answer) {
    on_answer(token, std::move(answer));
  });
}

void Tokens::on_answer(uint64_t token, Result<api::ObjectRef> answer) {
  const size_t index = static_cast<size_t>(token);
  if (index >= states_.size()) return;
  State& state = states_[index];
  state.pending = false;
  state.ask_at = clock_.now() + kRetry;
  if (!answer) return on_tokens_(false, answer.error().message);
  json::Tree tree;
  const Result<json::Node> parsed = tree.parse((*answer)->text());
  const json::Node status = parsed ? (*parsed)["status"] : json::Node();
  const auto expires = parse_rfc3339(status["expirationTimestamp"].string());
  if (status["token"].string().empty() || !expires)
    return on_tokens_(false, "the TokenRequest response contains no token");
  texts_[index].text = status["token"].string();
  texts_[index].expires = *expires;
  // The server's clock may be ahead of this one.
  Duration life =
      std::min(*expires - clock_.trusted(), seconds(texts_[index].wanted.expiration_seconds));
  if (is_metered_) life = std::max(life, real_life(texts_[index].text));
  const Duration wait = std::clamp(Duration{life.ns / 5 * 4}, kRetry, kRenewMax);
  state.stale = state.request_stale;
  state.ask_at = clock_.now() + (state.stale ? Duration{} : wait);
  on_tokens_(true, {});
}

}  // namespace coracle::node
