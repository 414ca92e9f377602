// SPDX-License-Identifier: GPL-2.0-or-later
// The datagrams with which a server that is alone asks its network whether a cluster expects it.
// They share UDP port 6444 with beacon.h. Both have one size, so they amplify no attack.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace coracle::cluster {

struct SearchQuery {
  uint64_t nonce = 0;
  uint64_t name_hash = 0;
  uint64_t cluster = 0;  // and member, as the asker's store has them; 0 without a store
  uint64_t member = 0;
  std::string token_id;  // may be empty

  std::string encode() const;
  static std::optional<SearchQuery> decode(std::string_view bytes);
};

// What a server's cluster has to do with the asker.
enum class Relation : uint8_t {
  kHasToken = 1,  // it only knows the asker's token
  kHasName,       // another member has the asker's name
  kHasAddress,    // another member has the asker's address
  kIsNamesake,    // the answering server has that name, so the member is not missing
  kHasGrown,      // it is the asker's own cluster, and has a leader that the asker does not know
};

struct SearchAnswer {
  uint64_t nonce = 0;
  Relation relation = Relation::kHasToken;
  uint64_t member = 0;
  uint16_t api_port = 0;
  std::string proof = {};  // proof_by() the CA's key for kHasGrown, else the token; may be empty

  std::string proof_by(std::string_view secret) const;
  std::string encode() const;
  static std::optional<SearchAnswer> decode(std::string_view bytes);
};

uint64_t hash_of_name(std::string_view node_name);

}  // namespace coracle::cluster
