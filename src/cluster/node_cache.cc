// SPDX-License-Identifier: GPL-2.0-or-later
#include "cluster/node_cache.h"

#include <utility>

#include "api/guards.h"
#include "api/network/agent_link.h"
#include "api/pod/image_policy.h"
#include "api/pod/node_pods.h"
#include "api/pod/pod_phase.h"
#include "api/relations.h"
#include "api/skim.h"
#include "base/log.h"
#include "client/cache.h"
#include "client/memory.h"
#include "client/needs.h"
#include "cluster/key_storage.h"
#include "port/save.h"

namespace coracle::cluster {

namespace {

constexpr const char* kNodeCacheFile = "/node-cache";
constexpr std::string_view kNodeCachePurpose = "node cache";
constexpr Duration kCachePodsWithin = milliseconds(10);  // before the Pod serves anybody
constexpr Duration kCacheRestWithin = minutes(10);
constexpr size_t kCachedPodBytesMax = size_t{4} << 20;  // with what the Pods refer to
constexpr size_t kCachedNetworkBytesMax = size_t{1} << 20;

bool is_network_kind(const api::Kind& kind) {
  return &kind == &api::kNode || &kind == &api::kService || &kind == &api::kEndpointSlice ||
         &kind == &api::kServiceCIDR;
}

// Copies objects until its room is used up. Of a Node, it takes what an agent sees of the others.
class CacheFiller final : public api::Visitor {
 public:
  CacheFiller(client::Cache& cache, size_t room) : cache_(cache), room_(room) {}
  bool is_full() const { return is_full_; }
  void on_unreadable(std::string_view) override { is_full_ = true; }

  bool visit(const api::ObjectRef& object) override {
    if (!object) return true;
    const Result<api::ObjectRef> kept =
        &object->kind() == &api::kNode
            ? api::make_object(api::kNode, api::node_view(object->text()), object->version())
            : object;
    if (!kept) return true;
    if ((*kept)->bytes() > room_) return !(is_full_ = true);
    room_ -= (*kept)->bytes();
    cache_.put(*kept);
    return true;
  }

 private:
  client::Cache& cache_;
  size_t room_;
  bool is_full_ = false;
};

}  // namespace

Result<std::vector<api::ObjectRef>> read_node_cache(port::Disk& disk,
                                                    port::Random& random,
                                                    const std::string& data_dir) {
  const std::string path = data_dir + kNodeCacheFile;
  std::string text = TRY(disk.read_file(path, 2 * (kCachedPodBytesMax + kCachedNetworkBytesMax)));
  store::Vault vault({data_dir + kSecretsKeyFile, {}}, disk, random);
  TRY(vault.load());
  if (!store::is_sealed(text)) return fail(Code::kCorrupt, path + " is damaged");
  TRY(vault.open(kNodeCachePurpose, text).with(path));
  return client::parse_memory(text, path);
}

NodeCache::NodeCache(const Context& context, const std::string& data_dir, std::string node_name)
    : context_(context),
      path_(data_dir + kNodeCacheFile),
      node_name_(std::move(node_name)),
      timer_(context.clock, *this) {
  subscription_ += context_.store.subscribe({this, &NodeCache::on_change});
  subscription_ +=
      context_.store.membership().subscribe_to_standing({this, &NodeCache::on_standing});
  on_standing();
}

void NodeCache::on_standing() {
  if (is_active_ || context_.store.membership().members().size() < 2) return;
  is_active_ = is_outdated_ = true;
  api::for_each_related(context_.store, api::relevant_pods_on(context_.store, node_name_),
                        [&](const api::ObjectRef& pod) {
                          if (api::node_of(*pod) == node_name_) pods_.insert(api::key_of(*pod));
                        });
  timer_.save_within(kCachePodsWithin);
}

void NodeCache::on_change(const api::Change& change) {
  if (!is_active_) return;
  const api::Object& object = *change.after;
  const api::Kind& kind = object.kind();
  Duration delay = kCachePodsWithin;
  if (&kind == &api::kPod) {
    if (api::node_of(object) != node_name_) return;
    if (pods_.size() >= api::kCrowdedNodePods && !api::has_a_place(object) &&
        !pods_.contains(api::key_of(object)))
      return;
    const bool is_new = pods_.insert(api::key_of(object)).second;
    if (change.type == api::ChangeType::kDeleted) pods_.erase(api::key_of(object));
    const api::Change own =
        is_new && change.type == api::ChangeType::kModified
            ? api::Change{api::ChangeType::kAdded, change.version, {}, change.after}
            : change;
    if (short_pods_.take(own, context_.clock.now())) {
      if (const auto due = short_pods_.due()) timer_.save_by(*due);
      return;
    }
    if (client::is_same_work(own)) return;
  } else if (is_network_kind(kind)) {
    if (&kind == &api::kNode && client::is_same_work(change)) return;
    if (&kind != &api::kNode || object.name() != node_name_) delay = kCacheRestWithin;
  } else if (&kind != &api::kNetworkPolicy && !api::is_image_policy(object) &&
             (needs_.empty() || !needs_.contains(api::key_of(object)))) {
    return;
  }
  is_outdated_ = true;
  timer_.save_within(delay);
}

// A Pod is never kept without the image policy and the NetworkPolicies of its namespace.
std::string NodeCache::contents() {
  const store::Store& store = context_.store;
  client::Cache cache;
  if (const api::ObjectRef node = store.get(api::kNode, {}, node_name_)) cache.put(node);
  needs_.clear();
  CacheFiller own(cache, kCachedPodBytesMax);
  if (const Result<api::ObjectRef> image_policy = api::find_guard(
          store, api::kConfigMap, api::kImagePolicyNamespace, api::kImagePolicyName))
    own.visit(*image_policy);
  else
    own.on_unreadable({});
  std::string_view ns;
  for (const api::Key& key : pods_) {
    const api::ObjectRef pod = store.get(api::kPod, key.ns, key.name);
    if (!pod) continue;
    if (std::exchange(ns, key.ns) != key.ns) store.list(api::kNetworkPolicy, key.ns, own);
    json::Tree tree;
    std::set<api::Key> needs;
    client::add_needs(pod->parse(tree), needs);
    for (const api::Key& need : needs) {
      if (own.is_full() || !needs_.insert(need).second) continue;
      const api::ObjectRef object = store.get(*need.kind, need.ns, need.name);
      own.visit(object);
      if (!object || need.kind != &api::kPersistentVolumeClaim) continue;
      const std::string volume(api::skim(object->text(), {"spec", "volumeName"}));
      needs_.insert({&api::kPersistentVolume, {}, volume});
      own.visit(store.get(api::kPersistentVolume, {}, volume));
    }
    if (own.is_full() || !own.visit(pod)) break;
  }
  CacheFiller network(cache, kCachedNetworkBytesMax);
  for (const api::Kind* kind :
       {&api::kServiceCIDR, &api::kNode, &api::kService, &api::kEndpointSlice})
    store.list(*kind, {}, network);
  return client::memory_text(cache, client::memory_kinds());
}

void NodeCache::on_alarm(port::Timer&) {
  const Mono now = context_.clock.now();
  const std::optional<Mono> due = short_pods_.due();
  if (!is_outdated_ && (!due || *due > now)) return due ? timer_.save_by(*due) : void();
  if (saving_.is_pending()) return timer_.save_within(milliseconds(200));
  if (context_.vault.lacks_keys()) return timer_.save_within(seconds(10));
  is_outdated_ = false;
  short_pods_.clear();
  const std::string text = contents();
  if (const uint32_t sum = crc32c(text); std::exchange(saved_sum_, sum) == sum) return;
  timer_.count_save();
  const auto on_saved = [this](const Result<>& saved) {
    if (saved) return;
    LOG(kWarn, "cluster: cannot write the node cache", kv("error", saved.error().message));
    saved_sum_ = 0;
    is_outdated_ = true;
    timer_.save_within(minutes(1));
  };
  context_.job_queue.submit(
      saving_, port::make_save_job(context_.disk, path_,
                                   context_.vault.encrypt(kNodeCachePurpose, text), on_saved));
}

}  // namespace coracle::cluster
