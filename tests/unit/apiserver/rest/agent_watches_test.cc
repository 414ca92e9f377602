// SPDX-License-Identifier: GPL-2.0-or-later
#include <map>
#include <random>

#include <gtest/gtest.h>

#include "api/network/agent_link.h"
#include "api/pod/network_view.h"
#include "tests/unit/apiserver/bench.h"

namespace coracle::apiserver {
namespace {

constexpr std::string_view kAllNodes = "/api/v1/nodes";
constexpr std::string_view kAllPods = "/api/v1/pods";

// One watch of an agent, and what the agent knows by it.
class WatchingAgent {
 public:
  WatchingAgent(Bench& bench, std::string node, std::string_view path)
      : bench_(bench),
        node_(std::move(node)),
        path_(path) {}
  ~WatchingAgent() { disconnect(); }

  void disconnect() {
    if (answer && !answer->finished) bench_.server->on_gone(*answer);
    answer.reset();
  }
  void connect(uint64_t since = 0) {
    disconnect();
    is_listing_ = version == 0;
    if (is_listing_ && since == 0) objects.clear();
    const std::string from = is_listing_
                                 ? "sendInitialEvents=true&resourceVersionMatch=NotOlderThan"
                                 : "resourceVersion=" + std::to_string(version);
    answer = bench_.begin(
        {.path = join({path_, "?watch=1&allowWatchBookmarks=true&", from}),
         .accept = path_ == kAllPods ? api::kNetworkViewType : "",
         .user = "system:node:" + node_,
         .groups = {"system:nodes"},
         .headers = {{"coracle-watch", "0"}, {"coracle-since", std::to_string(since)}}});
  }
  // Returns the number of events. Those after the first `most` are lost.
  size_t read(size_t most = SIZE_MAX) {
    size_t count = 0;
    const std::string body = std::exchange(answer->body, {});
    for (const std::string_view line : split(body, '\n')) {
      json::Tree tree;
      if (!line.empty() && count++ < most) take(*tree.parse(line));
    }
    return count;
  }
  void catch_up() {
    for (int i = 0; i < 4; ++i) {
      if (!answer || answer->finished) connect();
      bench_.settle();
      read();
    }
  }

  std::unique_ptr<Answer> answer;
  std::map<std::string, std::string> objects;
  uint64_t version = 0;
  std::string checksum;

 private:
  void take(json::Node event) {
    const std::string_view type = event["type"].string();
    const json::Node metadata = event["object"]["metadata"];
    const std::string name(metadata["name"].string());
    if (type == "BOOKMARK") is_listing_ = false;
    if (!is_listing_) version = parse_unsigned(metadata["resourceVersion"].string()).value_or(0);
    checksum = metadata["annotations"][api::kChecksumAnnotation].string();
    if (type == "DELETED")
      objects.erase(name);
    else if (!name.empty())
      objects[name] = api::normal_text(path_ == kAllPods ? api::kPod : api::kNode, event["object"]);
  }

  Bench& bench_;
  const std::string node_;
  const std::string_view path_;
  bool is_listing_ = false;
};

class AgentWatches : public testing::Test {
 protected:
  void add_node(const std::string& name) {
    bench_.create(kAllNodes, join({R"({"metadata":{"name":")", name, "\"}}"}));
  }
  void set_hostname(const std::string& node, const std::string& value) {
    bench_.merge(
        join({kAllNodes, "/", node, "/status"}),
        join({R"({"status":{"addresses":[{"type":"Hostname","address":")", value, "\"}]}}"}));
  }
  void label(std::string_view path, const std::string& name, size_t value) {
    bench_.merge(join({path, "/", name}),
                 join({R"({"metadata":{"labels":{"a":")", std::to_string(value), "\"}}}"}));
  }
  void run_pod(const std::string& name) {
    bench_.create(kPods, pod(name));
    bench_.merge(join({kPods, "/", name, "/status"}),
                 R"({"status":{"podIP":"10.0.0.1","podIPs":[{"ip":"10.0.0.1"}]}})");
  }
  std::map<std::string, std::string> nodes_for(std::string_view own) {
    std::map<std::string, std::string> all;
    api::for_each(*bench_.store, api::kNode, {}, [&](const api::ObjectRef& node) {
      json::Tree tree;
      node->parse(tree)["metadata"].remove("managedFields");
      all.emplace(node->name(), node->name() == own ? api::normal_text(api::kNode, tree.root())
                                                    : api::node_view(node->text()));
    });
    return all;
  }

  Bench bench_;
};

TEST_F(AgentWatches, AgentsThatStallAndReconnectEndWithTheStoredState) {
  std::mt19937 random(1);
  std::deque<WatchingAgent> agents;
  for (size_t i = 0; i < 6; ++i)
    agents.emplace_back(bench_, "n" + std::to_string(i), kAllNodes).connect();
  for (size_t step = 1; step <= 3000; ++step) {
    const std::string node = "n" + std::to_string(random() % 10);
    WatchingAgent& agent = agents[random() % agents.size()];
    const size_t choice = random() % 16;
    if (choice < 3) {
      add_node(node);
    } else if (choice < 4) {
      bench_.remove(join({kAllNodes, "/", node}));
    } else if (choice < 8) {
      set_hostname(node, "h" + std::to_string(random() % 3));
    } else if (choice < 11) {
      label(kAllNodes, node, step);
    } else if (choice < 13) {
      agent.answer->has_memory = false;
    } else {
      agent.read(random() % 4);
      agent.connect();
    }
    for (size_t i = 0; step % 50 == 0 && i < agents.size(); ++i) {
      agents[i].answer->has_memory = true;
      if (!agents[i].answer->finished) bench_.drain(*agents[i].answer);
      agents[i].catch_up();
      ASSERT_EQ(agents[i].objects, nodes_for("n" + std::to_string(i))) << step;
    }
  }
}

TEST_F(AgentWatches, AnAgentThatWasAwayGetsOnlyTheLastState) {
  WatchingAgent agent(bench_, "n", kAllPods);
  agent.catch_up();
  bench_.create(kPods, pod("without-address"));
  bench_.settle();
  EXPECT_EQ(agent.read(), 0u);
  agent.disconnect();
  run_pod("p");
  for (size_t i = 0; i < 10; ++i)
    label(kPods, "p", i);
  agent.connect();
  bench_.settle();
  EXPECT_EQ(agent.read(), 1u);
  EXPECT_NE(agent.objects["p"].find(R"("a":"9")"), std::string::npos);
}

TEST_F(AgentWatches, AForgottenRemovalMakesTheAgentList) {
  add_node("first");
  WatchingAgent agent(bench_, "n", kAllNodes);
  agent.catch_up();
  ASSERT_EQ(agent.objects.size(), 1u);
  agent.disconnect();
  bench_.remove(join({kAllNodes, "/first"}));
  for (size_t i = 0; i < 400; ++i) {
    add_node(std::to_string(i));
    bench_.remove(join({kAllNodes, "/", std::to_string(i)}));
  }
  agent.catch_up();
  EXPECT_TRUE(agent.objects.empty());
}

TEST_F(AgentWatches, RemovalsAreKeptForMinutesOnly) {
  add_node("gone");
  std::deque<WatchingAgent> agents;
  for (const char* name : {"present", "early", "late"})
    agents.emplace_back(bench_, name, kAllNodes).catch_up();
  agents[1].disconnect();
  agents[2].disconnect();
  bench_.remove(join({kAllNodes, "/gone"}));
  size_t added = 0;
  const auto resumes_after = [&](WatchingAgent& agent, int minutes_away) {
    for (int i = 0; i < minutes_away; ++i) {
      bench_.world.run_for(minutes(1));
      add_node(std::to_string(added++));
      agents[0].catch_up();
    }
    agent.connect();
    bench_.settle();
    const bool resumes = agent.answer->body.find("DELETED") != std::string::npos;
    agent.read();
    agent.catch_up();
    EXPECT_EQ(agent.objects, nodes_for(""));
    return resumes;
  };
  EXPECT_TRUE(resumes_after(agents[1], 9));
  EXPECT_FALSE(resumes_after(agents[2], 13));
}

TEST_F(AgentWatches, AChecksumCoversWhatWasNotSentAgain) {
  for (const char* name : {"a", "b", "c"})
    run_pod(name);
  WatchingAgent agent(bench_, "n", kAllPods);
  agent.catch_up();
  agent.disconnect();
  label(kPods, "a", 1);
  bench_.remove(join({kPods, "/b"}));
  agent.connect(std::exchange(agent.version, 0));
  bench_.settle();
  EXPECT_EQ(agent.read(), 3u);
  EXPECT_TRUE(agent.answer->finished);
  uint64_t sum = 0;
  for (const auto& [name, text] : agent.objects)
    sum += api::object_digest(text, 0);
  EXPECT_EQ(parse_unsigned(agent.checksum), sum);
}

TEST_F(AgentWatches, OneThatDoesNotReadHoldsOneBuffer) {
  for (size_t i = 0; i < 20; ++i) {
    add_node(std::to_string(i));
    set_hostname(std::to_string(i), std::string(20'000, 'h'));
  }
  WatchingAgent agent(bench_, "n", kAllNodes);
  agent.connect();
  agent.answer->stuck = true;
  for (size_t i = 0; i < 8; ++i) {
    agent.catch_up();
    bench_.drain(*agent.answer);
  }
  EXPECT_LT(agent.answer->most_unsent, 90'000u);
  EXPECT_EQ(agent.objects.size(), 20u);
}

TEST_F(AgentWatches, ViewsThatAreTooLargeToCacheStillArrive) {
  add_node("large");
  WatchingAgent agent(bench_, "n", kAllNodes);
  agent.catch_up();
  set_hostname("large", std::string(700'000, 'h'));
  bench_.settle();
  EXPECT_TRUE(agent.answer->finished);
  agent.catch_up();
  EXPECT_TRUE(agent.objects == nodes_for("n"));
}

TEST_F(AgentWatches, AFullServerRefusesOnlyFurtherAgents) {
  std::deque<WatchingAgent> agents;
  for (size_t i = 0; i <= bench_.budget.agents_max(); ++i) {
    agents.emplace_back(bench_, "n" + std::to_string(i), kAllNodes).connect();
    bench_.settle();
  }
  EXPECT_EQ(agents.back().answer->status, 503);
  WatchingAgent second_watch(bench_, "n1", kAllPods);
  second_watch.catch_up();
  EXPECT_EQ(second_watch.answer->status, 200);
  agents.front().disconnect();
  agents.back().catch_up();
  EXPECT_EQ(agents.back().answer->status, 200);
}

}  // namespace
}  // namespace coracle::apiserver
