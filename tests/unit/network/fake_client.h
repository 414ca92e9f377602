// SPDX-License-Identifier: GPL-2.0-or-later
// A cluster of objects in memory that can be changed.
#pragma once

#include <map>
#include <string>
#include <tuple>
#include <vector>

#include "api/client.h"
#include "base/assert.h"
#include "base/subscribers.h"
#include "json/tree.h"

namespace coracle::proxy {

class FakeClient final : public api::Client, api::State {
 public:
  void put(const api::Kind& kind, std::string_view text) {
    json::Tree tree;
    const json::Node root = tree.parse(text).value();
    api::Change change;
    change.version = ++version_;
    change.after = api::seal(kind, root, version_).value();
    api::ObjectRef& place = objects_[key_of(kind, change.after->ns(), change.after->name())];
    change.type = place ? api::ChangeType::kModified : api::ChangeType::kAdded;
    change.before = place;
    place = change.after;
    tell(change);
  }
  void remove(const api::Kind& kind, std::string_view ns, std::string_view name) {
    const auto found = objects_.find(key_of(kind, ns, name));
    ASSERT(found != objects_.end());
    api::Change change{api::ChangeType::kDeleted, ++version_, found->second, found->second};
    objects_.erase(found);
    tell(change);
  }

  const api::State& state() const override { return *this; }
  Handle subscribe(api::ChangeCallback on_change) override {
    return feeds_.add(std::move(on_change));
  }
  Handle submit(api::Call call, api::AnswerCallback) override {
    ASSERT(call.key.kind == &api::kEvent);
    events.push_back(std::move(call.body));
    return {};
  }

  std::vector<std::string> events;

 private:
  using Key = std::tuple<const api::Kind*, std::string, std::string>;
  static Key key_of(const api::Kind& kind, std::string_view ns, std::string_view name) {
    return {&kind, std::string(ns), std::string(name)};
  }
  void tell(const api::Change& change) { feeds_.notify(change); }
  api::ObjectRef get(const api::Kind& kind,
                     std::string_view ns,
                     std::string_view name) const override {
    const auto found = objects_.find(key_of(kind, ns, name));
    return found == objects_.end() ? api::ObjectRef() : found->second;
  }
  void list(const api::Kind& kind, std::string_view ns, api::Visitor& visitor) const override {
    for (const auto& [key, object] : objects_) {
      if (std::get<0>(key) != &kind || (!ns.empty() && std::get<1>(key) != ns)) continue;
      if (!visitor.visit(object)) return;
    }
  }
  uint64_t version() const override { return version_; }

  std::map<Key, api::ObjectRef> objects_;
  Subscribers<const api::Change&> feeds_;
  uint64_t version_ = 0;
};

}  // namespace coracle::proxy
