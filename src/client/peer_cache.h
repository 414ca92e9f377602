// SPDX-License-Identifier: GPL-2.0-or-later
// The network views of all Pods and Namespaces, in a fraction of the memory of a Cache. Pods of one
// workload differ only in their name, UID, node and addresses, so the rest of their text is shared.
// Objects are put together when they are read.
#pragma once

#include <deque>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "api/client.h"

namespace coracle::client {

class PeerCache final : public api::State {
 public:
  api::ObjectRef get(const api::Kind& kind,
                     std::string_view ns,
                     std::string_view name) const override;
  void list(const api::Kind& kind, std::string_view ns, api::Visitor& visitor) const override;
  uint64_t version() const override { return version_; }  // also that of every object
  size_t size(const api::Kind& kind) const { return entries_of(kind).size(); }

  // Each returns the change that it makes, if any.
  std::optional<api::Change> put(const api::ObjectRef& view);
  std::optional<api::Change> remove(const api::Key& key);

  // To find what a list no longer has. put() confirms too.
  void set_confirmed(const api::Kind& kind, bool is_confirmed);
  void confirm(const api::Object& view);
  std::vector<api::Key> unconfirmed(const api::Kind& kind) const;

 private:
  using Patterns = std::map<std::string, size_t>;  // texts with gaps, and the number of their users
  struct Entry {
    std::string values;  // the key, and then what fills each gap; a separator ends each
    Patterns::iterator pattern;
    bool is_confirmed = true;
  };
  using Entries = std::deque<Entry>;  // sorted by key

  const Entries& entries_of(const api::Kind& kind) const;
  Entries& entries_of(const api::Kind& kind);
  static size_t lower_bound(const Entries& entries, std::string_view key);
  api::ObjectRef object_of(const api::Kind& kind, const Entry& entry) const;
  Entry entry_of(const api::Object& view);
  void release(const Entry& entry);

  Patterns patterns_;
  Entries pods_;
  Entries namespaces_;
  uint64_t version_ = 0;
};

}  // namespace coracle::client
