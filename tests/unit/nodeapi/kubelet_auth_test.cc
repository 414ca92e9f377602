// SPDX-License-Identifier: GPL-2.0-or-later
#include "nodeapi/kubelet_auth.h"

#include <deque>

#include <gtest/gtest.h>

#include "api/certificate_signers.h"
#include "api/monitoring/review_kinds.h"
#include "base/bytes.h"
#include "budget/budget.h"

namespace coracle::nodeapi {
namespace {

// The API server, the clock and the site around a KubeletAuth.
class KubeletAuthTest : public testing::Test,
                        protected api::Client,
                        api::State,
                        protected port::Clock {
 protected:
  struct UnusedResponse final : http::Response {
    void start(int, std::span<const http::Header>) override {}
    void write(std::string_view) override {}
    void finish() override {}
    size_t backlog() const override { return 0; }
  };
  struct Review {
    api::Call call;
    api::AnswerCallback done;
  };

  void start(ClientCertificates certificates = ClientCertificates::kServersOnly) {
    api::Client& client = *this;
    port::Clock& clock = *this;
    auth.emplace(client, clock, budget.reviews, AuthOptions{"gw1", certificates},
                 KubeletAuth::DecisionCallback(this, &KubeletAuthTest::on_decision));
  }
  void send(std::string_view token, std::string_view certificate = {}) {
    http::Request request;
    request.method = "GET";
    request.path = "/metrics";
    request.headers = {{"authorization", join({"Bearer ", token})}};
    request.peer.verified = !certificate.empty();
    request.peer.common_name = certificate;
    request.peer_address = address;
    auth->check(std::move(request), response);
  }
  void answer(const api::Kind& kind, std::string_view status) {
    ASSERT_FALSE(reviews.empty());
    Review review = std::move(reviews.front());
    reviews.pop_front();
    ASSERT_EQ(review.call.key.kind, &kind);
    json::Tree tree;
    const json::Node object = tree.parse(join({R"({"status":)", status, "}"})).value();
    review.done.complete(api::seal(kind, object, 0));
  }
  void authenticate() {
    answer(api::kTokenReviewKind, R"({"authenticated":true,"user":{"username":"u"}})");
  }
  void allow() { answer(api::kSubjectAccessReviewKind, R"({"allowed":true})"); }
  void TearDown() override { auth.reset(); }

  std::deque<Review> reviews;
  std::vector<Code> refusals;
  int admitted = 0;
  Mono time;
  UnusedResponse response;
  budget::Budget budget{*this};
  std::string address = "192.0.2.1";
  std::optional<KubeletAuth> auth;

 private:
  void on_decision(const http::Request&, http::Response&, const Result<>& decision) {
    if (decision) ++admitted;
    if (!decision) refusals.push_back(decision.error().code);
  }
  const api::State& state() const override { return *this; }
  Handle subscribe(api::ChangeCallback) override { return {}; }
  Handle submit(api::Call call, api::AnswerCallback done) override {
    reviews.push_back({std::move(call), std::move(done)});
    return reviews.back().done.handle();
  }
  api::ObjectRef get(const api::Kind&, std::string_view, std::string_view) const override {
    return {};
  }
  void list(const api::Kind&, std::string_view, api::Visitor&) const override {}
  uint64_t version() const override { return 0; }
  Mono now() const override { return time; }
  Wall wall() const override { return {}; }
  std::unique_ptr<port::Timer> timer(port::Alarm&) override { return nullptr; }
  void at_turn_end(port::TurnEnd&) override {}
};

TEST_F(KubeletAuthTest, CachesTokensForTwoMinutesAndAccessForFive) {
  start();
  send("t");
  authenticate();
  allow();
  time = time + seconds(119);
  send("t");
  EXPECT_EQ(admitted, 2);
  time = time + seconds(1);
  send("t");
  authenticate();
  EXPECT_EQ(admitted, 3);
  time = time + minutes(3);
  send("t");
  authenticate();
  answer(api::kSubjectAccessReviewKind, R"({"allowed":false})");
  EXPECT_EQ(refusals, std::vector{Code::kForbidden});
}

TEST_F(KubeletAuthTest, RefusesWhenNoServerAnswers) {
  start();
  send("t");
  reviews.front().done.complete(fail(Code::kTimeout, "timed out"));
  EXPECT_EQ(refusals, std::vector{Code::kUnavailable});
}

TEST_F(KubeletAuthTest, AFloodIsBoundedAndKeepsNoKnownClientOut) {
  start();
  send("t");
  authenticate();
  allow();
  for (int n = 0; n < 12; ++n) {
    send(std::to_string(n));
    auth->forget(response);
  }
  EXPECT_EQ(reviews.size(), 11u);
  address = "192.0.2.2";
  send("of another address");
  EXPECT_EQ(reviews.size(), 12u);
  send("t");
  send("", api::kServersAsClient);
  EXPECT_EQ(admitted, 3);
  answer(api::kTokenReviewKind, "{}");  // of a client that has left
  EXPECT_EQ(refusals, std::vector{Code::kTooManyRequests});
}

TEST_F(KubeletAuthTest, ALongTokenIsNotSentToAServer) {
  start();
  send(std::string(900'000, 'a'));
  EXPECT_TRUE(reviews.empty());
  EXPECT_EQ(refusals, std::vector{Code::kUnauthorized});
}

TEST_F(KubeletAuthTest, UnderAnotherControlPlaneNoCertificateIsExempt) {
  start(ClientCertificates::kAllReviewed);
  send("", api::kServersAsClient);
  EXPECT_EQ(admitted, 0);
  allow();
  EXPECT_EQ(admitted, 1);
}

}  // namespace
}  // namespace coracle::nodeapi
