// SPDX-License-Identifier: GPL-2.0-or-later
#include "controllers/workload/revisions.h"

#include <algorithm>
#include <functional>

#include "base/bytes.h"
#include "base/sort.h"
#include "controllers/pods.h"
#include "controllers/summary.h"

namespace coracle::controllers {

namespace {

int64_t number_of(const Parsed& revision) {
  return revision.node["revision"].integer();
}

// As Go writes maps: clients compare the bytes of a revision with what they make of its owner.
void sort_members(json::Node node) {
  std::vector<std::string_view> names;
  for (const json::Node child : node) {
    sort_members(child);
    names.push_back(child.key());
  }
  if (!node.is_object()) return;
  sort(names, std::greater<>());
  for (const std::string_view name : names)
    node.prepend(name, node[name]);
}

}  // namespace

Revisions::Revisions(const Now& now, const Parsed& owner, api::Plan& plan)
    : now_(now),
      owner_(owner) {
  const auto selector = api::LabelSelector::from_object(owner.node["spec"]["selector"]);
  all_ = claim(now, api::kControllerRevision, owner, selector, plan);
  sort(all_, [](const Parsed& a, const Parsed& b) {
    return number_of(a) != number_of(b) ? number_of(a) < number_of(b)
                                        : a.ref->name() < b.ref->name();
  });
}

const Parsed* Revisions::named(std::string_view name) const {
  const auto found =
      std::ranges::find_if(all_, [&](const Parsed& each) { return each.ref->name() == name; });
  return found == all_.end() ? nullptr : &*found;
}

// Of several equal ones the newest is taken. A roll-back makes an old one the newest again.
bool Revisions::settle(api::Plan& plan) {
  const int64_t last = all_.empty() ? 0 : number_of(all_.back());
  const json::Node model = owner_.node["spec"]["template"];
  for (auto revision = all_.rbegin(); revision != all_.rend() && current_ == nullptr; ++revision) {
    const Parsed whole = read_whole(now_.state, *revision);
    model_of(whole).remove("$patch");
    if (json::equal(model_of(whole), model)) current_ = &*revision;
  }
  if (current_ == nullptr) {
    make(last + 1, plan);
    return false;
  }
  if (number_of(*current_) == last) return true;
  const Parsed next = read_whole(now_.state, *current_);
  if (!next.ref) return false;
  next.node.set("revision", last + 1);
  plan.calls.push_back(update_call(next));
  return false;
}

void Revisions::make(int64_t number, api::Plan& plan) const {
  const int64_t collisions = owner_.node["status"]["collisionCount"].integer();
  std::string source = json::write(owner_.node["spec"]["template"]);
  if (collisions > 0) source += std::to_string(collisions);
  const std::string hash = safe_hash(source);
  const std::string name = join({owner_.ref->name().substr(0, 223), "-", hash});
  if (now_.state.get(api::kControllerRevision, owner_.ref->ns(), name)) {
    // Another template or another owner has the name: count up and hash again.
    const Parsed next = parse(owner_.ref);
    next.node.object("status").set("collisionCount", collisions + 1);
    plan.calls.push_back(update_call(next, api::Subresource::kStatus));
    return;
  }
  json::Tree tree;
  const json::Node revision = tree.make_object();
  revision.set("kind", "ControllerRevision");
  revision.set("apiVersion", "apps/v1");
  const json::Node metadata = revision.object("metadata");
  metadata.set("name", name);
  metadata.set("namespace", owner_.ref->ns());
  metadata.set("labels", owner_.node["spec"]["template"]["metadata"]["labels"]);
  metadata.object("labels").set(hash_label(), hash);
  // As upstream: the owner's annotations, such as the change cause, go with its revisions.
  const json::Node notes = owner_.node["metadata"]["annotations"];
  if (notes) {
    metadata.set("annotations", notes);
    metadata["annotations"].remove("kubectl.kubernetes.io/last-applied-configuration");
    if (metadata["annotations"].size() == 0) metadata.remove("annotations");
  }
  append_controller_reference(metadata.array("ownerReferences"), *owner_.ref);
  const json::Node model =
      revision.object("data").object("spec").set("template", owner_.node["spec"]["template"]);
  model.set("$patch", "replace");
  sort_members(model);
  revision.set("revision", number);
  plan.calls.push_back(create_call(api::kControllerRevision, revision));
}

void Revisions::truncate(const std::vector<std::string_view>& used, api::Plan& plan) const {
  std::vector<const Parsed*> idle;
  int64_t surplus = -owner_.node["spec"]["revisionHistoryLimit"].integer(10);
  for (const Parsed& revision : all_) {
    const bool in_use = std::ranges::find(used, revision.ref->name()) != used.end() ||
                        std::ranges::find(used, hash_of(revision)) != used.end();
    if (&revision == current_ || revision.ref->deleting()) continue;
    if (!in_use) idle.push_back(&revision);
    if (!in_use || &owner_.ref->kind() == &api::kDaemonSet) ++surplus;
  }
  for (const Parsed* revision : idle) {
    if (surplus-- > 0) plan.calls.push_back(delete_call(*revision->ref));
  }
}

}  // namespace coracle::controllers
