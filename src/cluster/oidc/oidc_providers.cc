// SPDX-License-Identifier: GPL-2.0-or-later
#include "cluster/oidc/oidc_providers.h"

#include <algorithm>
#include <utility>

#include "api/credential_records.h"
#include "api/oidc/claim_mapping.h"
#include "base/log.h"
#include "cluster/settings/settings.h"
#include "pki/digest.h"

namespace coracle::cluster {

namespace {

constexpr size_t kCheckedIdTokensMax = 256;
constexpr size_t kKeyWaitersMax = 64;

std::string oidc_record_name() {
  return api::record_name("oidc", "keys");
}

}  // namespace

OidcProviders::OidcProviders(Host host, store::Store& store)
    : host_(host),
      store_(store),
      update_({store, host.clock(), host.random()}, *this),
      save_timer_(host.clock().timer(*this)) {
  subscription_ += store_.subscribe({this, &OidcProviders::on_change});
  load_setting();
}

// At once, because the API server checks its open streams at the end of this turn.
void OidcProviders::on_change(const api::Change& change) {
  const api::Object& object = *change.after;
  if (!api::is_record(object.kind(), object.ns(), object.name())) return;
  if (is_settings_record(object)) load_setting();
  if (object.name() == oidc_record_name()) load_keys();
}

void OidcProviders::load_setting() {
  const std::string text = stored_setting(store_, kAuthenticationConfig).value_or("");
  const std::string digest = text.empty() ? text : pki::sha256(text);
  if (std::exchange(setting_digest_, digest) == digest) return;
  providers_.clear();
  checked_.clear();
  config_.reset();
  host_.clock().at_turn_end(*this);
  if (text.empty()) return;
  config_ = std::make_unique<api::AuthenticationConfig>();
  if (const Result<> read = config_->read(text); !read) {
    LOG(kError, "cluster: cannot use the setting authentication-config",
        kv("error", read.error().message));
    return;
  }
  for (const json::Node each : config_->authenticators())
    providers_.push_back(
        std::make_unique<ProviderKeys>(host_, each, [this] { on_download_wait_over(); }));
  load_keys();
}

// --- Tokens

ProviderKeys* OidcProviders::provider_of(const api::WebToken& token) const {
  for (const auto& each : providers_) {
    if (each->issuer() == token.issuer()) return each.get();
  }
  return nullptr;
}

bool OidcProviders::knows_issuer(std::string_view token) const {
  return !providers_.empty() &&
         (token.size() > api::kWebTokenBytesMax || provider_of(api::WebToken(token)) != nullptr);
}

bool OidcProviders::has_checked_signature(std::string_view token) const {
  return !checked_.empty() && checked_.contains(pki::sha256(token));
}

Result<api::OidcUser> OidcProviders::verify(std::string_view token, Lifetime lifetime) {
  if (token.size() > api::kWebTokenBytesMax)
    return fail(Code::kUnauthorized,
                "it is larger than 128 KiB; let the provider list fewer groups");
  const api::WebToken parsed(token);
  ProviderKeys* provider = provider_of(parsed);
  if (provider == nullptr) return fail(Code::kUnauthorized, "its issuer is unknown");
  if (!config_->allows_algorithm(parsed.algorithm()))
    return fail(Code::kUnauthorized, "its signing algorithm is not allowed");
  if (!has_checked_signature(token)) {
    if (!provider->has_signed(parsed))
      return fail(Code::kUnauthorized, "no known key of its issuer has signed it");
    if (checked_.size() >= kCheckedIdTokensMax) checked_.clear();
    checked_.insert(pki::sha256(token));
  }
  if (lifetime == Lifetime::kCheck) {
    const Wall now = host_.clock().trusted();
    if (const int64_t end = parsed.claims()["exp"].integer(); end > 0 && end <= now.seconds())
      host_.clock().note_expiry(unix_time(end));
    TRY(api::check_token_lifetime(parsed.claims(), now));
  }
  return api::map_claims(*config_, provider->authenticator(), parsed.claims());
}

bool OidcProviders::await_keys(std::string_view token, KeyWaiter& waiter) {
  const ProviderKeys* provider = provider_of(api::WebToken(token));
  if (provider == nullptr || !provider->is_worth_waiting_for() || has_checked_signature(token))
    return false;
  size_t count = 0;
  for (KeyWaiter* each = waiters_.front(); each != nullptr; each = waiters_.next(each))
    ++count;
  if (count >= kKeyWaitersMax) return false;
  waiters_.push_back(waiter);
  return true;
}

// Those who wait for another provider come back through await_keys().
void OidcProviders::on_turn_end() {
  List<KeyWaiter> woken;
  while (KeyWaiter* waiter = waiters_.front()) {
    waiter->unlink();
    woken.push_back(*waiter);
  }
  while (KeyWaiter* waiter = woken.front()) {
    waiter->unlink();
    waiter->on_key_wait_over();
  }
}

// --- The record of the keys

void OidcProviders::load_keys() {
  json::Tree tree;
  const json::Node record = api::parse_record(
      store_.get(api::kConfigMap, api::kRecordNamespace, oidc_record_name()), tree);
  for (const auto& each : providers_)
    each->load(record);
  checked_.clear();
}

void OidcProviders::on_download_wait_over() {
  host_.clock().at_turn_end(*this);
  if (std::ranges::all_of(providers_, &ProviderKeys::is_saved)) return;
  checked_.clear();
  save_timer_->arm(host_.clock().now());
}

void OidcProviders::on_alarm(port::Timer&) {
  if (std::ranges::all_of(providers_, &ProviderKeys::is_saved)) return save_backoff_.reset();
  if (!update_.is_running()) update_.start(oidc_record_name());
}

Result<std::string> OidcProviders::revise(json::Node record) {
  json::Tree tree;
  const json::Node revised = tree.make_object();
  for (const auto& each : providers_)
    each->save(record, revised);
  return json::write(revised);
}

void OidcProviders::on_updated(Result<>) {
  load_keys();
  save_timer_->arm(host_.clock().now() + save_backoff_.next());
}

}  // namespace coracle::cluster
