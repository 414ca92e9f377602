// SPDX-License-Identifier: GPL-2.0-or-later
#include "store/claim_ledger.h"

#include <algorithm>
#include <functional>

#include "base/tooth.h"

namespace coracle::store {
namespace {

size_t hash_of(std::string_view name) {
  return std::hash<std::string_view>()(name);
}

bool contains_objects(std::string_view key) {
  static const std::string kNamespaces = api::storage_prefix(api::kNamespace);
  static const std::string kDefinitions = api::storage_prefix(api::kCustomResourceDefinition);
  static const std::string kRanges = api::storage_prefix(api::kServiceCIDR);
  return key.starts_with(kNamespaces) || key.starts_with(kDefinitions) || key.starts_with(kRanges);
}

}  // namespace

void ClaimLedger::continue_at(raft::Term term, raft::Index index) {
  if (term != term_) {
    term_ = term;
    floor_ = index - 1;
    grants_.clear();
  }
  while (!grants_.empty() && grants_.back().index >= index)
    grants_.pop_back();
}

raft::Index ClaimLedger::conflict(std::span<const Claim> claims) const {
  if (bites(Tooth::kAllocationsUnchecked)) return 0;
  for (const Claim& claim : claims) {
    if (claim.since < floor_) return floor_;
    const size_t name_hash = hash_of(claim.name);
    int64_t left = std::max<int64_t>(claim.available, 0) - std::max<int64_t>(claim.amount, 0);
    raft::Index newest = 0;
    for (auto grant = grants_.rbegin(); grant != grants_.rend() && grant->index > claim.since;
         ++grant) {
      if (grant->name_hash != name_hash) continue;
      newest = std::max(newest, grant->index);
      if (grant->amount > left) return newest;
      left -= grant->amount;
    }
  }
  return 0;
}

void ClaimLedger::grant(std::string_view key, std::span<const Claim> claims, raft::Index index) {
  if (contains_objects(key)) add(key, 1, index);
  for (const Claim& claim : claims) {
    if (claim.amount > 0) add(claim.name, claim.amount, index);
  }
}

void ClaimLedger::add(std::string_view name, int64_t amount, raft::Index index) {
  grants_.push_back({hash_of(name), amount, index});
  if (grants_.size() <= kGrantsMax) return;
  floor_ = grants_.front().index;
  grants_.pop_front();
}

}  // namespace coracle::store
