// SPDX-License-Identifier: GPL-2.0-or-later
// A change as the watches of all controllers see it. What several of them ask is read once, without
// parsing (api/skim.h), and only if somebody asks: most changes concern few.
#pragma once

#include <optional>
#include <string_view>

#include "api/client.h"

namespace coracle::controllers {

class Census;

class News final : public api::Change {
 public:
  struct Owner {  // as ownerReferences say it
    std::string_view api_version;
    std::string_view kind;
    std::string_view name;
    std::string_view uid;
    bool controls() const { return !name.empty(); }
  };

  News(const api::Change& change, const Census& nodes) : Change(change), census(nodes) {}
  // The one with controller: true; empty if there is none.
  const Owner& owner() const;
  const Owner& owner_before() const;

  // --- Of pods.
  std::string_view node() const;
  std::string_view node_before() const;
  bool has_ended() const;
  bool had_ended() const;
  // False: nothing changed of what those look at who count pods or lead traffic to them. Where a
  // pod runs is no such thing.
  bool concerns_counters() const;

  const Census& census;  // it shows the change
  // It was there already, and the runner goes through all objects. Others need not be woken for it.
  bool is_found = false;

 private:
  mutable std::optional<Owner> owner_;
  mutable std::optional<Owner> owner_before_;
  mutable std::optional<std::string_view> node_;
  mutable std::optional<std::string_view> node_before_;
  mutable std::optional<bool> has_ended_;
  mutable std::optional<bool> had_ended_;
  mutable std::optional<bool> concerns_counters_;
};

}  // namespace coracle::controllers
