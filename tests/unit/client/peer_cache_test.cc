// SPDX-License-Identifier: GPL-2.0-or-later
#include "client/peer_cache.h"

#include <gtest/gtest.h>

#include "base/bytes.h"

namespace coracle::client {
namespace {

api::ObjectRef peer(std::string_view name, std::string_view label, std::string_view rest) {
  return api::make_object(api::kPod,
                          join({R"({"kind":"Pod","apiVersion":"v1","metadata":{"name":")", name,
                                R"(","namespace":"n","labels":{"a":")", label, "\"}}", rest, "}"}),
                          1)
      .value();
}

TEST(PeerCache, GivesBackEachTextAsItWas) {
  const api::ObjectRef views[] = {
      peer("a", "x", R"(,"spec":{"nodeName":"h1"},"status":{"podIPs":[{"ip":"10.0.0.1"}]})"),
      peer("a-1", "x", R"(,"spec":{"nodeName":"h2"},"status":{"podIPs":[{"ip":"10.0.0.2"}]})"),
      peer("a1", "\\n", R"(,"status":{"podIPs":[{"ip":"::1"}]},"spec":{"nodeName":"h2"})"),
      peer("b", "x", "")};
  PeerCache cache;
  for (const size_t i : {2u, 0u, 3u, 1u})
    EXPECT_TRUE(cache.put(views[i]));
  size_t at = 0;
  api::for_each(cache, api::kPod, {},
                [&](const api::ObjectRef& each) { EXPECT_EQ(each->text(), views[at++]->text()); });
  EXPECT_EQ(at, 4u);

  cache.set_confirmed(api::kPod, false);
  EXPECT_FALSE(cache.put(views[1]));
  EXPECT_TRUE(cache.put(peer("b", "y", "")));
  cache.confirm(*views[2]);
  const api::Key first{&api::kPod, "n", "a"};
  EXPECT_EQ(cache.unconfirmed(api::kPod), std::vector{first});
  EXPECT_TRUE(cache.remove(first));
  EXPECT_FALSE(cache.get(api::kPod, "n", "a"));
  EXPECT_EQ(cache.get(api::kPod, "n", "a-1")->text(), views[1]->text());
}

}  // namespace
}  // namespace coracle::client
