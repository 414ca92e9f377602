// SPDX-License-Identifier: GPL-2.0-or-later
// The names that CustomResourceDefinitions hold within their groups.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "json/tree.h"

namespace coracle::apiserver {

class AcceptedNames {
 public:
  void accept(json::Node definition);  // the names in its status, instead of its earlier ones
  void release(json::Node definition);
  // A name that the definition wants and another one of its group has; empty: none.
  std::string taken(json::Node definition) const;

 private:
  struct Names {
    std::string text;  // status.acceptedNames as JSON. Whole definitions are too large to read.
    std::vector<size_t> hashes;
  };
  bool may_conflict(std::string_view group, json::Node names) const;

  std::map<std::string, std::map<std::string, Names, std::less<>>, std::less<>> by_group_;
  std::multiset<size_t> hashes_;  // of all but the short names, so that most need no search
};

}  // namespace coracle::apiserver
