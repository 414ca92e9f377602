// SPDX-License-Identifier: GPL-2.0-or-later
#include "client/policy_peers.h"

#include "api/network/agent_link.h"
#include "api/pod/network_view.h"
#include "base/log.h"
#include "client/memory.h"
#include "port/jobs.h"
#include "port/save.h"

namespace coracle::client {

namespace {

constexpr Duration kSavePeersSoon = seconds(1);  // after the first list, and for Namespaces
constexpr Duration kSavePeersLater = seconds(60);

void report_peers_saved(const Result<>& saved) {
  if (!saved)
    LOG(kError, "client: cannot save the peers of NetworkPolicies",
        kv("error", saved.error().message));
}

}  // namespace

PolicyPeers::PolicyPeers(const Context& context, std::string path)
    : context_(context),
      path_(std::move(path)),
      run_(context.clock.timer(*this)),
      save_(context.clock, *this) {
  subscription_ += context_.client.subscribe({this, &PolicyPeers::on_change});
  api::for_each(context_.client.state(), api::kNetworkPolicy, {},
                [this](const api::ObjectRef&) { ++policies_; });
  if (policies_ == 0) return;
  const Result<std::vector<api::ObjectRef>> saved = read_memory(context_.disk, path_);
  if (!saved && saved.error().code != Code::kNotFound)
    LOG(kWarn, "client: cannot read the peers of NetworkPolicies",
        kv("error", saved.error().message));
  for (const api::ObjectRef& object : saved ? *saved : std::vector<api::ObjectRef>())
    cache_.put(object);
}

PolicyPeers::~PolicyPeers() {
  stop_watching();
}

void PolicyPeers::use_channel(http::Channel* channel, bool must_list_again) {
  for (const auto& each : reflectors_) {
    if (channel != nullptr && must_list_again) each->list_again();
  }
  channel_ = channel;
  run_->arm(context_.clock.now());
}

void PolicyPeers::on_change(const api::Change& change) {
  if (&change.after->kind() != &api::kNetworkPolicy) return;
  if (change.type == api::ChangeType::kAdded) ++policies_;
  if (change.type == api::ChangeType::kDeleted) --policies_;
  run_->arm(context_.clock.now());
}

void PolicyPeers::on_stopped(Reflector&) {
  run_->arm(context_.clock.now());
}

void PolicyPeers::on_alarm(port::Timer& timer) {
  if (&timer == run_.get()) return run();
  save_.count_save();
  context_.job_queue.submit(port::make_save_job(context_.disk, path_,
                                                memory_text(cache_, {&api::kNamespace, &api::kPod}),
                                                report_peers_saved));
}

void PolicyPeers::run() {
  if (policies_ == 0) {
    stop_watching();
    for (const api::Kind* kind : {&api::kNamespace, &api::kPod}) {
      cache_.set_confirmed(*kind, false);
      remove_unconfirmed(*kind);
    }
    return;
  }
  if (reflectors_.empty()) {
    Reflected& self = *this;
    for (const api::Kind* kind : {&api::kNamespace, &api::kPod}) {
      Selection selection{kind, {}, {}, {}, {}};
      selection.is_foreign = context_.is_foreign;
      if (!context_.is_foreign) selection.accept = api::kNetworkViewType;
      reflectors_.push_back(std::make_unique<Reflector>(context_.clock, self, selection));
    }
  }
  std::optional<Mono> next;
  for (const auto& each : reflectors_) {
    if (channel_ == nullptr || each->running()) continue;
    if (each->due() <= context_.clock.now())
      each->run(*channel_);
    else
      next = std::min(next.value_or(each->due()), each->due());
  }
  if (next) run_->arm(*next);
}

void PolicyPeers::stop_watching() {
  reflectors_.clear();
}

void PolicyPeers::on_list_begins(Reflector& from) {
  cache_.set_confirmed(*from.selection().kind, false);
}

void PolicyPeers::on_unchanged(Reflector&, const api::Object& object) {
  cache_.confirm(object);
}

// Most changes of a Pod leave its view as it was, and are not worth a write to flash.
void PolicyPeers::on_object(Reflector&, api::ObjectRef object) {
  if (context_.is_foreign) {
    Result<api::ObjectRef> view = api::make_object(
        object->kind(), api::network_view(object->kind(), object->text()), object->version());
    if (view) object = std::move(*view);
  }
  publish(api::is_policy_peer(object->kind(), object->text())
              ? cache_.put(object)
              : cache_.remove(api::key_of(*object)));
}

void PolicyPeers::on_gone(Reflector&, const api::Object& last) {
  publish(cache_.remove(api::key_of(last)));
}

uint64_t PolicyPeers::checksum_version(const Reflector& from) const {
  constexpr size_t kDigestsMax = 256;
  if (cache_.size(*from.selection().kind) <= kDigestsMax) return 0;
  return from.version() > 0 ? from.version() : cache_.version();
}

bool PolicyPeers::confirm_checksum(const Reflector& from, uint64_t sum) {
  api::for_each(cache_, *from.selection().kind, {},
                [&sum](const api::ObjectRef& each) { sum -= api::object_digest(each->text(), 0); });
  if (sum == 0) cache_.set_confirmed(*from.selection().kind, true);
  return sum == 0;
}

void PolicyPeers::on_list_complete(Reflector& from, uint64_t) {
  remove_unconfirmed(*from.selection().kind);
  if (save_.is_armed()) save_.save_within(kSavePeersSoon);
}

void PolicyPeers::remove_unconfirmed(const api::Kind& kind) {
  for (const api::Key& key : cache_.unconfirmed(kind))
    publish(cache_.remove(key));
}

void PolicyPeers::publish(const std::optional<api::Change>& change) {
  if (!change) return;
  feeds_.notify(*change);
  if (path_.empty()) return;
  save_.save_within(&change->after->kind() == &api::kNamespace ? kSavePeersSoon : kSavePeersLater);
}

}  // namespace coracle::client
