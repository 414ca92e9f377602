// SPDX-License-Identifier: GPL-2.0-or-later
// The WWW-Authenticate header (RFC 9110, section 11.6.1).
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <vector>

namespace coracle::node {

struct AuthChallenge {
  std::string scheme;                             // lower case
  std::map<std::string, std::string> parameters;  // names in lower case; the first value counts

  std::string parameter(const std::string& name) const;  // empty if absent
};

// Reads as far as the header is well-formed. Unquoted values may hold any character but a comma or
// a space, because some registries leave URLs unquoted.
std::vector<AuthChallenge> parse_challenges(std::string_view header);

}  // namespace coracle::node
