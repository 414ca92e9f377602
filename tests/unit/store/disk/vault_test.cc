// SPDX-License-Identifier: GPL-2.0-or-later
#include "store/disk/vault.h"

#include "tests/unit/store/stored_state.h"

namespace coracle::store {
namespace {

using VaultTest = StoredState;

TEST_F(VaultTest, OnlySecretsAreEncryptedAndOnlyOnceThereIsAKey) {
  const std::string secret = api::storage_key(api::kSecret, "d", "s");
  EXPECT_EQ(vault.seal(secret, "text"), "");
  vault.add(vault.new_key());
  EXPECT_TRUE(is_sealed(vault.seal(secret, "text")));
  EXPECT_EQ(vault.seal(secret, "") + vault.seal(key_of_map("a"), "text"), "");
}

TEST_F(VaultTest, AKeyIsTakenOnceAndOnlyFromTheSameCluster) {
  const std::string entry = vault.new_key();
  vault.add(entry);
  vault.add(entry);
  vault.add(Vault({"/other", "another secret"}, disk, machine.random()).new_key());
  EXPECT_EQ(error_code(vault.import_keys("cut short")), Code::kCorrupt);
  EXPECT_EQ(vault.key_ids().size(), 1u);
  Vault without_encryption;
  without_encryption.add(Vault({"/other", ""}, disk, machine.random()).new_key());
  EXPECT_TRUE(without_encryption.key_ids().empty());
}

TEST_F(VaultTest, TheOldestOfTooManyKeysIsDropped) {
  std::string keys((kSecretsKeysMax + 1) * 32, '\0');
  machine.random().fill(keys.data(), keys.size());
  ASSERT_TRUE(vault.import_keys(keys));
  EXPECT_EQ(vault.export_keys(), keys.substr(32));
}

TEST_F(VaultTest, ANewKeyCountsAsKeptOnlyAfterASaveHasSucceeded) {
  const auto queue = machine.create_queue();
  port::JobHandle handle;
  vault.add(vault.new_key());
  disk.faults().io_error_at = disk.platter().operations() + 1;
  for (const bool succeeds : {false, true}) {
    vault.keep(*queue, handle);
    EXPECT_FALSE(vault.check_kept());
    queue->drain();
    EXPECT_EQ(vault.check_kept().has_value(), succeeds);
  }
  vault.keep(*queue, handle);
  EXPECT_EQ(queue->waiting(), 0u);
  ASSERT_TRUE(vault.load());
  EXPECT_EQ(vault.key_ids().size(), 1u);
}

}  // namespace
}  // namespace coracle::store
