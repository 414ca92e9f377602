// SPDX-License-Identifier: GPL-2.0-or-later
// Refuses what a ResourceQuota has no room for (upstream plugin resourcequota). What a namespace
// uses is counted when it is first asked for and kept up by the changes that follow. A write
// claims what it adds (store::Claim), so that two cannot both take the last place, through
// whichever servers.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "api/client.h"
#include "api/quota.h"
#include "apiserver/exchange.h"
#include "base/result.h"
#include "port/clock.h"
#include "store/store.h"

namespace coracle::apiserver {

class Quotas final : api::Visitor {
 public:
  Quotas(store::Store& store, port::Clock& clock) : store_(store), clock_(clock) {}
  Quotas(const Quotas&) = delete;
  Quotas& operator=(const Quotas&) = delete;

  void start();
  // 403 `exceeded quota`, or adds to the request's claims.
  Result<> admit(const Parts& parts, Request& request);

 private:
  struct Count {
    bool known = false;       // else counted when it is next needed
    uint64_t counted_at = 0;  // changes up to this version were in the state that was counted
    api::QuotaUsage used;
  };
  using Counts = std::map<std::string, Count, std::less<>>;  // by the quota's name

  bool load(std::string_view ns);
  void on_change(const api::Change& change);
  bool visit(const api::ObjectRef& quota) override;
  void on_unreadable(std::string_view key) override;
  void on_quota(const api::Change& change);
  void count(json::Node quota, std::string_view ns, Count& count) const;
  Result<> check(Request& request, json::Node quota, Count& count) const;

  void forget_lost(json::Node quota, std::string_view ns, api::QuotaUsage& used) const;

  store::Store& store_;
  port::Clock& clock_;
  bool may_have_quotas_ = false;  // Without any, a write does not ask the store for them.
  bool is_listed_ = false;        // The last load() has found all names.
  std::map<std::string, Counts, std::less<>> namespaces_;  // with quotas, once a write has asked
  Handle subscription_;
};

}  // namespace coracle::apiserver
