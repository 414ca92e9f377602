// SPDX-License-Identifier: GPL-2.0-or-later
#include "client/calls.h"

#include <string>
#include <vector>

#include <gtest/gtest.h>

#include "api/kind.h"
#include "port/sim/world.h"

namespace coracle::client {
namespace {

// Without a server, a request for a token is answered locally and reported as stored.
struct CallsTest : ::testing::Test, Witness {
  Handle request_token(const std::string& account) {
    api::Call call;
    call.key = {&api::kServiceAccount, "default", account};
    call.subresource = api::Subresource::kToken;
    return calls.submit(std::move(call), [this, account](const Result<api::ObjectRef>&) {
      answered.push_back(account);
    });
  }
  void on_stored(const api::ObjectRef& object) override {
    if (object->name() != "first") return;
    second.cancel();
    for (int i = 0; i < 8; ++i)
      later += request_token("later");
  }
  void on_absent(const api::Key&) override {}
  void on_sign_of_life(bool) override {}
  void on_unauthorized() override {}

  port_sim::World world{1};
  Calls calls{world.machine().clock(), *this};
  std::vector<std::string> answered;
  Handle second;
  Handle later;
};

TEST_F(CallsTest, TheWitnessMayCancelAndSubmitCalls) {
  const Handle first = request_token("first");
  second = request_token("second");
  world.run_for(minutes(1));
  std::vector<std::string> expected(9, "later");
  expected.front() = "first";
  EXPECT_EQ(answered, expected);
}

}  // namespace
}  // namespace coracle::client
