// SPDX-License-Identifier: GPL-2.0-or-later
// Verifies ID tokens by the cluster setting authentication-config. The providers' keys are kept in
// a record of the cluster, so a server that restarts or joins while a provider is away has them.
#pragma once

#include <memory>
#include <set>
#include <string>
#include <vector>

#include "api/oidc/authentication_config.h"
#include "cluster/oidc/provider_keys.h"
#include "cluster/record_update.h"

namespace coracle::cluster {

class OidcProviders final : public api::IdTokens, RecordUpdate::Editor, port::Alarm, port::TurnEnd {
 public:
  OidcProviders(Host host, store::Store& store);
  OidcProviders(const OidcProviders&) = delete;
  OidcProviders& operator=(const OidcProviders&) = delete;

  bool knows_issuer(std::string_view token) const override;
  Result<api::OidcUser> verify(std::string_view token, Lifetime lifetime) override;
  bool has_checked_signature(std::string_view token) const override;
  bool await_keys(std::string_view token, KeyWaiter& waiter) override;

 private:
  void on_change(const api::Change& change);
  void on_download_wait_over();
  Result<std::string> revise(json::Node record) override;
  void on_updated(Result<> outcome) override;
  void on_alarm(port::Timer& timer) override;
  void on_turn_end() override;
  void load_setting();
  void load_keys();
  ProviderKeys* provider_of(const api::WebToken& token) const;

  const Host host_;
  store::Store& store_;
  std::string setting_digest_;
  std::unique_ptr<api::AuthenticationConfig> config_;
  std::vector<std::unique_ptr<ProviderKeys>> providers_;
  std::set<std::string> checked_;  // digests of tokens with a good signature
  List<KeyWaiter> waiters_;
  RecordUpdate update_;
  std::unique_ptr<port::Timer> save_timer_;
  Backoff save_backoff_{seconds(1), minutes(10)};
  Handle subscription_;
};

}  // namespace coracle::cluster
