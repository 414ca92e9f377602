// SPDX-License-Identifier: GPL-2.0-or-later
#include "cluster/tokens/join_token_correction.h"

#include <gtest/gtest.h>

#include "cluster/tokens/bootstrap_token.h"
#include "port/sim/world.h"
#include "tests/unit/node/fakes.h"

namespace coracle::cluster {
namespace {

TEST(JoinTokenCorrection, MovesATokenOnceAlsoIfALateLeaderMovesItBack) {
  constexpr Duration kStep = minutes(10 * 24 * 60);
  port_sim::World world{1};
  node::FakeCluster cluster(world.machine().clock());
  JoinTokenCorrection correction(cluster, world.machine().clock());
  BootstrapToken token;
  token.id = "abcdef";
  token.secret = "0123456789abcdef";
  token.issued = parse_rfc3339("2026-01-01T00:00:00Z");
  token.expires = *token.issued + minutes(60);
  const auto expiry = [&] {
    json::Tree tree;
    return *read_token_secret(list_token_secrets(cluster.state()).at(0)->parse(tree)).expires;
  };
  cluster.put(api::kSecret, token_secret_body(token));
  correction.on_date_learned(*token.issued + kStep, kStep);
  world.run_for(seconds(2));
  EXPECT_TRUE(expiry() == *token.expires + kStep);
  cluster.put(api::kSecret, token_secret_body(token));
  world.run_for(minutes(2));
  EXPECT_TRUE(expiry() == *token.expires + kStep);
}

TEST(JoinTokenCorrection, MovesATokenThatIsOlderThanTheStepOnlyOnce) {
  constexpr Duration kStep = minutes(15);
  port_sim::World world{1};
  node::FakeCluster cluster(world.machine().clock());
  JoinTokenCorrection correction(cluster, world.machine().clock());
  BootstrapToken token;
  token.id = "abcdef";
  token.secret = "0123456789abcdef";
  token.issued = parse_rfc3339("2026-01-01T00:00:00Z");
  token.expires = *token.issued + minutes(24 * 60);
  cluster.put(api::kSecret, token_secret_body(token));
  correction.on_date_learned(*token.issued + minutes(10 * 60), kStep);
  world.run_for(minutes(10));
  json::Tree tree;
  EXPECT_TRUE(read_token_secret(list_token_secrets(cluster.state()).at(0)->parse(tree)).expires ==
              *token.expires + kStep);
}

}  // namespace
}  // namespace coracle::cluster
