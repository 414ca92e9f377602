// SPDX-License-Identifier: GPL-2.0-or-later
// Gives Secrets of type kubernetes.io/service-account-token a new token after the ServiceAccount
// key was rotated. It scans in slices, since a cluster may hold many large Secrets.
#pragma once

#include <string>

#include "api/client.h"
#include "api/writer.h"
#include "port/clock.h"

namespace coracle::cluster {

class TokenSecretRenewal final : api::Visitor {
 public:
  TokenSecretRenewal(api::Client& client, port::Clock& clock) : client_(client), clock_(clock) {}
  TokenSecretRenewal(const TokenSecretRenewal&) = delete;
  TokenSecretRenewal& operator=(const TokenSecretRenewal&) = delete;

  void start(std::string key_pem);  // renews the tokens that this key has not signed
  bool is_running() const { return !key_.empty(); }

 private:
  bool visit(const api::ObjectRef& secret) override;
  void on_answer(Result<api::ObjectRef> answer);
  void scan();
  bool has_old_token(const api::Object& secret) const;

  api::Client& client_;
  port::Clock& clock_;
  std::string key_;
  std::string after_;   // storage key of the last Secret that is done
  std::string asking_;  // likewise, of the one that is being written
  size_t slice_bytes_ = 0;
  api::Writer writer_{
      client_, clock_, {{milliseconds(5), seconds(1)}}, {this, &TokenSecretRenewal::scan}};
};

}  // namespace coracle::cluster
