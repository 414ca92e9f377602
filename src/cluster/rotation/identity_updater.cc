// SPDX-License-Identifier: GPL-2.0-or-later
#include "cluster/rotation/identity_updater.h"

#include <utility>

#include "base/log.h"

namespace coracle::cluster {

class IdentityUpdater::UpdateJob final : public port::Job {
 public:
  UpdateJob(IdentityUpdater& owner, IdentityChange change)
      : Job(port::IfCancelled::kSkip),
        owner_(owner),
        disk_(owner.context_.disk),
        random_(owner.context_.random),
        options_(owner.context_.options),
        member_name_(owner.context_.user.member_name()),
        now_(owner.context_.clock.trusted()),
        change_(std::move(change)) {}

  void run() override { outcome_ = load().with("cannot load the keys and certificates"); }
  void done() override {
    if (outcome_) outcome_ = owner_.context_.user.use_identity(std::move(identity_), member_);
    if (outcome_ && !change_.message.empty()) LOG(kInfo, change_.message, kv("ca", change_.ca));
    IdentityUpdater& owner = owner_;
    owner.context_.job_queue.submit(
        owner.jobs_, port::make_job(
                         port::IfCancelled::kSkip, [outcome = outcome_] { return outcome; },
                         [&owner](const Result<>& outcome) { owner.finish(outcome); }));
  }

 private:
  Result<> load() {
    const std::string& directory = options_.directory;
    TRY(port::recover_save(disk_, directory));
    port::FileSet staged{directory, {}};
    const KeyStorage storage(disk_, staged);
    // rotation.json overrides the other files, so it is renamed first and removed last.
    if (const std::optional<SharedKeys>& keys = change_.keys)
      TRY(keys->rotation ? save_rotation_keys(directory, *keys->rotation, storage)
                         : save_shared_keys(directory, *keys, storage));
    if (change_.renews_admin) TRY(discard_admin_certificate(options_, storage));
    options_.creation = Creation::kNothing;
    identity_ = TRY(load_or_make_identity(options_, storage, random_, now_));
    if (!member_name_.empty())
      member_ = TRY(member_certificate(options_, identity_.peer_authority, member_name_, storage,
                                       random_, now_));
    Result<> saved = port::save(disk_, staged);
    if (saved || change_.keys) return saved;
    // On a full disk the certificates serve all the same, and are made again at the next start.
    LOG(kError, "daemon: cannot save the certificate", kv("error", saved.error().message));
    return {};
  }

  IdentityUpdater& owner_;
  port::Disk& disk_;
  port::Random& random_;
  IdentityOptions options_;
  const std::string member_name_;
  const Wall now_;
  const IdentityChange change_;
  Identity identity_;
  pki::KeyAndCertificate member_;
  Result<> outcome_;
};

void IdentityUpdater::renew() {
  is_renewal_due_ = jobs_.is_pending();
  if (!is_renewal_due_) start({});
}

Error IdentityUpdater::update(IdentityChange change, RecordUpdate& waiter) {
  if (!jobs_.is_pending()) start(std::move(change));
  return wait_until_idle(waiter).error();
}

Result<> IdentityUpdater::wait_until_idle(RecordUpdate& waiter) {
  if (!jobs_.is_pending()) return {};
  waiters_.push_back(waiter);
  return fail(Code::kUnavailable, "the keys are being saved");
}

void IdentityUpdater::start(IdentityChange change) {
  context_.job_queue.submit(jobs_, std::make_unique<UpdateJob>(*this, std::move(change)));
}

void IdentityUpdater::finish(const Result<>& outcome) {
  if (!outcome && waiters_.empty())
    LOG(kError, "daemon: cannot renew the certificates", kv("error", outcome.error().message));
  while (RecordUpdate* waiter = waiters_.front())
    waiter->resume(outcome);
  if (is_renewal_due_) renew();
}

}  // namespace coracle::cluster
