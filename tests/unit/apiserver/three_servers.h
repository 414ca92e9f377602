// SPDX-License-Identifier: GPL-2.0-or-later
// Three API servers on the three members of a simulated store.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include <gtest/gtest.h>

#include "base/log.h"
#include "tests/sim/store_group.h"
#include "tests/unit/apiserver/bench.h"

namespace coracle::apiserver {

class ThreeServers : public ::testing::Test {
 protected:
  using Id = raft::NodeId;
  using Answers = std::vector<std::unique_ptr<Answer>>;

  void SetUp() override {
    set_log_sink([](Level, std::string_view) {});
    ASSERT_TRUE(group_.grow(3));
    options_.token_key_pem = pki::make_key(world_.machine().random()).value();
    options_.server_address = "192.0.2.1:6443";
    for (const Id id : kAll) {
      start_api(id);
      ASSERT_TRUE(world_.run_until([&] { return servers_[id]->ready(); }, seconds(30)));
    }
    create(1, "/api/v1/namespaces/default/serviceaccounts", R"({"metadata":{"name":"default"}})");
    ASSERT_TRUE(group_.settle_all());
    leader_ = group_.leader()->id;
    follower_ = leader_ % 3 + 1;
    other_ = follower_ % 3 + 1;
  }
  void TearDown() override { servers_.clear(); }

  void start_api(Id id) {
    port_sim::Machine& machine = *group_.peer(id).machine;
    servers_[id] = std::make_unique<ApiServer>(machine.clock(), machine.random(), machine.budget(),
                                               group_.store(id), options_);
    servers_[id]->start();
  }
  void kill_and_start(Id id) {
    servers_.erase(id);
    group_.kill(group_.peer(id));
    ASSERT_TRUE(group_.open(group_.peer(id)));
    start_api(id);
  }
  // A job of a simulated job queue waits this long twice: to run, and to be reported.
  void sync_takes(Id id, Duration time) {
    group_.peer(id).machine->job_latency = {{time.ns / 2}, {time.ns / 2}};
  }

  std::unique_ptr<Answer> begin(Id id, const Ask& ask) {
    auto answer = std::make_unique<Answer>();
    servers_[id]->on_request(request_of(ask), *answer);
    return answer;
  }
  void finish(const Answer& answer) {
    ASSERT_TRUE(world_.run_until([&] { return answer.finished; }, seconds(90)));
  }
  std::unique_ptr<Answer> call(Id id, const Ask& ask) {
    auto answer = begin(id, ask);
    finish(*answer);
    return answer;
  }
  static Ask post(std::string_view path, std::string_view body) {
    return {.method = "POST", .path = path, .body = body};
  }
  static Ask merge(std::string_view path, std::string_view body) {
    return {.method = "PATCH", .path = path, .body = body, .type = "application/merge-patch+json"};
  }
  int create(Id id, std::string_view path, std::string_view body) {
    return call(id, post(path, body))->status;
  }
  // How many of the answers have each status.
  std::map<int, int> statuses(const Answers& answers) {
    std::map<int, int> counts;
    for (const auto& answer : answers) {
      finish(*answer);
      ++counts[answer->status];
    }
    return counts;
  }

  static constexpr Id kAll[] = {1, 2, 3};
  port_sim::World world_{11};
  sim::StoreGroup group_{world_, 11};
  ServerOptions options_;
  std::map<Id, std::unique_ptr<ApiServer>> servers_;
  Id leader_ = 0;
  Id follower_ = 0;
  Id other_ = 0;
};

}  // namespace coracle::apiserver
