// SPDX-License-Identifier: GPL-2.0-or-later
#include <gtest/gtest.h>

#include "base/bytes.h"
#include "base/search.h"
#include "port/sim/world.h"
#include "store/disk/vault.h"

namespace coracle::store {
namespace {

struct SecretsKeyFileTest : ::testing::Test {
  // The keys in hexadecimal, or the error.
  std::string read(const std::string& bytes) {
    EXPECT_TRUE(disk.write_file("/secrets.key", bytes, 0600));
    const Result<std::vector<std::string>> keys = read_secrets_keys(disk, "/secrets.key");
    if (!keys) return keys.error().message;
    std::string text;
    for (const std::string& key : *keys)
      text += hex(key) + "\n";
    return text;
  }

  port_sim::World world{1};
  port::Disk& disk = world.machine().disk();
  const std::string one = std::string(64, 'a');
  const std::string two = std::string(64, '2');
  const std::string both = join({one, "\n", two, "\n"});
};

TEST_F(SecretsKeyFileTest, IsReadAsEditorsSaveIt) {
  const std::string edited = join({"# site 1\r\n\r\n ", std::string(64, 'A'), " # new\r\n", two});
  for (const std::string& bytes : {both, edited, "\xEF\xBB\xBF" + edited})
    EXPECT_EQ(read(bytes), both);
}

TEST_F(SecretsKeyFileTest, MayHoldTheMostKeys) {
  std::string all;
  for (size_t count = 0; count < kSecretsKeysMax; ++count)
    all += one + "\n";
  EXPECT_EQ(read(all), all);
}

TEST_F(SecretsKeyFileTest, AnErrorNamesTheKey) {
  EXPECT_TRUE(contains(read(join({one, "\n", two.substr(2)})), "key 2 is not"));
  EXPECT_TRUE(contains(read("# empty\n"), "no key"));
  EXPECT_TRUE(contains(read("\xFF\xFE" + one), "is not UTF-8; save it as UTF-8"));
}

}  // namespace
}  // namespace coracle::store
