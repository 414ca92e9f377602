// SPDX-License-Identifier: GPL-2.0-or-later
#include "store/claim_ledger.h"

#include <gtest/gtest.h>

namespace coracle::store {
namespace {

std::vector<Claim> claim(const std::string& name,
                         int64_t amount,
                         int64_t available,
                         uint64_t since) {
  return {{name, amount, available, since}};
}

TEST(ClaimLedger, GrantsThatAProposerHasNotSeenCountAgainstItsClaim) {
  ClaimLedger ledger;
  ledger.continue_at(2, 11);
  ledger.grant("k", claim("pods", 2, 9, 10), 11);
  ledger.grant("k", claim("pods", 3, 9, 10), 12);
  ledger.grant("k", claim("cpu", 9, 9, 10), 13);
  ledger.grant("k", claim("pods", 0, 9, 10), 14);
  EXPECT_EQ(ledger.conflict(claim("pods", 1, 6, 10)), 0u);
  EXPECT_EQ(ledger.conflict(claim("pods", 1, 5, 10)), 12u);
  EXPECT_EQ(ledger.conflict(claim("pods", 1, 4, 11)), 0u);
  EXPECT_EQ(ledger.conflict(claim("k", 0, 0, 10)), 0u);
  ledger.continue_at(2, 12);  // Raft has refused the entries from there on.
  EXPECT_EQ(ledger.conflict(claim("pods", 1, 3, 10)), 0u);
  EXPECT_EQ(ledger.conflict(claim("pods", 1, 2, 10)), 11u);
}

TEST(ClaimLedger, AClaimFromBeforeWhatItRemembersIsRefused) {
  ClaimLedger ledger;
  ledger.continue_at(2, 11);
  EXPECT_EQ(ledger.conflict(claim("any", 1, 9, 9)), 10u);
  const std::string key = api::storage_key(api::kNamespace, "", "n");
  for (size_t i = 0; i < ClaimLedger::kGrantsMax + 2; ++i)
    ledger.grant(key, {}, 11 + i);
  EXPECT_EQ(ledger.conflict(claim("any", 1, 9, 11)), 12u);
  EXPECT_EQ(ledger.conflict(claim("any", 1, 9, 12)), 0u);
  EXPECT_NE(ledger.conflict(claim(key, 0, 0, 12)), 0u);
}

TEST(ClaimLedger, ANewTermKnowsNothingOfEarlierGrants) {
  ClaimLedger ledger;
  ledger.continue_at(1, 1);
  ledger.continue_at(2, 10);
  const Claim claim{"quota", 1, 1, 8};
  EXPECT_EQ(ledger.conflict({&claim, 1}), 9u);
}

}  // namespace
}  // namespace coracle::store
