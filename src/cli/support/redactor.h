// SPDX-License-Identifier: GPL-2.0-or-later
// Keeps credentials out of a support bundle, in two steps. Fields that can hold one lose their
// values. Messages and logs may repeat those values, so they are then searched for them.
#pragma once

#include <map>
#include <set>
#include <string>
#include <string_view>

#include "json/tree.h"

namespace coracle::cli {

class Redactor {
 public:
  // `resource` is the plural, as in a URL.
  void remove_values(std::string_view resource, json::Node object);

  // After remove_values() has seen all objects.
  std::string scrub(std::string_view text) const;
  void scrub_messages(json::Node object) const;

 private:
  enum class Treatment : uint8_t { kKeep, kRemove, kRemoveAndSearch };

  void visit(json::Node parent, json::Node node, Treatment treatment);
  void remember(std::string_view value);
  void remember_secret(std::string_view value);
  size_t word_length(std::string_view text) const;
  size_t match_length(std::string_view text) const;

  std::string_view resource_;
  std::map<std::string, std::set<std::string>, std::less<>> values_;  // by their first bytes
  std::set<std::string, std::less<>> words_;                          // short values of Secrets
};

}  // namespace coracle::cli
