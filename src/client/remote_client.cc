// SPDX-License-Identifier: GPL-2.0-or-later
#include "client/remote_client.h"

#include <algorithm>

#include "api/credential_records.h"
#include "api/device/kinds.h"
#include "api/network/agent_link.h"
#include "api/pod/image_policy.h"
#include "base/log.h"
#include "client/foreign.h"
#include "client/memory.h"
#include "client/needs.h"
#include "client/source_limit.h"
#include "client/volume_needs.h"

namespace coracle::client {

namespace {

constexpr size_t kWatchesMax = 80;  // of the 100 streams that a server grants
constexpr size_t kFetchesMax = 8;   // Their answers arrive interleaved, and each may be large.
constexpr Duration kListedEvery = seconds(60);      // what is beyond them
constexpr Duration kLeaseEvery = minutes(24 * 60);  // a heartbeat notices that it is gone
// Within the servers' history. Only the list of Pods is costly for a server, which scans all.
constexpr Duration kPodBookmarks = minutes(4);
constexpr Duration kPingAfterHeartbeat = seconds(3);
constexpr Duration kPatienceFirst = seconds(6);    // with a server that is of no use
constexpr Duration kPatienceUntried = seconds(1);  // while another server may have a quorum
constexpr Duration kPatienceMost = minutes(1);
constexpr std::string_view kLeases = "kube-node-lease";

// An older kube-apiserver lacks these kinds, and refuses them with 403 before it says so. None of
// them restricts anything.
bool is_optional(const Selection& selection) {
  return selection.is_foreign &&
         (selection.kind == &api::kServiceCIDR || selection.kind == &api::kResourceSlice ||
          selection.kind == &api::kCSIDriver);
}

bool is_guard(const Selection& selection) {
  return selection.kind == &api::kNetworkPolicy ||
         api::is_image_policy(*selection.kind, selection.ns, selection.name);
}

bool is_server_list(const api::Object& object) {
  return &object.kind() == &api::kEndpointSlice && object.ns() == "default" &&
         object.name() == "kubernetes";
}

// A kube-apiserver sends the whole Node.
api::ObjectRef slim_node(const api::ObjectRef& node) {
  Result<api::ObjectRef> made =
      api::make_object(api::kNode, api::node_view(node->text()), node->version());
  if (made) return std::move(*made);
  return node;
}

}  // namespace

RemoteClient::RemoteClient(const RemotePorts& ports, RemoteOptions options)
    : ports_(ports),
      options_(std::move(options)),
      calls_(ports.clock, *this),
      retry_(ports.clock.timer(*this)),
      save_(ports.clock, *this),
      patience_(kPatienceFirst * 2, kPatienceMost),
      link_(ports.clock, ports.network, ports.random, *this) {
  link_.use_servers(options_.servers, options_.preferred_servers);
  // The list was saved in the order of on_servers(), so the first tells the side of the last run.
  if (!options_.servers.empty()) routes_.on_connected(options_.servers.front());
  link_.use_mark(options_.mark);
  if (options_.heartbeat.ns > 0) link_.ping_after(options_.heartbeat + kPingAfterHeartbeat);
  if (!options_.is_foreign)
    follow({&api::kConfigMap, api::kImagePolicyNamespace, api::kImagePolicyName, {}, {}});
  if (!options_.ignores_network_policies) follow({&api::kNetworkPolicy, {}, {}, {}, {}});
  Selection nodes{&api::kNode, {}, {}, {}, {}};
  nodes.own_node = options_.node_name;
  follow(std::move(nodes));
  follow({&api::kServiceCIDR, {}, {}, {}, {}});
  follow({&api::kService, {}, {}, {}, {}});
  follow({&api::kEndpointSlice, {}, {}, {}, {}});
  if (!options_.is_foreign) follow({&api::kPersistentVolume, {}, {}, {}, {}});
  follow({&api::kCSIDriver, {}, {}, {}, {}});
  follow({&api::kLease, std::string(kLeases), options_.node_name, {}, kLeaseEvery});
  if (options_.has_devices) follow({&api::kResourceSlice, {}, {}, options_.node_name, {}});
  Selection pods{&api::kPod, {}, {}, options_.node_name, {}};
  if (!is_metered()) pods.bookmarks = kPodBookmarks;
  follow(std::move(pods));
}

bool RemoteClient::is_metered() const {
  return options_.heartbeat >= api::kMeteredHeartbeat;
}

void RemoteClient::follow(Selection selection) {
  Reflected& self = *this;
  selection.is_foreign = options_.is_foreign;
  base_.push_back(std::make_unique<Followed>(ports_.clock, self, std::move(selection)));
}

void RemoteClient::start(RemoteListener& listener) {
  listener_ = &listener;
  link_.start();
}

Result<> RemoteClient::remember() {
  const std::vector<api::ObjectRef> objects = TRY(read_memory(ports_.disk, options_.memory_path));
  for (const api::ObjectRef& object : objects) {
    cache_.put(object);
    if (is_server_list(*object) && !options_.is_foreign) recall_servers(*object);
    if (&object->kind() != &api::kPod) continue;
    json::Tree tree;
    std::set<api::Key> needs;
    add_needs(object->parse(tree), needs);
    needs_.set({std::string(object->ns()), std::string(object->name())}, std::move(needs));
  }
  cache_.doubt_all();
  for (const auto& each : base_)
    each->reflector.remember(cache_.version());
  needs_changed_ = true;
  settle_needs();
  return {};
}

// --- Feeds

void RemoteClient::note_freed(const std::optional<api::Change>& change) {
  if (!change || !frees_source_memory(*change)) return;
  has_freed_sources_ = true;
  ports_.clock.at_turn_end(*this);
}

void RemoteClient::tell(std::optional<api::Change> change) {
  if (!change) return;
  note_freed(change);
  feeds_.notify(*change);
  plan_save(*change);
  if (may_change_volume_needs(state(), *change, options_.node_name)) {
    needs_changed_ = true;
    ports_.clock.at_turn_end(*this);
  }
  const api::Object& object = *change->after;
  if (options_.is_foreign) {
    needs_changed_ = needs_changed_ || &object.kind() == &api::kPersistentVolumeClaim;
    return;
  }
  if (is_server_list(object) && change->type != api::ChangeType::kDeleted) learn_servers(object);
}

// --- The servers' addresses

void RemoteClient::learn_servers(const api::Object& slice) {
  json::Tree tree;
  routes_.on_servers(api::server_addresses(slice.parse(tree)));
  use_dial_order();
  probe_next();
}

// The saved addresses may be newer than the cache, so all of them are kept.
void RemoteClient::recall_servers(const api::Object& slice) {
  json::Tree tree;
  routes_.on_servers(api::server_addresses(slice.parse(tree)));
  const DialOrder order = routes_.dial_order();
  if (order.preferred < order.servers.size()) link_.use_servers(options_.servers, order.preferred);
}

void RemoteClient::use_dial_order() {
  const DialOrder order = routes_.dial_order();
  if (order.servers.empty()) return;
  link_.use_servers(order.servers, order.preferred);
  if (listener_ != nullptr) listener_->on_servers(order.servers);
}

void RemoteClient::probe_next() {
  if (probe_ != nullptr || channel_ == nullptr) return;
  if (const std::optional<port::Endpoint> own = routes_.next_probe())
    probe_ = std::make_unique<ServerProbe>(ports_.clock, ports_.network, *own, link_.tls(),
                                           [this](bool has_answered) { on_probed(has_answered); });
}

void RemoteClient::on_probed(bool has_answered) {
  probe_.reset();
  if (!has_answered) return probe_next();
  routes_.on_probe_succeeded();
  announce_routes();
}

void RemoteClient::announce_routes() {
  if (const api::ObjectRef slice = cache_.get(api::kEndpointSlice, "default", "kubernetes"))
    tell(api::Change{api::ChangeType::kModified, slice->version(), slice, slice});
}

void RemoteClient::note_route(const port::Endpoint& server) {
  const bool was_inside = routes_.forwarded().empty();
  routes_.on_connected(server);
  if (!was_inside || !routes_.forwarded().empty()) return announce_routes();
  // The other own addresses must come before the forwards when this server fails.
  if (link_.preferred_servers() < link_.servers().size()) use_dial_order();
}

// --- The link

void RemoteClient::on_link_up(http::Channel& channel) {
  channel_ = &channel;
  useful_ = ports_.clock.now();
  alone_ = false;
  if (must_list_again()) list_all_again();
  for (const auto& each : base_)
    each->reflector.run(channel);
  for (const auto& [key, each] : needed_)
    each->is_due = true;
  run_needed();
  calls_.link_up(channel);
  note_route(channel.peer());
  listener_->on_connection(true);
}

// While all servers were away, their cards may have been restored from images. A watch would go on
// from a version that means something else now. A list is read with a quorum, so it is the truth.
void RemoteClient::list_all_again() {
  cache_.doubt_all();
  for (const auto& each : base_)
    each->reflector.list_again();
  for (const auto& [key, each] : needed_)
    each->reflector.list_again();
}

Connection RemoteClient::connection() const {
  Connection now{link_.server(), channel_ != nullptr, false, {}};
  if (!now.is_up) {
    now.problem = "no connection to a server";
    now.has_unknown_ca = link_.tls_failure() == http::TlsFailure::kUnknownCa;
    if (!link_.last_error().empty()) now.problem += ": " + link_.last_error();
    return now;
  }
  for (const auto& each : base_) {
    const Reflector& reflector = each->reflector;
    if (reflector.refusal().empty() || is_optional(reflector.selection()) ||
        reflector.selection().every.ns > 0)
      continue;
    now.is_refused = reflector.unauthorized();
    now.problem = reflector.refusal();
    now.refusal_reason = reflector.refusal_reason();
    if (is_guard(reflector.selection()) && !now.is_refused) {
      now.problem += "; no new Pod starts without the policies";
      if (options_.is_foreign && reflector.is_forbidden())
        now.problem += ": grant the permission, or set `ignore-network-policies: true`";
    }
  }
  if (now.problem.empty() && alone_) now.problem = "the server has no quorum";
  return now;
}

void RemoteClient::on_link_down() {
  channel_ = nullptr;
  calls_.link_down();
  retry_->disarm();
  listener_->on_connection(false);
}

void RemoteClient::on_stopped(Reflector& from) {
  // The server refuses a node the Pod that is no longer its own, or is gone.
  if (const Selection& read = from.selection();
      read.kind == &api::kPod && !read.name.empty() && from.is_forbidden())
    cache_.deferred_pods().drop({&api::kPod, read.ns, read.name});
  if (from.unauthorized()) on_unauthorized();
  if (from.unauthorized() && from.refusal_reason() == api::kNodeRevoked &&
      !std::exchange(is_revoked_, true))
    erase_saved_cache();
  if (is_guard(from.selection()) && from.is_listing() && !from.refusal().empty() &&
      !from.unauthorized() && !from.unavailable() &&
      std::exchange(followed_of(from).logged_refusal, from.refusal()) != from.refusal())
    LOG(kError, "client: cannot read the policies", kv("error", connection().problem));
  show_held();
  ports_.clock.at_turn_end(*this);
}

std::optional<Mono> RemoteClient::run_needed() {
  std::optional<Mono> next;
  auto fetches = static_cast<size_t>(std::ranges::count_if(
      needed_, [](const auto& each) { return each.second->reflector.is_fetching(); }));
  for (const auto& [key, each] : needed_) {
    Reflector& reflector = each->reflector;
    if (reflector.running()) continue;
    if (!each->is_due && reflector.due() > ports_.clock.now()) {
      next = std::min(next.value_or(reflector.due()), reflector.due());
    } else if (fetches < kFetchesMax) {  // The end of a fetch leads here again.
      each->is_due = false;
      reflector.run(*channel_);
      fetches += reflector.is_fetching() ? 1 : 0;
    }
  }
  return next;
}

void RemoteClient::run_due() {
  if (channel_ == nullptr) return;
  std::optional<Mono> next = run_needed();
  for (const auto& each : base_) {
    Reflector& reflector = each->reflector;
    if (reflector.running()) continue;
    if (reflector.due() <= ports_.clock.now())
      reflector.run(*channel_);
    else
      next = std::min(next.value_or(reflector.due()), reflector.due());
  }
  if (next) retry_->arm(*next);
}

bool RemoteClient::knows_too_little() const {
  return std::ranges::any_of(base_, [](const auto& each) { return each->reflector.ahead(); });
}

// A server that the others have lost, or that is of the cluster before a backup was restored,
// answers still. Where no server is of use, changing them must not become a habit.
void RemoteClient::leave_if_useless() {
  const Mono now = ports_.clock.now();
  const bool outdated = knows_too_little();
  const bool unavailable = alone_ || std::ranges::any_of(base_, [](const auto& each) {
                             return each->reflector.unavailable();
                           });
  if (!unavailable && !outdated) useful_ = now;
  const bool untried = unavailable && servers_left_ + 1 < link_.preferred_servers();
  if (options_.is_foreign && now - useful_ < kPatienceMost) return;  // then perhaps another backend
  const Duration patience = std::max(patience_.delay(), kPatienceFirst);
  if (channel_ == nullptr || now - useful_ < (untried ? kPatienceUntried : patience)) return;
  ++servers_left_;
  if (!untried) patience_.next();
  link_.leave(outdated ? "the server has the state of the cluster before a backup was restored"
              : connection().problem.empty() ? "the server has no quorum"
                                             : connection().problem);
}

void RemoteClient::on_alarm(port::Timer& timer) {
  if (save_.owns(timer)) return save();
  run_due();
}

void RemoteClient::on_turn_end() {
  settle_needs();
  fetch_omitted_again();
  fetch_deferred_pods();
  leave_if_useless();
  run_due();
  if (complete_ || listener_ == nullptr || !held_.empty()) return;
  complete_ = std::ranges::all_of(base_, [](const auto& each) {
    const Reflector& reflector = each->reflector;
    if (reflector.selection().kind == &api::kResourceSlice) return reflector.answered();
    return reflector.complete() || (is_optional(reflector.selection()) && reflector.is_forbidden());
  });
  if (complete_) listener_->on_complete();
}

// --- What reflectors tell

RemoteClient::Followed& RemoteClient::followed_of(const Reflector& reflector) {
  for (const auto& each : base_) {
    if (&each->reflector == &reflector) return *each;
  }
  const Selection& selection = reflector.selection();
  if (selection.kind == &api::kPod)
    return *fetched_pods_.find({selection.kind, selection.ns, selection.name})->second;
  return *needed_.find({selection.kind, selection.ns, selection.name})->second;
}

void RemoteClient::on_list_begins(Reflector& from) {
  followed_of(from).seen.clear();
  // The list brings all Pods that the cache lacks.
  if (from.selection().kind == &api::kPod && from.selection().name.empty())
    cache_.deferred_pods().forget_deferred();
}

void RemoteClient::on_unchanged(Reflector& from, const api::Object& object) {
  followed_of(from).seen.insert({std::string(object.ns()), std::string(object.name())});
}

void RemoteClient::on_object(Reflector& from, api::ObjectRef object) {
  is_revoked_ = false;
  if (&object->kind() == &api::kPod && defers(from, *object)) return;
  if (from.is_listing())
    followed_of(from).seen.insert({std::string(object->ns()), std::string(object->name())});
  if (options_.is_foreign) object = adapt_foreign(object);
  tell(cache_.remove_replaced(*object));
  if (&object->kind() == &api::kPod) return take_pod(std::move(object));
  if (&object->kind() == &api::kNode && object->name() != options_.node_name)
    object = slim_node(object);
  tell(cache_.put(fit_source(cache_, std::move(object), options_.memory_budget)));
}

void RemoteClient::on_gone(Reflector&, const api::Object& last) {
  const Name name{std::string(last.ns()), std::string(last.name())};
  if (&last.kind() == &api::kPod) {
    cache_.deferred_pods().on_gone(last);
    held_.erase(name);
    needs_changed_ |= needs_.erase(name);
    ports_.clock.at_turn_end(*this);
  }
  tell(cache_.remove({&last.kind(), name.first, name.second}, last.version()));
}

void RemoteClient::on_list_complete(Reflector& from, uint64_t version) {
  const Selection& selection = from.selection();
  if (selection.kind == &api::kPod && !selection.name.empty())
    cache_.deferred_pods().drop({&api::kPod, selection.ns, selection.name});
  else
    forget_all_but(from, version);
  show_held();
  ports_.clock.at_turn_end(*this);
}

void RemoteClient::forget_all_but(Reflector& from, uint64_t version) {
  Followed& followed = followed_of(from);
  const Selection& selection = from.selection();
  std::vector<api::ObjectRef> gone;
  api::for_each(cache_, *selection.kind, selection.ns, [&](const api::ObjectRef& object) {
    const Name name{std::string(object->ns()), std::string(object->name())};
    if (selection.covers(*object) && !followed.seen.contains(name)) gone.push_back(object);
  });
  std::erase_if(held_, [&](const auto& pod) {
    const bool is_gone = selection.kind == &api::kPod && !followed.seen.contains(pod.first);
    if (is_gone) {
      cache_.deferred_pods().on_gone(*pod.second);
      needs_changed_ |= needs_.erase(pod.first);
    }
    return is_gone;
  });
  followed.seen.clear();
  for (const api::ObjectRef& object : gone) {
    if (&object->kind() == &api::kPod) {
      cache_.deferred_pods().on_gone(*object);
      needs_changed_ |= needs_.erase({std::string(object->ns()), std::string(object->name())});
    }
    // A read that found nothing has no version of its own.
    const uint64_t until = selection.every.ns > 0 ? 0 : version;
    tell(cache_.remove(api::key_of(*object), until));
  }
}

// --- Pods and what they name

// The watch has the last word: a read counts only while its Pod is still deferred, and a change
// that comes meanwhile is taken at once.
bool RemoteClient::defers(const Reflector& from, const api::Object& pod) {
  DeferredPods& deferred = cache_.deferred_pods();
  if (!from.selection().name.empty())
    return !deferred.contains(pod.ns(), pod.name()) || api::node_of(pod) != options_.node_name;
  const api::Key key{&api::kPod, std::string(pod.ns()), std::string(pod.name())};
  if (needs_.contains({key.ns, key.name}) || fetched_pods_.contains(key) ||
      !deferred.defer(pod, needs_.size()))
    return false;
  ports_.clock.at_turn_end(*this);
  return true;
}

void RemoteClient::fetch_deferred_pods() {
  std::erase_if(fetched_pods_, [](const auto& each) { return !each.second->reflector.running(); });
  DeferredPods& deferred = cache_.deferred_pods();
  // A Pod that was read during a list would not count as listed.
  if (channel_ == nullptr || base_.back()->reflector.is_listing() ||
      !base_.back()->reflector.running())
    return;
  for (size_t tries = std::min(deferred.size(), kFetchesMax);
       tries > 0 && fetched_pods_.size() < kFetchesMax &&
       deferred.has_room(needs_.size(), fetched_pods_.size());
       --tries) {
    const api::Key key = *deferred.next();
    if (fetched_pods_.contains(key)) continue;
    Selection selection{key.kind, key.ns, key.name, {}, kListedEvery};
    selection.is_foreign = options_.is_foreign;
    Reflected& self = *this;
    (fetched_pods_[key] = std::make_unique<Followed>(ports_.clock, self, std::move(selection)))
        ->reflector.run(*channel_);
  }
}

void RemoteClient::take_pod(api::ObjectRef pod) {
  cache_.deferred_pods().on_taken(*pod);
  if (cache_.deferred_pods().size() > 0) ports_.clock.at_turn_end(*this);
  const Name name{std::string(pod->ns()), std::string(pod->name())};
  std::set<api::Key> needs;
  {
    json::Tree tree;
    add_needs(pod->parse(tree), needs);
  }
  if (needs_.set(name, std::move(needs))) {
    needs_changed_ = true;
    settle_needs();
  }
  const bool shown = static_cast<bool>(cache_.get(api::kPod, name.first, name.second));
  if (shown || may_show(needs_.by_pod().find(name)->second)) {
    held_.erase(name);
    return tell(cache_.put(pod));
  }
  held_[name] = std::move(pod);
}

bool RemoteClient::may_show(const std::set<api::Key>& needs) const {
  // A new Pod waits for the policies, whether their list is under way or is refused.
  for (const auto& each : base_) {
    if (is_guard(each->reflector.selection()) && each->reflector.is_listing()) return false;
  }
  // They are asked for in their order, so the last one is the likeliest to be missing.
  return std::all_of(needs.rbegin(), needs.rend(), [this](const api::Key& key) {
    const auto found = needed_.find(key);
    return found != needed_.end() && found->second->reflector.answered();
  });
}

void RemoteClient::show_held() {
  std::vector<api::ObjectRef> ready;
  for (const auto& [name, pod] : held_) {
    if (may_show(needs_.by_pod().find(name)->second)) ready.push_back(pod);
  }
  for (const api::ObjectRef& pod : ready) {
    held_.erase({std::string(pod->ns()), std::string(pod->name())});
    tell(cache_.put(pod));
  }
}

void RemoteClient::settle_needs() {
  if (!needs_changed_) return;
  needs_changed_ = false;
  std::set<api::Key> wanted = needs_.all();
  if (options_.is_foreign) add_bound_volumes(cache_, wanted);
  add_volume_needs(cache_, options_.node_name, wanted);
  for (auto at = needed_.begin(); at != needed_.end();) {
    if (wanted.contains(at->first)) {
      ++at;
      continue;
    }
    note_freed(cache_.remove(at->first, 0));
    at = needed_.erase(at);
  }
  for (const api::Key& key : wanted) {
    if (needed_.contains(key)) continue;
    Reflected& self = *this;
    const bool beyond = base_.size() + needed_.size() >= kWatchesMax;
    // kube-apiserver lets a node watch only these two kinds, and get the others.
    const bool may_watch = (!options_.is_foreign && key.kind != &api::kVolumeAttachment) ||
                           key.kind == &api::kSecret || key.kind == &api::kConfigMap;
    Selection selection{key.kind, key.ns, key.name, {}, {}};
    if (beyond || !may_watch) selection.every = kListedEvery;
    selection.is_foreign = options_.is_foreign;
    auto made = std::make_unique<Followed>(ports_.clock, self, std::move(selection));
    Reflector& reflector = made->reflector;
    reflector.remember(cache_.version());
    needed_.emplace(key, std::move(made));
  }
  if (channel_ != nullptr) run_needed();
}

// A new reflector lists its object, which may fit now.
void RemoteClient::fetch_omitted_again() {
  if (!std::exchange(has_freed_sources_, false)) return;
  std::erase_if(needed_, [this](const auto& each) {
    const api::Key& key = each.first;
    const api::ObjectRef object = cache_.get(*key.kind, key.ns, key.name);
    if (!object || !is_placeholder(*object) || !each.second->reflector.answered()) return false;
    cache_.doubt(key);
    return needs_changed_ = true;
  });
  settle_needs();
}

// --- What writes tell

// Only where the watch has not gone past it: what the watch has shown since may be its deletion.
void RemoteClient::on_stored(const api::ObjectRef& object) {
  if (object->version() == 0) return;
  for (const auto& each : base_) {
    const Selection& selection = each->reflector.selection();
    if (!selection.covers(*object)) continue;
    if (&object->kind() == &api::kNode && object->name() != options_.node_name) return;
    if (&object->kind() == &api::kPod && !cache_.get(api::kPod, object->ns(), object->name()))
      return;
    if (object->version() <= each->reflector.version()) return;
    tell(cache_.remove_replaced(*object));
    return tell(cache_.put(options_.is_foreign ? adapt_foreign(object) : object));
  }
}

void RemoteClient::on_sign_of_life(bool taken) {
  alone_ = !taken;
  if (taken && !knows_too_little()) {
    patience_.reset();
    servers_left_ = 0;
  }
  ports_.clock.at_turn_end(*this);
}

void RemoteClient::on_absent(const api::Key& key) {
  if (key.kind == &api::kLease) tell(cache_.remove(key, 0));
}

}  // namespace coracle::client
