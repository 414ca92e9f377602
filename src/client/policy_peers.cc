// SPDX-License-Identifier: GPL-2.0-or-later
#include "client/policy_peers.h"

#include "api/pod/network_view.h"
#include "base/log.h"
#include "client/memory.h"
#include "port/jobs.h"
#include "port/save.h"

namespace coracle::client {

namespace {

constexpr Duration kSavePeersSoon = seconds(1);  // after the first list, and for Namespaces
constexpr Duration kSavePeersLater = seconds(60);

api::Key key_of_peer(const api::Object& object) {
  return {&object.kind(), std::string(object.ns()), std::string(object.name())};
}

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
  context_.client.subscribe(*this);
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
  context_.client.unsubscribe(*this);
  stop_watching();
}

// Each connection lists again, because the servers' state may have been restored meanwhile.
void PolicyPeers::use_channel(http::Channel* channel) {
  cache_.doubt_all();
  for (const auto& each : reflectors_)
    each->list_again();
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
    remove_unseen(api::kNamespace);
    return remove_unseen(api::kPod);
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
  for (const auto& each : reflectors_) {
    if (channel_ != nullptr) each->forget(*channel_);
  }
  reflectors_.clear();
  seen_.clear();
}

void PolicyPeers::on_list_begins(Reflector& from) {
  std::erase_if(seen_, [&](const api::Key& key) { return key.kind == from.selection().kind; });
}

void PolicyPeers::on_unchanged(Reflector&, const api::Object& object) {
  seen_.insert(key_of_peer(object));
}

// Most changes of a Pod leave its view as it was, and are not worth a write to flash.
void PolicyPeers::on_object(Reflector&, api::ObjectRef object) {
  seen_.insert(key_of_peer(*object));
  if (context_.is_foreign) {
    Result<api::ObjectRef> view = api::make_object(
        object->kind(), api::network_view(object->kind(), object->text()), object->version());
    if (view) object = std::move(*view);
  }
  const api::ObjectRef known = cache_.get(object->kind(), object->ns(), object->name());
  if (known && known->text() == object->text()) return;
  publish(cache_.remove_replaced(*object));
  publish(cache_.put(object));
}

void PolicyPeers::on_gone(Reflector&, const api::Object& last) {
  seen_.erase(key_of_peer(last));
  publish(cache_.remove(key_of_peer(last), last.version()));
}

void PolicyPeers::on_list_complete(Reflector& from, uint64_t) {
  remove_unseen(*from.selection().kind);
  if (save_.is_armed()) save_.save_within(kSavePeersSoon);
}

void PolicyPeers::remove_unseen(const api::Kind& kind) {
  std::vector<api::Key> gone;
  api::for_each(cache_, kind, {}, [&](const api::ObjectRef& object) {
    if (!seen_.contains(key_of_peer(*object))) gone.push_back(key_of_peer(*object));
  });
  for (const api::Key& key : gone)
    publish(cache_.remove(key, 0));
}

void PolicyPeers::publish(const std::optional<api::Change>& change) {
  if (!change) return;
  for (api::Feed* feed : feeds_)
    feed->on_change(*change);
  save_.save_within(&change->after->kind() == &api::kNamespace ? kSavePeersSoon : kSavePeersLater);
}

}  // namespace coracle::client
