// SPDX-License-Identifier: GPL-2.0-or-later
// A store for code that only reads one. Tests fill it directly, without validation.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "api/relations.h"
#include "base/bytes.h"
#include "base/subscribers.h"
#include "store/replication/transport.h"
#include "store/store.h"

namespace coracle::store {

// An object, from the members of a YAML flow mapping: "spec: {nodeName: a}".
inline json::Node parse_members(json::Tree& tree, std::string_view members) {
  return tree.parse_yaml(join({"{", members, "}"})).value();
}

class MemoryStore final : public Store, public Membership {
 public:
  // `path` is NAME or NAMESPACE/NAME. The default UID is "uid-NAME".
  api::ObjectRef put(const api::Kind& kind, std::string_view path, std::string_view members = {}) {
    json::Tree tree;
    return put(key_of(kind, path), parse_members(tree, members));
  }
  api::ObjectRef put(const api::Key& key, json::Node body) {
    const json::Node metadata = body.object("metadata");
    metadata.set("name", key.name);
    if (!key.ns.empty()) metadata.set("namespace", key.ns);
    if (!metadata["uid"]) metadata.set("uid", "uid-" + key.name);
    api::ObjectRef object = api::seal(*key.kind, body, ++version_).value();
    for (auto& [group, keys] : related_)
      keys.erase(object->key());
    for (const api::Related group : api::relations_of(*object))
      related_[group].insert(object->key());
    const api::ObjectRef before = std::exchange(objects_[object->key()], object);
    publish(
        {before ? api::ChangeType::kModified : api::ChangeType::kAdded, version_, before, object});
    return object;
  }
  void erase(const api::Kind& kind, std::string_view path) { erase(key_of(kind, path)); }
  void erase(const api::Key& key) {
    const api::ObjectRef object = get(*key.kind, key.ns, key.name);
    objects_.erase(object->key());
    publish({api::ChangeType::kDeleted, ++version_, object, object});
  }
  void damage(const api::ObjectRef& object) { damaged_.insert(object->key()); }
  static api::Key key_of(const api::Kind& kind, std::string_view path) {
    const size_t name = path.find('/') + 1;
    return {&kind, std::string(path.substr(0, name == 0 ? 0 : name - 1)),
            std::string(path.substr(name))};
  }

  api::ObjectRef get(const api::Kind& kind,
                     std::string_view ns,
                     std::string_view name) const override {
    return read_row(api::storage_key(kind, ns, name));
  }
  Result<api::ObjectRef> find(const api::Kind& kind,
                              std::string_view ns,
                              std::string_view name) const override {
    return get(kind, ns, name);
  }
  void list(const api::Kind& kind, std::string_view ns, api::Visitor& visitor) const override {
    visit(keys_below(join({api::storage_prefix(kind), ns, ns.empty() ? "" : "/"})), visitor);
  }
  void list_related_keys(api::Related group,
                         const api::Key* after,
                         api::KeyVisitor& visitor) const override {
    const auto found = related_.find(group);
    if (found == related_.end()) return;
    const std::string first =
        after == nullptr ? "" : api::storage_key(*after->kind, after->ns, after->name);
    for (const std::string& key : std::set(found->second)) {
      const auto object = objects_.find(key);
      if (key <= first || object == objects_.end()) continue;
      const api::Object& each = *object->second;
      if (!visitor.visit({&each.kind(), std::string(each.ns()), std::string(each.name())})) return;
    }
  }
  Result<uint64_t> count(const std::string& prefix, const std::string&) const override {
    return uint64_t{keys_below(prefix).size()};
  }
  uint64_t version() const override { return version_; }
  uint64_t delivered_version() const override { return version_; }
  Figures figures() const override { return figures_; }
  Handle subscribe(api::ChangeCallback on_change) override {
    return feeds.add(std::move(on_change));
  }
  Handle confirm(Callback<Result<>> done, const ReadOptions&) override {
    ++confirmations;
    if (confirms_at_once) return {};
    reader = std::move(done);
    return reader.handle();
  }
  Membership& membership() override { return *this; }
  uint64_t cluster() const override { return 7; }
  const std::vector<Member>& members() const override { return servers; }
  Standing standing() const override {
    Standing result;
    result.self = 1;
    return result;
  }
  Handle subscribe_to_standing(Callback<> on_change) override {
    return listeners.add(std::move(on_change));
  }
  Handle subscribe_to_heartbeats(Callback<std::string_view>) override { return {}; }
  Handle subscribe_to_damaged_rows(Callback<const std::string&>) override { return {}; }

  Subscribers<const api::Change&> feeds;
  std::vector<Member> servers{{1, "a", {}, {}}, {2, "b", {}, {}}};
  Subscribers<> listeners;
  Callback<Result<>> reader;
  bool confirms_at_once = true;
  int confirmations = 0;
  mutable int reads = 0;

 private:
  api::ObjectRef read_row(const std::string& key) const {
    ++reads;
    figures_.damaged_rows += damaged_.count(key);
    const auto found = objects_.find(key);
    return found == objects_.end() || damaged_.contains(key) ? api::ObjectRef() : found->second;
  }
  std::set<std::string> keys_below(const std::string& prefix) const {
    std::set<std::string> keys;
    for (auto at = objects_.lower_bound(prefix);
         at != objects_.end() && at->first.starts_with(prefix); ++at)
      keys.insert(at->first);
    return keys;
  }
  void visit(const std::set<std::string>& keys, api::Visitor& visitor) const {
    for (const std::string& key : keys) {
      if (const api::ObjectRef object = read_row(key); object && !visitor.visit(object)) return;
    }
  }
  void publish(const api::Change& change) { feeds.notify(change); }

  // Not supported.
  Handle propose(Proposal, OutcomeCallback) override { return {}; }
  raft::Term leading_term() const override { return 0; }
  bool may_serve_cached() const override { return true; }
  uint64_t snapshots_installed() const override { return 0; }
  bool vouch(std::string_view) override { return false; }
  Result<std::unique_ptr<SnapshotSource>> backup() override { return Error(); }
  Result<std::unique_ptr<Rows>> rows(const std::string&,
                                     const std::string&,
                                     uint64_t) const override {
    return Error();
  }
  Result<Position> position_after(uint64_t, std::string) const override { return Error(); }
  RingRead read(Position&, api::Change&) const override { return RingRead::kEnd; }
  Result<> close() override { return {}; }
  Handle put_member(Member, Callback<Result<>>) override { return {}; }
  Handle promote(raft::NodeId, Callback<Result<>>) override { return {}; }
  Handle remove(raft::NodeId, Callback<Result<>>) override { return {}; }
  Handle transfer(raft::NodeId, Callback<Result<>>) override { return {}; }
  bool all_members_support(uint8_t) const override { return true; }

  std::map<std::string, api::ObjectRef> objects_;
  std::map<api::Related, std::set<std::string>> related_;
  std::set<std::string> damaged_;
  mutable Figures figures_;
  uint64_t version_ = 0;
};

}  // namespace coracle::store
