// SPDX-License-Identifier: GPL-2.0-or-later
// The keys of one controller that wait beyond the runner's window. Namespaces and groups take
// turns, so that one with very many keys delays no other.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "base/packed_set.h"
#include "controllers/controller.h"

namespace coracle::controllers {

class Backlog {
 public:
  bool add(const api::Key& key);    // false: it waits already
  void add(const KeyGroup& group);  // Its keys are read from the state when their turn comes.
  std::vector<api::Key> take_some(const api::State& state);  // It may be none.

  bool empty() const { return keys_.empty() && groups_.empty(); }
  size_t size() const { return keys_.size(); }
  size_t bytes() const;

 private:
  struct GroupCursor {
    std::optional<api::Key> after;
    bool is_repeated = false;  // It was added again after its first keys had been taken.
  };
  void take_of_namespace(std::vector<api::Key>& keys);
  void take_of_group(const api::State& state, std::vector<api::Key>& keys);

  PackedSet keys_;
  std::string next_namespace_;  // or the first after it
  // Where each namespace goes on. Otherwise keys that are woken often could starve later ones.
  std::map<std::string, std::string> resume_at_;
  std::map<KeyGroup, GroupCursor> groups_;
  KeyGroup last_group_;
};

}  // namespace coracle::controllers
