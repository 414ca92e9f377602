// SPDX-License-Identifier: GPL-2.0-or-later
#include "cluster/search/search_message.h"

#include "base/bytes.h"
#include "pki/digest.h"
#include "pki/join_token.h"

namespace coracle::cluster {

namespace {

// The prefix, four numbers, and a text that is padded with zeros.
constexpr std::string_view kQueryPrefix = "crcSq";
constexpr std::string_view kAnswerPrefix = "crcSa";
constexpr size_t kSearchTextAt = kQueryPrefix.size() + 4 * sizeof(uint64_t);
constexpr size_t kSearchTextBytes = 32;

std::string encode_search(std::string_view prefix,
                          std::initializer_list<uint64_t> numbers,
                          std::string_view text) {
  std::string bytes(prefix);
  for (const uint64_t number : numbers)
    put_u64(bytes, number);
  bytes += text;
  bytes.resize(kSearchTextAt + kSearchTextBytes);
  return bytes;
}

bool is_search(std::string_view bytes, std::string_view prefix) {
  return bytes.size() == kSearchTextAt + kSearchTextBytes && bytes.starts_with(prefix);
}

uint64_t search_number(std::string_view bytes, size_t index) {
  return get_u64(bytes.data() + kQueryPrefix.size() + index * sizeof(uint64_t));
}

std::string search_text(std::string_view bytes) {
  bytes.remove_prefix(kSearchTextAt);
  return std::string(bytes.substr(0, bytes.find('\0')));
}

}  // namespace

std::string SearchQuery::encode() const {
  return encode_search(kQueryPrefix, {nonce, name_hash, cluster, member}, token_id);
}

std::optional<SearchQuery> SearchQuery::decode(std::string_view bytes) {
  if (!is_search(bytes, kQueryPrefix)) return std::nullopt;
  return SearchQuery{search_number(bytes, 0), search_number(bytes, 1), search_number(bytes, 2),
                     search_number(bytes, 3), search_text(bytes)};
}

// What is signed can never be a certificate, for which the same code vouches during a join.
std::string SearchAnswer::proof_by(std::string_view secret) const {
  const SearchAnswer unsigned_answer{nonce, relation, member, api_port};
  return pki::authority_code("search " + hex(unsigned_answer.encode()), secret)
      .substr(0, kSearchTextBytes);
}

std::string SearchAnswer::encode() const {
  return encode_search(kAnswerPrefix, {nonce, static_cast<uint64_t>(relation), member, api_port},
                       proof);
}

std::optional<SearchAnswer> SearchAnswer::decode(std::string_view bytes) {
  if (!is_search(bytes, kAnswerPrefix)) return std::nullopt;
  const uint64_t relation = search_number(bytes, 1);
  const uint64_t port = search_number(bytes, 3);
  if (relation == 0 || relation > static_cast<uint64_t>(Relation::kHasGrown) || port == 0 ||
      port > UINT16_MAX)
    return std::nullopt;
  return SearchAnswer{search_number(bytes, 0), static_cast<Relation>(relation),
                      search_number(bytes, 2), static_cast<uint16_t>(port), search_text(bytes)};
}

uint64_t hash_of_name(std::string_view node_name) {
  return get_u64(pki::sha256(node_name).data());
}

}  // namespace coracle::cluster
