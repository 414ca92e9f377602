// SPDX-License-Identifier: GPL-2.0-or-later
// Names of Pods, such as those of a node, in one string: a cluster has thousands.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "api/object.h"

namespace coracle::api {

class PodNames {
 public:
  struct Name {
    std::string_view ns;
    std::string_view name;
  };

  bool empty() const { return lines_.empty(); }
  void add(const Object& pod);  // once
  void remove(const Object& pod);
  std::vector<Name> list() const;  // sorted; valid until one comes or goes

 private:
  size_t lower_bound(std::string_view line) const;

  std::string lines_;  // "ns/name\n" of each
};

}  // namespace coracle::api
