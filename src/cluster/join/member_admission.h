// SPDX-License-Identifier: GPL-2.0-or-later
// Makes devices members of the store: one at a time, as learners that are promoted by themselves
// once they have caught up. A device that comes back under its name without its disk gets a new
// number; the old one is removed.
#pragma once

#include <deque>
#include <memory>
#include <string>

#include "cluster/identity.h"
#include "cluster/join/join_site.h"
#include "store/disk/vault.h"
#include "store/store.h"

namespace coracle::cluster {

class MemberAdmission final : public ServerAdmission, port::Alarm {
 public:
  MemberAdmission(store::Membership& membership,
                  port::Clock& clock,
                  const Identity& identity,
                  const store::Vault& vault);
  MemberAdmission(const MemberAdmission&) = delete;
  MemberAdmission& operator=(const MemberAdmission&) = delete;

  Result<Handle> admit(json::Node request, Callback<Result<std::string>> done) override;
  Result<std::string> welcome_of(uint64_t cluster, uint64_t member) const override;

 private:
  struct Application {
    store::Member member;
    Callback<Result<std::string>> done;
    Mono until;
  };
  void on_membership(Result<> outcome);
  void on_alarm(port::Timer&) override { next(); }
  void next();
  void answer(Result<std::string> text);
  std::string welcome(const store::Member& member) const;

  store::Membership& membership_;
  port::Clock& clock_;
  const Identity& identity_;
  const store::Vault& vault_;
  std::deque<Application> queue_;  // the first one is under way
  bool asked_ = false;
  std::unique_ptr<port::Timer> retry_;
  Handle member_change_;
};

}  // namespace coracle::cluster
