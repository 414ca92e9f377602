// SPDX-License-Identifier: GPL-2.0-or-later
#include "controllers/owners.h"

#include "api/skim.h"
#include "base/assert.h"
#include "base/bytes.h"
#include "base/search.h"
#include "controllers/census.h"
#include "controllers/controller.h"
#include "controllers/read_ahead.h"
#include "controllers/skim.h"
#include "controllers/summary.h"
#include "controllers/workload/job_run.h"

namespace coracle::controllers {

namespace {

// No vowels and no digits that look like letters: generated names spell nothing.
constexpr std::string_view kSafe = "bcdfghjklmnpqrstvwxz2456789";

uint64_t fnv1a(std::string_view text, uint64_t seed = 14'695'981'039'346'656'037u) {
  for (const char c : text)
    seed = (seed ^ static_cast<uint8_t>(c)) * 1'099'511'628'211u;
  return seed;
}

api::Call adopt_call(const Parsed& object, const api::Object& owner) {
  json::Tree tree;
  const json::Node metadata = tree.make_object().object("metadata");
  const json::Node references = metadata.array("ownerReferences");
  for (const json::Node reference : object.node["metadata"]["ownerReferences"])
    references.append(reference);
  append_controller_reference(references, owner);
  // A Job counts only pods that it holds.
  if (&owner.kind() == &api::kJob && !has_finalizer(object.node, kJobFinalizer)) {
    metadata.set("finalizers", object.node["metadata"]["finalizers"]);
    metadata.array("finalizers").append(kJobFinalizer);
  }
  return merge_patch_call(object, json::write(tree.root()));
}

api::Call release_call(const Parsed& object, std::string_view owner_uid) {
  json::Tree tree;
  const json::Node references = tree.make_object().object("metadata").array("ownerReferences");
  for (const json::Node reference : object.node["metadata"]["ownerReferences"]) {
    if (reference["uid"].string() != owner_uid) references.append(reference);
  }
  return merge_patch_call(object, json::write(tree.root()));
}

std::string name_suffix(std::string_view uid, uint64_t version, size_t index) {
  uint64_t hash = fnv1a(join({std::to_string(version), "/", std::to_string(index)}), fnv1a(uid));
  hash ^= hash >> 32;
  std::string suffix;
  for (int i = 0; i < 5; ++i, hash /= kSafe.size())
    suffix += kSafe[static_cast<size_t>(hash % kSafe.size())];
  return suffix;
}

}  // namespace

Parsed parse(const api::ObjectRef& object) {
  ASSERT(!is_reference(*object));
  Parsed parsed;
  parsed.ref = object;
  parsed.tree = std::make_unique<json::Tree>();
  parsed.node = object->parse(*parsed.tree);
  return parsed;
}

const api::Kind* kind_of(json::Node reference) {
  const api::Kind* kind =
      api::find_kind_by_name(reference["apiVersion"].string(), reference["kind"].string());
  return kind == nullptr ? nullptr : &api::stored_kind(*kind);
}

bool is_controlled_by(json::Node object, std::string_view uid) {
  return !uid.empty() && controller_of(object)["uid"].string() == uid;
}

void append_controller_reference(json::Node array, const api::Object& owner) {
  const json::Node reference = array.append_object();
  reference.set("apiVersion", api::group_version(owner.kind()));
  reference.set("kind", owner.kind().name);
  reference.set("name", owner.name());
  reference.set("uid", owner.uid());
  reference.set("controller", true);
  reference.set("blockOwnerDeletion", true);
}

bool has_controller(const api::Object& object) {
  api::Skimmer skimmer(object.text());
  return skimmer.enter("metadata") && skimmer.enter("ownerReferences") &&
         contains(skimmer.take_value(), "\"controller\":true");
}

std::vector<Parsed> controlled_by(const Now& now,
                                  const api::Kind& kind,
                                  std::string_view ns,
                                  std::string_view uid,
                                  bool (*is_wanted)(const api::Object&)) {
  std::vector<Parsed> controlled;
  for_each_owned(now.state, kind, ns, uid, [&](const api::ObjectRef& object) {
    if (is_wanted != nullptr && !is_wanted(*object)) return true;
    Parsed summary = summarize(*object);
    return !is_controlled_by(summary.node, uid) || hold(now, std::move(summary), controlled);
  });
  return controlled;
}

std::vector<Parsed> controlled_pods(const Now& now,
                                    const api::Object& owner,
                                    bool (*is_wanted)(const api::Object&)) {
  std::optional<std::vector<Parsed>> read = take_read_ahead(now, owner.uid());
  if (!read) return controlled_by(now, api::kPod, owner.ns(), owner.uid(), is_wanted);
  std::erase_if(*read, [&](const Parsed& pod) { return !is_controlled_by(pod.node, owner.uid()); });
  return std::move(*read);
}

std::vector<Parsed> claim(const Now& now,
                          const api::Kind& kind,
                          const Parsed& owner,
                          const api::LabelSelector& selector,
                          api::Plan& plan,
                          ClaimFilters filters) {
  const auto may_adopt = filters.may_adopt;
  const auto is_settled = filters.is_settled;
  std::vector<Parsed> claimed;
  const bool owner_deleting = owner.ref->deleting();
  const auto is_kept = [&](const Parsed& held) {
    if (!is_controlled_by(held.node, owner.ref->uid())) return false;
    if (selector.matches(held.node["metadata"]["labels"])) return true;
    if (!owner_deleting && !defer_if_full(plan))
      plan.calls.push_back(release_call(held, owner.ref->uid()));
    return false;
  };
  const auto consider = [&](const api::ObjectRef& object) {
    if (is_settled != nullptr && is_settled(*object) && matches_labels(selector, *object))
      return true;
    Parsed summary = summarize(*object);
    return !is_kept(summary) || hold(now, std::move(summary), claimed);
  };
  if (auto read = &kind == &api::kPod ? take_read_ahead(now, owner.ref->uid()) : std::nullopt) {
    for (Parsed& pod : *read) {
      if (is_kept(pod)) claimed.push_back(std::move(pod));
    }
  } else {
    for_each_owned(now.state, kind, owner.ref->ns(), owner.ref->uid(), consider);
  }
  if (owner_deleting) return claimed;
  for_each_orphan(now.state, kind, owner.ref->ns(), selector, [&](const api::ObjectRef& orphan) {
    if (orphan->deleting() || (may_adopt != nullptr && !may_adopt(*owner.ref, *orphan)) ||
        !matches_labels(selector, *orphan))
      return true;
    if (defer_if_full(plan)) return false;
    plan.calls.push_back(adopt_call(summarize(*orphan), *owner.ref));
    return true;
  });
  return claimed;
}

api::Call merge_patch_call(const Parsed& object, std::string body) {
  api::Call call;
  call.verb = api::CallVerb::kMergePatch;
  call.key = {&object.ref->kind(), std::string(object.ref->ns()), std::string(object.ref->name())};
  call.body = std::move(body);
  call.expected_version = object.ref->version();
  call.expected_uid = std::string(object.ref->uid());
  return call;
}

api::Call update_call(const Parsed& object, api::Subresource subresource) {
  ASSERT(!object.is_summary);
  api::Call call;
  call.verb = api::CallVerb::kUpdate;
  call.subresource = subresource;
  call.key = {&object.ref->kind(), std::string(object.ref->ns()), std::string(object.ref->name())};
  call.body = json::write(object.node);
  call.expected_version = object.ref->version();
  call.expected_uid = std::string(object.ref->uid());
  return call;
}

api::Call eviction_call(const api::Object& pod) {
  api::Call call;
  call.key = {&api::kPod, std::string(pod.ns()), std::string(pod.name())};
  call.subresource = api::Subresource::kEviction;
  call.body =
      join({R"({"kind":"Eviction","apiVersion":"policy/v1","metadata":{"name":")", pod.name(),
            R"("},"deleteOptions":{"preconditions":{"uid":")", pod.uid(), R"("}}})"});
  return call;
}

api::Call delete_call(const api::Object& object) {
  api::Call call;
  call.verb = api::CallVerb::kDelete;
  call.key = api::key_of(object);
  call.expected_uid = std::string(object.uid());
  call.propagation = api::Propagation::kBackground;
  return call;
}

void write_status_first(api::Plan& plan, const Parsed& object) {
  plan.calls.insert(plan.calls.begin(), update_call(object, api::Subresource::kStatus));
  for (api::Note& note : plan.notes) {
    if (note.call) ++*note.call;
  }
}

void look_again(api::Plan& plan, Duration after) {
  if (!plan.again_after || after < *plan.again_after) plan.again_after = after;
}

bool defer_if_full(api::Plan& plan) {
  constexpr size_t kBodyBytesMax = size_t{2} * 1024 * 1024;
  constexpr size_t kPlanCallsMax = 1024;
  size_t bytes = 0;
  for (const api::Call& call : plan.calls)
    bytes += call.body.size();
  if (bytes < kBodyBytesMax && plan.calls.size() < kPlanCallsMax) return false;
  look_again(plan, {});
  return true;
}

bool has_finalizer(json::Node object, std::string_view name) {
  for (const json::Node each : object["metadata"]["finalizers"]) {
    if (each.string() == name) return true;
  }
  return false;
}

void remove_finalizer(json::Node object, std::string_view name) {
  const json::Node list = object["metadata"]["finalizers"];
  for (const json::Node each : list) {
    if (each.string() == name) list.remove_child(each);
  }
  if (list && list.size() == 0) object["metadata"].remove("finalizers");
}

std::string free_name(const api::State& state,
                      const api::Kind& kind,
                      const api::Object& owner,
                      size_t index) {
  constexpr size_t kOtherOwners = 1'000'000;
  std::string base = join({owner.name(), "-"});
  if (base.size() > kNameBaseMax) base.resize(kNameBaseMax);
  while (true) {
    std::string name = base + name_suffix(owner.uid(), state.version(), index);
    if (!state.get(kind, owner.ns(), name)) return name;
    index += kOtherOwners;
  }
}

std::string safe_hash(std::string_view text) {
  const uint64_t hash = fnv1a(text);
  const std::string digits = std::to_string(static_cast<uint32_t>(hash ^ hash >> 32));
  std::string out;
  for (const char c : digits)
    out += kSafe[static_cast<uint8_t>(c) % kSafe.size()];
  return out;
}

}  // namespace coracle::controllers
