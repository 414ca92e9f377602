// SPDX-License-Identifier: GPL-2.0-or-later
#include "cluster/rotation/kubeconfig_expiry.h"

#include <algorithm>
#include <cstdlib>

#include "base/bytes.h"
#include "cluster/rotation/server_records.h"
#include "pki/integrity.h"

namespace coracle::cluster {

namespace {

constexpr Duration kExpiryCheckMax = minutes(24 * 60);  // the floor may be raised meanwhile
constexpr Duration kUndatedCheckEvery = minutes(1);     // a clock may be set without a step
constexpr Duration kExpiryRetry = seconds(5);
constexpr Duration kJustIssued = minutes(10);
constexpr Duration kDateResolution = seconds(1);

std::string user_record_prefix() {
  return join({api::kRecordPrefix, "user-"});
}

}  // namespace

KubeconfigExpiry::KubeconfigExpiry(const RecordContext& context,
                                   const ClusterTime& time,
                                   const Identity& identity,
                                   Duration admin_life)
    : context_(context),
      time_(time),
      identity_(identity),
      admin_life_(admin_life),
      timer_(context.clock.timer(*this)),
      update_(context, *this) {
  subscription_ += context_.store.subscribe({this, &KubeconfigExpiry::on_change});
  note_steps();
  check();
}

void KubeconfigExpiry::check() {
  timer_->arm(context_.clock.now());
}

void KubeconfigExpiry::on_change(const api::Change& change) {
  const api::Object& object = *change.after;
  if (api::is_record(object.kind(), object.ns(), object.name())) check();
}

void KubeconfigExpiry::note_steps() {
  const Duration lead{time_.now().ns - context_.clock.now().ns};
  if (std::abs((lead - lead_).ns) > kClockTolerance.ns) steady_since_ = time_.now();
  lead_ = lead;
}

// A clock that is ahead passes the end early. So it counts only if the whole life was seen to pass,
// or if the floor has just passed it, which follows no step for two weeks.
bool KubeconfigExpiry::has_run_out(const Certificate& certificate) const {
  if (certificate.expires >= time_.now()) return false;
  if (certificate.issued + kDateResolution >= steady_since_) return true;
  const std::optional<Wall> floor = time_.floor();
  return floor && certificate.expires < *floor && *floor - certificate.expires <= kLargeClockError;
}

bool KubeconfigExpiry::correct(api::UserRecord& user) const {
  bool has_changed = false;
  for (Certificate& each : user.certificates) {
    if (each.revoked || each.expired) continue;
    if (each.undated && !time_.is_estimate()) {
      const Duration error = std::max(time_.estimate_error(), Duration{});
      each.undated = false;
      each.extended = error > kClockTolerance;
      if (each.extended) each.expires = each.expires + error;
      has_changed = true;
    }
    each.expired = has_run_out(each);
    has_changed = has_changed || each.expired;
  }
  return has_changed;
}

Duration KubeconfigExpiry::until_next_check(const Certificate& certificate) const {
  Duration wait = certificate.undated ? kUndatedCheckEvery : kExpiryCheckMax;
  for (const Wall now : {time_.now(), time_.floor().value_or(time_.now())}) {
    if (certificate.expires >= now)
      wait = std::min(wait, certificate.expires - now + milliseconds(10));
  }
  return wait;
}

// People copy the administrator's kubeconfig, whose certificate is otherwise not listed.
bool KubeconfigExpiry::must_list_admin(json::Node record) const {
  if (!time_.is_estimate()) return false;
  const std::string& pem = identity_.admin.certificate_pem;
  const Result<pki::CertificateFacts> facts = pki::read_certificate(pem);
  const Result<std::string> serial = pki::serial_number(pem);
  if (!facts || !serial || time_between(facts->not_after, time_.now() + admin_life_) > kJustIssued)
    return false;
  const api::UserRecord admin = api::read_user_record(record);
  return !admin.unlisted_revoked &&
         std::ranges::count(admin.certificates, *serial, &Certificate::serial) == 0;
}

void KubeconfigExpiry::on_alarm(port::Timer&) {
  note_steps();
  extended_.clear();
  std::string to_update;
  std::optional<Duration> wait;
  for (const api::ObjectRef& record : api::list_by_prefix(
           context_.store, api::kConfigMap, api::kRecordNamespace, user_record_prefix())) {
    json::Tree tree;
    api::UserRecord user = api::read_user_record(api::parse_record(record, tree));
    if (correct(user)) to_update = record->name();
    for (const Certificate& each : user.certificates) {
      if (each.revoked || each.expired) continue;
      if (each.extended) extended_.insert(each.serial);
      wait = std::min(wait.value_or(kExpiryCheckMax), until_next_check(each));
    }
  }
  if (wait) timer_->arm(context_.clock.now() + *wait);
  if (update_.is_running()) return;
  const std::string admin = api::record_name("user", "admin");
  json::Tree tree;
  is_listing_admin_ = must_list_admin(
      api::parse_record(context_.store.get(api::kConfigMap, api::kRecordNamespace, admin), tree));
  if (is_listing_admin_) to_update = admin;
  if (!to_update.empty()) update_.start(std::move(to_update));
}

Result<std::string> KubeconfigExpiry::revise(json::Node record) {
  note_steps();
  if (!context_.store.get(api::kNamespace, {}, api::kRecordNamespace))
    return fail(Code::kUnavailable, "kube-system does not exist yet");
  if (is_listing_admin_ && must_list_admin(record))
    return add_certificate(record, identity_.admin.certificate_pem, identity_, time_);
  api::UserRecord user = api::read_user_record(record);
  return correct(user) ? user.text() : std::string();
}

void KubeconfigExpiry::on_updated(Result<> outcome) {
  timer_->arm(context_.clock.now() + (outcome ? Duration{} : kExpiryRetry));
}

}  // namespace coracle::cluster
