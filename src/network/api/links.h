// SPDX-License-Identifier: GPL-2.0-or-later
// Names of the host ends of Pod links. They begin with "veth", which network managers usually
// ignore, or with "vb-", which ConnMan ignores. A digest of the bridge's name follows, to tell them
// from the links of other software and other agents.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "port/links.h"

namespace coracle::node {

std::vector<std::string> pod_link_prefixes(std::string_view bridge);  // of both forms
bool has_any_prefix(std::string_view link, const std::vector<std::string>& prefixes);
Result<std::vector<std::string>> list_pod_links(port::Links& links, std::string_view bridge);

// A link that exists keeps its name, in whichever form, since renaming would interrupt its traffic.
class PodLinkNames {
 public:
  PodLinkNames(std::string_view bridge, bool is_for_connman);

  void adopt(std::vector<std::string> existing);    // the result of list_pod_links()
  std::string name_of(std::string_view uid) const;  // at most 15 characters
  std::string release(std::string_view uid);        // returns the name that the link had

 private:
  const std::vector<std::string> prefixes_;
  const size_t form_;                   // of new links; an index of prefixes_
  std::vector<std::string> inherited_;  // existing links of the other form
};

}  // namespace coracle::node
