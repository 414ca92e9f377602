// SPDX-License-Identifier: GPL-2.0-or-later
#include "cluster/search/search_responder.h"

#include <algorithm>

#include "base/ip.h"
#include "cluster/tokens/bootstrap_token.h"

namespace coracle::cluster {

std::optional<Relation> SearchResponder::relation_of_stranger(const SearchQuery& query,
                                                              std::string_view address) const {
  const raft::NodeId self = membership_.standing().self;
  std::optional<Relation> relation;
  for (const store::Member& member : membership_.members()) {
    const bool has_name = hash_of_name(member.name) == query.name_hash;
    if (member.id == self && has_name) return Relation::kIsNamesake;
    if (member.id == self) continue;
    if (host_of(member.api_address) == address)
      relation = Relation::kHasAddress;
    else if (has_name && !relation)
      relation = Relation::kHasName;
  }
  return relation;
}

bool SearchResponder::is_member_address(std::string_view host) const {
  return std::ranges::any_of(membership_.members(), [&](const store::Member& member) {
    return host_of(member.api_address) == host;
  });
}

std::string SearchResponder::token_secret(std::string_view id) const {
  if (id.empty()) return {};
  const api::ObjectRef secret = state_.get(api::kSecret, kTokenNamespace, token_secret_name(id));
  json::Tree tree;
  return secret ? read_token_secret(secret->parse(tree)).secret : std::string();
}

std::string SearchResponder::respond(std::string_view bytes, const port::Endpoint& from) {
  const std::optional<SearchQuery> query = SearchQuery::decode(bytes);
  if (!query) return {};
  const store::Standing standing = membership_.standing();
  if (standing.removed) return {};
  SearchAnswer answer{query->nonce, Relation::kHasGrown, standing.self, api_port_};
  if (query->cluster == membership_.cluster()) {
    // A removed member that has not learned of its removal cannot have a leader.
    if (standing.leader == raft::kNobody || standing.leader == query->member) return {};
    answer.proof = answer.proof_by(identity_.ca_key_pem);
    return answer.encode();
  }
  const std::optional<Relation> relation = relation_of_stranger(*query, from.host);
  const std::string secret = token_secret(query->token_id);
  if (!relation && secret.empty()) return {};
  answer.relation = relation.value_or(Relation::kHasToken);
  if (!secret.empty()) answer.proof = answer.proof_by(secret);
  return answer.encode();
}

}  // namespace coracle::cluster
