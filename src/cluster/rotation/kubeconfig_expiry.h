// SPDX-License-Identifier: GPL-2.0-or-later
// Keeps the life of the client certificates in the user records independent of wrong clocks:
// - One whose life has certainly run out is marked as expired, so no step back revives it.
// - One that was issued while no clock was set keeps the rest of its life when the date is learned.
//   Only its record says so: without it, the certificate ends at its own, earlier date.
// Every server does this. It has a timer only while a listed certificate is valid.
#pragma once

#include <memory>
#include <optional>
#include <set>
#include <string>

#include "api/credential_records.h"
#include "cluster/identity.h"
#include "cluster/record_update.h"
#include "cluster/time/cluster_time.h"
#include "http/tls/tls.h"

namespace coracle::cluster {

class KubeconfigExpiry final : public http::LifeExtensions, RecordUpdate::Editor, port::Alarm {
 public:
  // `admin_life` is that of the administrator's certificate in `identity`.
  KubeconfigExpiry(const RecordContext& context,
                   const ClusterTime& time,
                   const Identity& identity,
                   Duration admin_life);
  KubeconfigExpiry(const KubeconfigExpiry&) = delete;
  KubeconfigExpiry& operator=(const KubeconfigExpiry&) = delete;

  void check();  // after a step of the cluster time
  bool is_extended(std::string_view serial) const override { return extended_.contains(serial); }

 private:
  using Certificate = api::UserRecord::Certificate;

  void on_change(const api::Change& change);
  void on_alarm(port::Timer& timer) override;
  Result<std::string> revise(json::Node record) override;
  void on_updated(Result<> outcome) override;
  void note_steps();
  bool correct(api::UserRecord& user) const;  // false: nothing has changed
  bool has_run_out(const Certificate& certificate) const;
  Duration until_next_check(const Certificate& certificate) const;
  bool must_list_admin(json::Node record) const;

  RecordContext context_;
  const ClusterTime& time_;
  const Identity& identity_;
  const Duration admin_life_;
  std::unique_ptr<port::Timer> timer_;
  RecordUpdate update_;
  std::set<std::string, std::less<>> extended_;  // serial numbers
  Duration lead_;                                // of the cluster time over the monotonic clock
  Wall steady_since_;                            // the cluster time has not stepped since
  bool is_listing_admin_ = false;
  Handle subscription_;
};

}  // namespace coracle::cluster
