// SPDX-License-Identifier: GPL-2.0-or-later
#include "cluster/oidc/provider_keys.h"

#include "base/bytes.h"
#include "base/log.h"
#include "cluster/oidc/key_download.h"
#include "config/environment.h"
#include "config/image_settings.h"
#include "pki/digest.h"

namespace coracle::cluster {

namespace {

constexpr Duration kKeyRefreshInterval = minutes(60);
constexpr Duration kKeyWaitMax = seconds(5);

}  // namespace

class ProviderKeys::DownloadJob final : public port::Job {
 public:
  DownloadJob(ProviderKeys& owner, json::Node issuer)
      : Job(port::IfCancelled::kSkip),
        owner_(owner),
        disk_(owner.host_.disk()),
        worker_(owner.queue_->context()),
        now_(owner.host_.clock().trusted()),
        source_{std::string(issuer["url"].string()),
                std::string(issuer["discoveryURL"].string()),
                std::string(issuer["certificateAuthority"].string()),
                system_ca_bundles(),
                {environment_variable("HTTPS_PROXY"), {}, environment_variable("NO_PROXY")}} {}

  void run() override { list_ = download_keys(source_, disk_, worker_, now_); }
  void done() override { owner_.on_downloaded(list_); }

 private:
  ProviderKeys& owner_;
  port::Disk& disk_;
  port::JobContext& worker_;
  const Wall now_;
  const KeySource source_;
  Result<std::string> list_{Error()};
};

ProviderKeys::ProviderKeys(Host host, json::Node authenticator, Callback<> on_wait_over)
    : host_(host),
      authenticator_(authenticator),
      on_wait_over_(std::move(on_wait_over)),
      timer_(host.clock().timer(*this)),
      queue_(host.queues().create_interruptible("oidc-keys")) {
  timer_->arm(host_.clock().now());
}

bool ProviderKeys::has_signed(const api::WebToken& token) {
  if (token.is_signed_by(keys_)) return true;
  if (!download_.is_pending() && host_.clock().now() >= quiet_until_) {
    quiet_.next();
    start_download();
  }
  return false;
}

void ProviderKeys::on_alarm(port::Timer&) {
  if (download_.is_pending()) return on_wait_over_();
  quiet_.reset();
  start_download();
}

void ProviderKeys::start_download() {
  timer_->arm(host_.clock().now() + kKeyWaitMax);
  queue_->submit(download_, std::make_unique<DownloadJob>(*this, authenticator_["issuer"]));
}

void ProviderKeys::on_downloaded(const Result<std::string>& list) {
  json::Tree tree;
  if (list && tree.parse(*list)) {
    std::vector<api::WebKey> keys = api::take_web_keys(tree.root());
    if (keys != keys_) unsaved_ = *list;
    keys_ = std::move(keys);
  }
  const bool has_failed = !list || keys_.empty();
  // A site may be offline for long, and needs nobody while it has keys.
  if (has_failed && (!retry_.is_active() || keys_.empty()))
    LOG(kWarn, "cluster: cannot get the keys of an OIDC provider", kv("issuer", issuer()),
        kv("cached_keys", keys_.size()),
        kv("error", list ? "it has no supported signing key" : list.error().message));
  if (!has_failed) retry_.reset();
  const Mono now = host_.clock().now();
  quiet_until_ = now + quiet_.delay();
  timer_->arm(now + (has_failed ? retry_.next() : kKeyRefreshInterval));
  on_wait_over_();
}

// Keys that came from another address or under another CA are not trusted.
std::string ProviderKeys::record_key() const {
  const json::Node from = authenticator_["issuer"];
  return hex(pki::sha256(join(
      {issuer(), " ", from["discoveryURL"].string(), " ", from["certificateAuthority"].string()})));
}

void ProviderKeys::load(json::Node record) {
  const json::Node list = record[record_key()];
  if (!list) return;
  if (json::write(list) == unsaved_) unsaved_.clear();
  if (is_saved()) keys_ = api::take_web_keys(list);
}

void ProviderKeys::save(json::Node record, json::Node new_record) const {
  const std::string key = record_key();
  json::Tree tree;
  new_record.set(key, !is_saved() && tree.parse(unsaved_) ? tree.root() : record[key]);
}

}  // namespace coracle::cluster
