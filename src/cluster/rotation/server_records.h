// SPDX-License-Identifier: GPL-2.0-or-later
// What a server keeps up to date in the store about itself. Each task is retried until it is done:
// - the token given to the first server, stored once, so that it stays revoked after a restart;
// - the extra DNS names of its certificate, which no agent may take, and whether it has an agent;
// - the address that it advertises;
// - a new administrator's certificate, when the one that it has was revoked.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "api/writer.h"
#include "cluster/rotation/ca_rotation.h"
#include "cluster/tokens/bootstrap_token.h"

namespace coracle::cluster {

struct ServerRecordOptions {
  std::string node_name;
  std::vector<BootstrapToken> first_tokens;  // of the first server's options
  bool has_extra_names = false;              // by --tls-san, or external addresses
  bool is_agentless = false;
  std::string forwarded = {};  // as in Layout
  std::string token_ids = {};  // of its options, separated by spaces
};

std::string forwarded_address(const api::State& state, std::string_view server);  // or empty

// Adds a client certificate of this cluster to the record of its user.
Result<std::string> add_certificate(json::Node record,
                                    std::string_view certificate_pem,
                                    const Identity& identity,
                                    const ClusterTime& time);

class ServerRecords final : RecordUpdate::Editor {
 public:
  ServerRecords(const CredentialContext& context, ServerRecordOptions options);
  ServerRecords(const ServerRecords&) = delete;
  ServerRecords& operator=(const ServerRecords&) = delete;

  void check();  // after the identity has changed
  bool is_token_pending() const;

 private:
  enum class Task : uint8_t { kToken, kNames, kAdmin, kAdminList, kTokenIds };
  Result<std::string> revise(json::Node record) override;
  void on_updated(Result<> outcome) override;
  void on_change(const api::Change& change);
  void on_answer(Result<api::ObjectRef> answer);
  void reconcile();
  void store_token();
  void warn_if_lasting(const Error& error);
  void start(Task task, std::string record);
  std::string names_text() const;
  std::string admin_list_text(json::Node record) const;  // empty: it is up to date
  bool is_admin_accepted(json::Node record) const;

  CredentialContext context_;
  ServerRecordOptions options_;
  const std::string admin_record_;
  RecordUpdate update_;
  Task task_ = Task::kToken;
  bool token_stored_ = false;
  std::string refused_admin_;  // the certificate that the running update replaces
  bool has_warned_ = false;
  api::Writer writer_{context_.client,
                      context_.clock,
                      {{milliseconds(40), seconds(5)}},
                      {this, &ServerRecords::reconcile}};
  Handle subscription_;
};

}  // namespace coracle::cluster
