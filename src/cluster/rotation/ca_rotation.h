// SPDX-License-Identifier: GPL-2.0-or-later
// One server's part in a CA rotation (rotation_record.h). Every step follows from the record and
// from the files in pki/, and is on disk before it is acknowledged, so a crash loses nothing.
//
// The new keys travel through the store, encrypted to a key that each member makes in memory for
// the purpose. Neither readers of the record nor holders of the old keys can open them.
#pragma once

#include <memory>
#include <string>

#include "api/writer.h"
#include "cluster/record_update.h"
#include "cluster/rotation/identity_updater.h"
#include "cluster/rotation_record.h"
#include "cluster/time/cluster_time.h"
#include "cluster/tokens/token_secret_renewal.h"
#include "store/disk/vault.h"

namespace coracle::cluster {

// What a rotation needs of the daemon around it.
class CredentialUser {
 public:
  virtual void renew_pod_tokens() = 0;
  virtual bool is_renewing_pod_tokens() const = 0;

 protected:
  ~CredentialUser() = default;
};

struct CredentialContext : RecordContext {
  api::Client& client;  // with all rights
  store::Vault& vault;
  const Identity& identity;  // The updater changes it.
  const IdentityOptions& options;
  IdentityUpdater& updater;
  const ClusterTime& time;
  CredentialUser& user;
};

class CaRotation final : RecordUpdate::Editor, port::Alarm {
 public:
  explicit CaRotation(const CredentialContext& context);
  CaRotation(const CaRotation&) = delete;
  CaRotation& operator=(const CaRotation&) = delete;

  // The operator's two changes to the record. Each may be repeated.
  Result<> begin(RotationRecord& record, RecordUpdate& update);
  Result<> finish(RotationRecord& record, bool force) const;
  // The agents that have not installed what they are to trust. Revoked ones do not count.
  std::vector<api::ObjectRef> nodes_behind(const RotationRecord& record) const;

 private:
  Result<std::string> revise(json::Node record) override;
  void on_updated(Result<> outcome) override;
  void on_change(const api::Change& change);
  void on_standing() { wake(Duration{}); }
  void on_alarm(port::Timer& timer) override;

  void wake(Duration after);
  bool holds_keys(const RotationRecord& record) const;
  Result<> fetch_keys(RotationRecord& record);
  Result<> send_keys(RotationRecord& record) const;
  Result<RotationPhase> catch_up(const RotationRecord& record);
  bool has_new_secrets_key(const RotationRecord& record);
  void annotate_nodes(const RotationRecord& record);

  CredentialContext context_;
  std::unique_ptr<port::Timer> timer_;
  RecordUpdate update_;
  TokenSecretRenewal token_secrets_;
  std::string envelope_key_;
  std::string made_pin_;  // of the CA that begin() has made and the record does not name yet
  std::string tokens_renewed_for_;  // pin of the CA
  std::string wanted_pins_;         // while this server leads
  std::string last_error_;
  Mono secrets_key_due_;
  Mono wake_at_;
  bool again_ = false;  // something happened while the update ran
  api::Writer writer_{context_.client,
                      context_.clock,
                      {{seconds(2), seconds(2)}, "cluster: cannot annotate a node"},
                      [this] { wake(Duration{}); }};
  Handle subscription_;
};

}  // namespace coracle::cluster
