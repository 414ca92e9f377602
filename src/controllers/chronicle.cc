// SPDX-License-Identifier: GPL-2.0-or-later
#include "controllers/chronicle.h"

#include <algorithm>

#include "base/bytes.h"
#include "base/search.h"

namespace coracle::controllers {

namespace {

constexpr size_t kNodesGoneMax = 1024;  // forgotten then: they count as gone since the start
constexpr size_t kStampsMax = 2048;     // Further objects are as old as their stamps say.
constexpr Duration kNews = seconds(10);

}  // namespace

void Chronicle::start(const api::State& state) {
  started_at_ = checked_at_ = clock_.now();
  wall_ahead_ = clock_.corrected_wall() - Wall{clock_.now().ns};
  old_version_ = last_version_ = state.version();
  api::for_each(state, api::kNode, {}, [this](const api::ObjectRef& node) {
    see_node({api::ChangeType::kAdded, node->version(), {}, node});
  });
}

void Chronicle::stop() {
  leases_.clear();
  gone_.clear();
  taints_.clear();
  stamps_.clear();
}

void Chronicle::see(const api::Change& change) {
  const api::Object& object = *change.after;
  if (clock_.now() - checked_at_ > kNews) {
    old_version_ = std::exchange(last_version_, change.version);
    checked_at_ = clock_.now();
  }
  if (change.type == api::ChangeType::kDeleted && !stamps_.empty()) {
    const auto first = stamps_.lower_bound(object.uid());
    auto end = first;
    while (end != stamps_.end() && end->first.starts_with(object.uid()))
      ++end;
    stamps_.erase(first, end);
  }
  if (&object.kind() == &api::kNode) see_node(change);
  if (&object.kind() == &api::kLease && object.ns() == "kube-node-lease") see_lease(change);
}

// The Lease of a node that is still there was deleted by somebody: the node makes it again.
void Chronicle::see_lease(const api::Change& change) {
  const std::string name(change.after->name());
  if (change.type == api::ChangeType::kDeleted && gone_.contains(name))
    leases_.erase(name);
  else
    leases_[name] = clock_.now();
}

void Chronicle::see_node(const api::Change& change) {
  const std::string name(change.after->name());
  if (change.type == api::ChangeType::kDeleted) {
    taints_.erase(name);
    if (gone_.size() >= kNodesGoneMax) gone_.clear();
    gone_[name] = clock_.now();
    return;
  }
  gone_.erase(name);
  if (!contains(change.after->text(), "\"NoExecute\"")) {
    taints_.erase(name);
    return;
  }
  json::Tree tree;
  Times now;
  Times& seen = taints_[name];
  for (const json::Node taint : change.after->parse(tree)["spec"]["taints"]) {
    if (taint["effect"].string() != "NoExecute") continue;
    const auto known = seen.find(taint["key"].string());
    now.emplace(taint["key"].string(), known == seen.end() ? clock_.now() : known->second);
  }
  seen = std::move(now);
}

// Of the Lease of a node, which itself is asked about where there is none. One not seen changing
// since the start is as old as the start: a new leader gives every node its full grace.
Duration Chronicle::since_change(const api::Object& object) const {
  ASSERT(&object.kind() == &api::kLease || &object.kind() == &api::kNode);
  const auto seen = leases_.find(object.name());
  return clock_.now() - (seen == leases_.end() ? started_at_ : seen->second);
}

Duration Chronicle::since_gone(std::string_view node) const {
  const auto gone = gone_.find(node);
  return clock_.now() - (gone == gone_.end() ? started_at_ : gone->second);
}

Duration Chronicle::since_taint(std::string_view node, std::string_view key) const {
  const auto taints = taints_.find(node);
  if (taints == taints_.end()) return {};
  const auto seen = taints->second.find(key);
  return seen == taints->second.end() ? Duration{} : clock_.now() - seen->second;
}

Duration Chronicle::since(const api::Object& object, json::Node stamp) const {
  wall_ahead_ = std::min(wall_ahead_, clock_.corrected_wall() - Wall{clock_.now().ns});
  std::string name = join({object.uid(), "/", stamp.key()});
  if (stamps_.size() >= kStampsMax && &object.kind() != &api::kNode && !stamps_.contains(name)) {
    const std::optional<Wall> written = parse_rfc3339(stamp.string());
    return written ? std::max(Duration{}, Wall{clock_.now().ns} + wall_ahead_ - *written)
                   : since_start();
  }
  const auto [found, is_new] = stamps_.try_emplace(std::move(name));
  Stamp& known = found->second;
  if (is_new || known.text != stamp.string())
    known = {std::string(stamp.string()), clock_.now(), object.version() > old_version_};
  const Duration seen = clock_.now() - known.seen;
  const auto written = parse_rfc3339(known.text);
  if (known.is_news || !written) return seen;
  return std::max(seen, Wall{clock_.now().ns} + wall_ahead_ - *written);
}

}  // namespace coracle::controllers
