// SPDX-License-Identifier: GPL-2.0-or-later
// What an agent knows of the cluster: objects by kind and key, as State for the reactors. Versions
// only rise: an older text of an object never replaces a newer one, unless that one is in doubt.
#pragma once

#include <map>
#include <string>

#include "api/client.h"
#include "budget/shares.h"
#include "client/deferred_pods.h"

namespace coracle::client {

class Cache final : public api::State {
 public:
  api::ObjectRef get(const api::Kind& kind,
                     std::string_view ns,
                     std::string_view name) const override;
  void list(const api::Kind& kind, std::string_view ns, api::Visitor& visitor) const override;
  void list_after(const api::Kind& kind,
                  const std::string& after,
                  api::Visitor& visitor) const override;
  bool lacks(const api::Kind& kind, std::string_view ns, std::string_view name) const override {
    return find(kind, ns, name) == nullptr &&
           (&kind != &api::kPod || !deferred_pods_.contains(ns, name));
  }
  DeferredPods& deferred_pods() { return deferred_pods_; }
  void report_to(budget::Shares& shares) { shares_ = &shares; }
  uint64_t version() const override { return version_; }

  // The change that it makes; nullopt if the cache holds this version or a newer one.
  std::optional<api::Change> put(const api::ObjectRef& object);
  // Removes the older object that has the name of `successor` and another UID, if there is one.
  std::optional<api::Change> remove_replaced(const api::Object& successor);
  // Unless it is newer than `version`; 0: whatever it is.
  std::optional<api::Change> remove(const api::Key& key, uint64_t version);
  // Whatever is put or removed next wins over what is here now: the server may have been restored
  // from an image, and have older versions, or the same ones with other contents.
  void doubt_all();
  void doubt(const api::Key& key);

 private:
  struct Entry {
    api::ObjectRef object;
    bool is_doubted = false;
  };
  void visit(const std::string& prefix, const std::string& after, api::Visitor& visitor) const;
  void count_bytes(const api::ObjectRef& added, const api::ObjectRef& removed);
  const Entry* find(const api::Kind& kind, std::string_view ns, std::string_view name) const;

  std::map<std::string, Entry> objects_;  // by storage key
  DeferredPods deferred_pods_;
  budget::Shares* shares_ = nullptr;
  size_t bytes_ = 0;  // of the objects
  uint64_t version_ = 0;
};

}  // namespace coracle::client
