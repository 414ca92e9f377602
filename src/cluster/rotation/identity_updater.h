// SPDX-License-Identifier: GPL-2.0-or-later
// Changes and renews the keys and certificates of a running server. A job reads pki/, makes what is
// due, and saves all changed files at once. Only then does the server use them.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "cluster/identity.h"
#include "cluster/record_update.h"
#include "port/jobs.h"

namespace coracle::cluster {

// An empty change only renews the certificates that are due.
struct IdentityChange {
  std::optional<SharedKeys> keys = {};  // They replace the present ones.
  bool renews_admin = false;
  std::string_view message = {};  // a literal that is logged, with `ca`, after the change
  std::string ca = {};
};

class IdentityUser {
 public:
  virtual std::string member_name() const = 0;  // for its certificate; empty: it needs none
  // A job that this submits to the updater's queue counts as a part of the update.
  virtual Result<> use_identity(Identity identity, const pki::KeyAndCertificate& member) = 0;

 protected:
  ~IdentityUser() = default;
};

class IdentityUpdater {
 public:
  struct Context {
    port::Clock& clock;
    port::Disk& disk;
    port::Random& random;
    port::JobQueue& job_queue;
    const IdentityOptions& options;
    IdentityUser& user;
  };
  explicit IdentityUpdater(const Context& context) : context_(context) {}

  void renew();
  // From RecordUpdate::Editor::revise(), which is called again when the change is in use. Returns
  // the error that revise() returns meanwhile.
  Error update(IdentityChange change, RecordUpdate& waiter);
  // Likewise, if an update is running. An editor calls it before it relies on the present keys.
  Result<> wait_until_idle(RecordUpdate& waiter);

 private:
  class UpdateJob;
  void start(IdentityChange change);
  void finish(const Result<>& outcome);

  const Context context_;
  List<RecordUpdate> waiters_;
  bool is_renewal_due_ = false;
  port::JobHandle jobs_;
};

}  // namespace coracle::cluster
