// SPDX-License-Identifier: GPL-2.0-or-later
// The keys of one OIDC provider, and when they are downloaded: at the start, every hour, and after
// a token that none of them has signed. Anybody can send such a token, so those downloads back off.
// A failed download leaves the keys as they are.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "api/oidc/id_tokens.h"
#include "api/oidc/web_token.h"
#include "base/backoff.h"
#include "base/callback.h"
#include "cluster/host.h"

namespace coracle::cluster {

class ProviderKeys final : port::Alarm {
 public:
  // `authenticator` is borrowed from an AuthenticationConfig.
  ProviderKeys(Host host, json::Node authenticator, Callback<> on_wait_over);

  json::Node authenticator() const { return authenticator_; }
  std::string_view issuer() const { return authenticator_["issuer"]["url"].string(); }
  bool has_signed(const api::WebToken& token);
  bool is_worth_waiting_for() const { return download_.is_pending() && timer_->armed(); }

  // `record` is the cluster's record of all providers' keys. Downloaded keys are not replaced until
  // they are in it.
  bool is_saved() const { return unsaved_.empty(); }
  void load(json::Node record);
  void save(json::Node record, json::Node new_record) const;

 private:
  class DownloadJob;

  void on_alarm(port::Timer& timer) override;
  void start_download();
  void on_downloaded(const Result<std::string>& list);
  std::string record_key() const;

  const Host host_;
  const json::Node authenticator_;
  Callback<> on_wait_over_;
  std::vector<api::WebKey> keys_;
  std::string unsaved_;
  Mono quiet_until_;  // No token starts a download before.
  Backoff quiet_{seconds(2), minutes(1)};
  Backoff retry_{seconds(5), minutes(10)};
  // The next download, or during one the time after which requests no longer wait for it.
  std::unique_ptr<port::Timer> timer_;
  std::unique_ptr<port::InterruptibleQueue> queue_;
  port::JobHandle download_;
};

}  // namespace coracle::cluster
