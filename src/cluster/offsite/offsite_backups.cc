// SPDX-License-Identifier: GPL-2.0-or-later
#include "cluster/offsite/offsite_backups.h"

#include <utility>

#include "api/credential_records.h"
#include "api/skim.h"
#include "base/bytes.h"
#include "base/log.h"
#include "cluster/join/bootstrap_token.h"
#include "cluster/settings/settings.h"

namespace coracle::cluster {
namespace {

std::string unserved_claim_problem(const std::vector<BackupItem>& claims) {
  if (claims.empty()) return {};
  return join({"claim ", claims.front().ns, "/", claims.front().name,
               " is labelled for backup, but uploads to S3 are off"});
}

}  // namespace

OffsiteBackups::OffsiteBackups(const OffsiteContext& context,
                               api::Client& client,
                               BackupCatalog& claims,
                               std::string node_name)
    : context_(context),
      client_(client),
      claims_(claims),
      node_name_(std::move(node_name)),
      review_(context.host.clock().timer(*this)) {
  context_.store.subscribe(*this);
  context_.store.membership().listen(*this);
  review_after({});
}

OffsiteBackups::~OffsiteBackups() {
  context_.store.membership().unlisten(*this);
  context_.store.unsubscribe(*this);
  client_.forget(*this);
}

void OffsiteBackups::stop() {
  review_.reset();
  state_uploader_.reset();
  claim_uploader_.reset();
}

void OffsiteBackups::review_after(Duration delay) {
  if (review_) review_->arm(context_.host.clock().now() + delay);
}

void OffsiteBackups::on_change(const api::Change& change) {
  const api::Object& object = *change.after;
  const bool is_secret = &object.kind() == &api::kSecret && object.name() == secret_ &&
                         object.ns() == api::kRecordNamespace;
  if (is_secret || is_settings_record(object)) review_after({});
  if (!is_on() && &object.kind() == &api::kPersistentVolumeClaim && review_ && !review_->armed())
    review_after(seconds(1));
  if (!state_uploader_) return;
  if (is_secret) state_uploader_->check_soon();
  if (is_secret || claims_.changes_items(change)) claim_uploader_->check_soon();
}

void OffsiteBackups::on_alarm(port::Timer&) {
  const std::string secret = stored_setting(context_.store, kS3ConfigSecret).value_or(secret_);
  const auto given = parse_ttl(stored_setting(context_.store, kClusterBackupInterval).value_or(""));
  const Duration interval = given ? given->value_or(Duration()) : kDefaultBackupInterval;
  const bool leads = context_.store.leading_term() != 0;
  if (!leads || secret != secret_ || interval != interval_) {
    state_uploader_.reset();
    claim_uploader_.reset();
  }
  secret_ = secret;
  interval_ = interval;
  create_options_secret();
  if (!condition_)
    condition_ = std::make_unique<NodeCondition>(client_, context_.host.clock(), node_name_,
                                                 "BackupUploadFailed");
  if (!leads) return condition_->set({});
  if (!is_on()) return condition_->set(unserved_claim_problem(claims_.items()));
  if (state_uploader_) return;
  Uploader::Listener& listener = *this;
  state_uploader_ = std::make_unique<Uploader>(
      context_, state_, Uploader::Options{"state", secret_, interval_}, listener);
  claim_uploader_ = std::make_unique<Uploader>(
      context_, claims_, Uploader::Options{"claims", secret_, interval_}, listener);
}

void OffsiteBackups::create_options_secret() {
  const std::string& text = context_.config.s3_options_secret;
  if (text.empty() || api::skim(text, {"metadata", "name"}) != secret_ ||
      !context_.store.lacks(api::kSecret, api::kRecordNamespace, secret_))
    return;
  api::Call call;
  call.key = {&api::kSecret, std::string(api::kRecordNamespace), secret_};
  call.body = text;
  client_.submit(std::move(call), *this, 0);
}

void OffsiteBackups::on_answer(uint64_t, Result<api::ObjectRef> answer) {
  if (answer || answer.error().code == Code::kAlreadyExists) return backoff_.reset();
  LOG(kWarn, "daemon: cannot store the S3 options", kv("error", answer.error().message));
  review_after(backoff_.next());
}

std::string OffsiteBackups::problem() const {
  return (state_uploader_->problem().empty() ? claim_uploader_ : state_uploader_)->problem();
}

std::string OffsiteBackups::status_line() const {
  if (!is_on()) return {};
  std::string text = "uploaded by the leader";
  if (state_uploader_)
    text = problem().empty() ? state_uploader_->newest_url() : "FAILED: " + problem();
  return join({"backup in S3: ", text.empty() ? "none yet" : text, "\n"});
}

}  // namespace coracle::cluster
