// SPDX-License-Identifier: GPL-2.0-or-later
#include "tests/unit/controllers/cluster.h"

#include <algorithm>

#include "api/relations.h"
#include "api/schema/processing.h"
#include "base/bytes.h"
#include "json/merge.h"

namespace coracle::testing {

namespace {

bool has_finalizers(json::Node object) {
  return object["metadata"]["finalizers"].size() > 0 || object["spec"]["finalizers"].size() > 0;
}

void add_finalizer(json::Node object, std::string_view name) {
  for (const json::Node finalizer : object["metadata"]["finalizers"]) {
    if (finalizer.string() == name) return;
  }
  object["metadata"].array("finalizers").append(name);
}

// A pod on a node goes when its kubelet says so.
bool waits_for_kubelet(const api::Kind& kind, json::Node object) {
  return &kind == &api::kPod && !object["spec"]["nodeName"].string().empty();
}

std::string refusal_of(const api::Call& call) {
  return join({call.key.kind->plural, " \"", call.key.name, "\""});
}

}  // namespace

api::ObjectRef Cluster::get(const api::Kind& kind,
                            std::string_view ns,
                            std::string_view name) const {
  const auto found = objects_.find(Place{kind.plural, std::string(ns), std::string(name)});
  if (found == objects_.end()) return {};
  if (&kind == &api::kPod) ++pods_read;
  return found->second;
}

bool Cluster::show(const api::ObjectRef& object, api::Visitor& visitor) const {
  if (!unreadable.contains(std::string(object->name()))) return visitor.visit(object);
  visitor.on_unreadable(object->key());
  return true;
}

void Cluster::list(const api::Kind& kind, std::string_view ns, api::Visitor& visitor) const {
  for (auto at = objects_.lower_bound({kind.plural, std::string(ns), {}}); at != objects_.end();
       ++at) {
    const auto& [place, object] = *at;
    if (std::get<0>(place) != kind.plural || (!ns.empty() && std::get<1>(place) != ns)) return;
    if (&kind == &api::kPod) ++pods_read;
    if (!show(object, visitor)) return;
  }
}

void Cluster::list_after(const api::Kind& kind,
                         const std::string& after,
                         api::Visitor& visitor) const {
  std::map<std::string, api::ObjectRef> later;
  for (const auto& [place, object] : objects_) {
    if (&object->kind() == &kind && object->key() > after) later[object->key()] = object;
  }
  for (const auto& [key, object] : later) {
    if (&kind == &api::kPod) ++pods_read;
    if (!show(object, visitor)) return;
  }
}

void Cluster::list_related_keys(api::Related group,
                                const api::Key* after,
                                api::KeyVisitor& visitor) const {
  // As in the store, an object that was unreadable at the start may be in any group of its kind.
  if (const api::Kind* kind = api::sole_kind_of(api::relation_of(group));
      kind != nullptr && !unreadable.empty()) {
    for (const api::ObjectRef& object : all()) {
      if (&object->kind() == kind && unreadable.contains(std::string(object->name())))
        visitor.on_unreadable(object->key());
    }
  }
  const std::string first =
      after == nullptr ? "" : api::storage_key(*after->kind, after->ns, after->name);
  for (auto each = related_.upper_bound({group, first});
       each != related_.end() && each->first.first == group; ++each) {
    if (unreadable.contains(each->second.name))
      visitor.on_unreadable(each->first.second);
    else if (!visitor.visit(each->second))
      return;
  }
}

void Cluster::index(const api::ObjectRef& before, const api::ObjectRef& after) {
  for (const api::Related group : before ? api::relations_of(*before) : std::vector<api::Related>())
    related_.erase({group, before->key()});
  for (const api::Related group : after ? api::relations_of(*after) : std::vector<api::Related>())
    related_[{group, after->key()}] = {&after->kind(), std::string(after->ns()),
                                       std::string(after->name())};
}

std::vector<api::ObjectRef> Cluster::all() const {
  std::vector<api::ObjectRef> out;
  for (const auto& [place, object] : objects_)
    out.push_back(object);
  return out;
}

api::ObjectRef Cluster::store(const api::Kind& kind, json::Node object) {
  const json::Node metadata = object["metadata"];
  const Place place{kind.plural, std::string(metadata["namespace"].string()),
                    std::string(metadata["name"].string())};
  const api::ObjectRef before = get(kind, std::get<1>(place), std::get<2>(place));
  Result<api::ObjectRef> sealed = api::seal(kind, object, ++version_);
  ASSERT(sealed);
  objects_[place] = *sealed;
  index(before, *sealed);
  changes_.push_back(
      {before ? api::ChangeType::kModified : api::ChangeType::kAdded, version_, before, *sealed});
  return *sealed;
}

void Cluster::put(const api::Kind& kind, json::Node object) {
  object.set("kind", kind.name);
  object.set("apiVersion", api::group_version(kind));
  const json::Node metadata = object.object("metadata");
  if (!metadata["uid"]) metadata.set("uid", join({metadata["name"].string(), "-uid"}));
  if (!metadata["creationTimestamp"]) metadata.set("creationTimestamp", rfc3339(now));
  store(kind, object);
}

void Cluster::remove(const api::Object& object) {
  const Place place{object.kind().plural, std::string(object.ns()), std::string(object.name())};
  const api::ObjectRef before = objects_[place];
  objects_.erase(place);
  index(before, {});
  changes_.push_back({api::ChangeType::kDeleted, ++version_, before, before});
}

Result<api::ObjectRef> Cluster::apply(const api::Call& call) {
  if (call.verb == api::CallVerb::kCreate) return create(call);
  const api::ObjectRef stored = get(*call.key.kind, call.key.ns, call.key.name);
  if (!stored) return fail(Code::kNotFound, refusal_of(call) + " not found");
  if ((call.expected_version > 0 && call.expected_version != stored->version()) ||
      (!call.expected_uid.empty() && call.expected_uid != stored->uid())) {
    return fail(Code::kConflict, refusal_of(call) + ": the object has been modified");
  }
  if (call.verb == api::CallVerb::kStrategicMergePatch && unpatchable == call.key.kind)
    return fail(Code::kUnavailable, refusal_of(call) + ": the disk is full");
  if (call.body.size() > body_bytes_max) return fail(Code::kTooLarge, "Request entity too large");
  return call.verb == api::CallVerb::kDelete ? end(call, stored) : change(call, stored);
}

Result<api::ObjectRef> Cluster::create(const api::Call& call) {
  const api::Kind& kind = *call.key.kind;
  json::Tree tree;
  const json::Node body = TRY(tree.parse(call.body));
  if (call.subresource == api::Subresource::kBinding) {
    const api::ObjectRef pod = get(kind, call.key.ns, call.key.name);
    if (!pod) return fail(Code::kNotFound, refusal_of(call) + " not found");
    if (refused_kind == &kind) return fail(Code::kForbidden, refusal_of(call) + refused_with);
    json::Tree pod_tree;
    const json::Node object = pod->parse(pod_tree);
    if (!object["spec"]["nodeName"].string().empty())
      return fail(Code::kConflict, refusal_of(call) + " is already assigned to a node");
    object.object("spec").set("nodeName", body["target"]["name"].string());
    return store(kind, object);
  }
  if (refused_kind == &kind) {
    return fail(Code::kForbidden, join({refusal_of(call), " is forbidden: ", refused_with}));
  }
  if (get(kind, call.key.ns, call.key.name))
    return fail(Code::kAlreadyExists, refusal_of(call) + " already exists");
  const json::Node metadata = body["metadata"];
  metadata.set("uid", join({"u", std::to_string(++uids_)}));
  metadata.set("creationTimestamp", rfc3339(now));
  if (kind.bumps_generation) metadata.set("generation", 1);
  return store(kind, body);
}

Result<api::ObjectRef> Cluster::change(const api::Call& call, const api::ObjectRef& stored) {
  const api::Kind& kind = *call.key.kind;
  json::Tree old_tree;
  const json::Node old = stored->parse(old_tree);
  json::Tree tree;
  json::Tree patch_tree;
  json::Node next;
  if (call.verb == api::CallVerb::kUpdate) {
    next = TRY(tree.parse(call.body));
  } else {
    next = tree.make_root(old);
    const json::Node patch = TRY(patch_tree.parse(call.body));
    if (call.verb == api::CallVerb::kMergePatch)
      json::merge_patch(next, patch);
    else
      TRY(json::strategic_merge_patch(next, patch, api::merge_schema(kind)));
  }
  if (call.subresource == api::Subresource::kStatus)
    next.set("spec", old["spec"]);
  else if (kind.has_status)
    next.set("status", old["status"]);
  if (kind.bumps_generation && !json::equal(next["spec"], old["spec"]))
    next["metadata"].set("generation", old["metadata"]["generation"].integer() + 1);
  if (stored->deleting() && !has_finalizers(next) && !waits_for_kubelet(kind, next)) {
    remove(*stored);
    return stored;
  }
  return store(kind, next);
}

Result<api::ObjectRef> Cluster::end(const api::Call& call, const api::ObjectRef& stored) {
  const api::Kind& kind = *call.key.kind;
  json::Tree tree;
  const json::Node object = stored->parse(tree);
  if (call.propagation == api::Propagation::kForeground)
    add_finalizer(object, "foregroundDeletion");
  if (call.propagation == api::Propagation::kOrphan) add_finalizer(object, "orphan");
  if (!has_finalizers(object) && !waits_for_kubelet(kind, object)) {
    remove(*stored);
    return stored;
  }
  if (!stored->deleting()) object["metadata"].set("deletionTimestamp", rfc3339(now));
  return store(kind, object);
}

Handle ClusterClient::submit(api::Call call, api::AnswerCallback done) {
  if (call.key.kind == &api::kEvent) {
    json::Tree tree;
    const auto body = tree.parse(call.body);
    if (body && call.verb == api::CallVerb::kCreate) {
      const json::Node event = *body;
      sources.emplace(event["source"]["component"].string());
      events.push_back(
          join({event["type"].string(), " ", event["reason"].string(), " ",
                event["involvedObject"]["name"].string(), ": ", event["message"].string()}));
    }
  } else {
    submitted.push_back(call);
  }
  waiting_.push_back({std::move(call), std::move(done)});
  clock_.at_turn_end(*this);
  return waiting_.back().done.handle();
}

void ClusterClient::tell() {
  for (const api::Change& change : cluster_.take_changes()) {
    feeds_.notify(change);
  }
}

void ClusterClient::release() {
  hold = false;
  clock_.at_turn_end(*this);
}

void ClusterClient::on_turn_end() {
  if (hold) return;
  std::erase_if(waiting_, [](const Waiting& one) { return !one.done.is_pending(); });
  std::deque<Waiting> now = std::exchange(waiting_, {});
  const auto calls = std::count_if(
      now.begin(), now.end(), [](const Waiting& one) { return one.call.key.kind != &api::kEvent; });
  if (calls > 0) rounds.push_back(static_cast<size_t>(calls));
  while (!now.empty()) {
    Waiting one = std::move(now.front());
    now.pop_front();
    Result<api::ObjectRef> answer = cluster_.apply(one.call);
    if (!delays_changes) tell();
    one.done.complete(std::move(answer));
  }
}

}  // namespace coracle::testing
