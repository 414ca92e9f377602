// SPDX-License-Identifier: GPL-2.0-or-later
#include "network/node/proxy/service_proxy.h"

#include <gtest/gtest.h>

#include "base/bytes.h"
#include "network/node/proxy/health_server.h"
#include "port/sim/world.h"
#include "tests/unit/network/fake_client.h"

namespace coracle::proxy {
namespace {

// Notes what it is given: "10.43.0.0/16: 10.43.0.7 ...".
class Kernel final : public port::PacketFilter {
 public:
  Result<> apply(const port::Ruleset& ruleset) override {
    std::string text = ruleset.service_cidr.text() + ":";
    for (const port::VirtualService& each : ruleset.services)
      text += " " + each.at.address.text();
    backends.clear();
    for (const port::VirtualService& each : ruleset.services)
      for (const auto& backend : each.backends)
        backends.insert(backend.address.text());
    applied.push_back(std::move(text));
    if (ruleset.service_cidr.is_ip6() && refuses_ip6) return fail(Code::kUnavailable, "no");
    return {};
  }
  bool update(const port::ServiceChanges& changes) override {
    if (!takes_updates) return false;
    std::string text = "update:";
    for (const port::VirtualPort& at : changes.removed)
      text += " -" + at.address.text();
    for (const port::VirtualService& each : changes.added)
      text += " +" + each.at.address.text();
    applied.push_back(std::move(text));
    return true;
  }
  Result<> remove() override { return {}; }

  std::vector<std::string> taken() { return std::exchange(applied, {}); }
  std::vector<std::string> applied;
  std::set<std::string> backends;  // of the last ruleset
  bool refuses_ip6 = false;
  bool takes_updates = false;
};

using Texts = std::vector<std::string>;

class ServiceProxyTest : public ::testing::Test {
 protected:
  void start(bool with_ip6) {
    ProxyOptions options{*parse_networks(with_ip6 ? "10.43.0.0/16,fd43::/112" : "10.43.0.0/16"),
                         *parse_networks(with_ip6 ? "10.42.0.0/16,fd42::/48" : "10.42.0.0/16"),
                         "pods",
                         "here",
                         {}};
    options.own.push_back({{*parse_ip("10.43.0.10"), port::Transport::kUdp, 53}, {}});
    options.events = &events_;
    options.rule_bytes_max = rule_bytes_max_;
    proxy_ = std::make_unique<ServiceProxy>(client_, world_.machine().clock(), kernel_, options);
    proxy_->start();
    world_.run_for(seconds(1));
  }
  void put_service(std::string_view addresses) {
    client_.put(api::kService, join({R"({"metadata":{"name":"web","namespace":"shop"},"spec":{
      "clusterIPs":[)",
                                     addresses, R"(],"ports":[{"port":80}]}})"}));
    world_.run_for(milliseconds(1));
  }

  void put_with_ports(std::string_view ns,
                      std::string_view name,
                      std::string_view address,
                      int count) {
    std::string ports;
    for (int port = 1; port <= count; ++port)
      ports += join({port > 1 ? "," : "", R"({"port":)", std::to_string(port), "}"});
    client_.put(api::kService,
                join({R"({"metadata":{"name":")", name, R"(","namespace":")", ns,
                      R"("},"spec":{"clusterIPs":[")", address, R"("],"ports":[)", ports, "]}}"}));
    world_.run_for(milliseconds(1));
  }
  size_t ports_at(std::string_view address) const {
    return static_cast<size_t>(std::ranges::count(split(kernel_.applied.back(), ' '), address));
  }

  uint64_t rule_bytes_max_ = UINT64_MAX;
  port_sim::World world_{7};
  FakeClient client_;
  Kernel kernel_;
  api::EventRecorder events_{client_, world_.machine().clock(), world_.machine().random(), {}};
  std::unique_ptr<ServiceProxy> proxy_;
};

TEST_F(ServiceProxyTest, AHostPortLeadsToTheAddressThatTheNodeGaveThePod) {
  using Addresses = std::set<std::string>;
  const auto put_pod = [&](std::string_view uid, std::string_view status) {
    client_.put(
        api::kPod,
        join(
            {R"({"metadata":{"name":"web","namespace":"shop","uid":")", uid,
             R"("},"spec":{"nodeName":"here","containers":[{"ports":[{"containerPort":80,"hostPort":80}]}]},
      "status":{)",
             status, "}}"}));
    world_.run_for(milliseconds(1));
  };
  start(false);
  put_pod("first", R"("podIPs":[{"ip":"10.42.0.5"}])");
  EXPECT_EQ(kernel_.backends, Addresses{"10.42.0.5"});
  const api::ObjectRef pod = client_.state().get(api::kPod, "shop", "web");
  proxy_->on_local_pods_changed({{"shop", pod, "link", {*parse_ip("10.42.0.9")}}});
  world_.run_for(milliseconds(1));
  EXPECT_EQ(kernel_.backends, Addresses{"10.42.0.9"});
  put_pod("first", "");
  EXPECT_EQ(kernel_.backends, Addresses{"10.42.0.9"});
  put_pod("second", "");
  EXPECT_EQ(kernel_.backends, Addresses{});
}

TEST_F(ServiceProxyTest, AClusterOfOneFamilyHasOneRuleset) {
  start(false);
  EXPECT_EQ(kernel_.taken(), Texts{"10.43.0.0/16: 10.43.0.10"});
  put_service(R"("10.43.0.7","fd43::7")");
  EXPECT_EQ(kernel_.taken(), Texts{"10.43.0.0/16: 10.43.0.7 10.43.0.10"});
}

TEST_F(ServiceProxyTest, EachFamilyHasARulesetOfItsOwn) {
  start(true);
  kernel_.taken();
  put_service(R"("fd43::7","10.43.0.7")");
  EXPECT_EQ(kernel_.taken(), (Texts{"10.43.0.0/16: 10.43.0.7 10.43.0.10", "fd43::/112: fd43::7"}));
}

TEST_F(ServiceProxyTest, AChangeIsSentAloneAndOnlyToItsFamily) {
  kernel_.takes_updates = true;
  start(true);
  kernel_.taken();
  put_service(R"("10.43.0.7")");
  put_service(R"("10.43.0.7")");
  put_service(R"("10.43.0.8")");
  EXPECT_EQ(kernel_.taken(), (Texts{"update: +10.43.0.7", "update: -10.43.0.7 +10.43.0.8"}));
}

TEST_F(ServiceProxyTest, APortThatTwoServicesWantPassesToTheOther) {
  kernel_.takes_updates = true;
  put_service(R"("10.43.0.7")");
  client_.put(api::kService, R"({"metadata":{"name":"zoo","namespace":"shop"},"spec":{
      "clusterIPs":["10.43.0.7"],"ports":[{"port":80}]}})");
  start(false);
  kernel_.taken();
  put_service(R"("10.43.0.8")");
  EXPECT_EQ(kernel_.taken(), Texts{"10.43.0.0/16: 10.43.0.7 10.43.0.8 10.43.0.10"});
}

TEST_F(ServiceProxyTest, AFamilyThatFailsIsTriedAgainAlone) {
  kernel_.refuses_ip6 = true;
  start(true);
  EXPECT_EQ(kernel_.taken(), (Texts{"10.43.0.0/16: 10.43.0.10", "fd43::/112:"}));
  world_.run_for(seconds(5));
  EXPECT_EQ(kernel_.taken(), Texts{"fd43::/112:"});
  kernel_.refuses_ip6 = false;
  world_.run_for(seconds(15));
  EXPECT_EQ(kernel_.taken(), Texts{"fd43::/112:"});
}

TEST_F(ServiceProxyTest, PortsTimesAddressesAreMeteredAndOtherServicesStay) {
  start(false);
  std::string ports = R"({"port":1})";
  std::string addresses = R"("192.0.2.0")";
  for (int i = 1; i < 250; ++i) {
    ports += join({R"(,{"port":)", std::to_string(i + 1), "}"});
    addresses += join({R"(,"192.0.2.)", std::to_string(i), "\""});
  }
  for (const char* name : {"a", "b", "c", "d"}) {
    client_.put(api::kService,
                join({R"({"metadata":{"name":")", name, R"(","namespace":"d"},"spec":{
      "clusterIPs":["10.43.0.9"],"ports":[)",
                      ports, R"(],"externalIPs":[)", addresses, "]}}"}));
  }
  put_service(R"("10.43.0.7")");
  const std::string rules = kernel_.taken().back();
  EXPECT_NE(rules.find(" 10.43.0.7 "), std::string::npos);
  EXPECT_LT(std::ranges::count(rules, ' '), 17'000) << "of 62,750";
  ASSERT_EQ(client_.events.size(), 4u);
  EXPECT_NE(client_.events[0].find("exceed the limit of 66"), std::string::npos);
  EXPECT_NE(client_.events[1].find("exceed the limit of 33"), std::string::npos);
}

TEST_F(ServiceProxyTest, LargeServicesOfManyNamespacesLeaveRoomForAnOrdinaryOne) {
  rule_bytes_max_ = 2048 * kBytesPerRuleElement;
  for (int i = 100; i < 140; ++i)
    put_with_ports("a" + std::to_string(i), "large", "10.43.1." + std::to_string(i), 300);
  put_with_ports("shop", "web", "10.43.0.7", 20);
  start(false);
  EXPECT_LT(ports_at("10.43.1.139"), 20u);
  EXPECT_EQ(ports_at("10.43.0.7"), 20u);
}

TEST_F(ServiceProxyTest, AnIncompleteServiceIsServedWholeWhenOthersUseLess) {
  rule_bytes_max_ = 1024 * kBytesPerRuleElement;
  start(false);
  put_with_ports("shop", "first", "10.43.0.6", 100);
  put_with_ports("shop", "web", "10.43.0.7", 100);
  EXPECT_LT(ports_at("10.43.0.7"), 100u);
  put_with_ports("shop", "first", "10.43.0.6", 1);
  world_.run_for(seconds(6));
  EXPECT_EQ(ports_at("10.43.0.7"), 100u);
}

TEST_F(ServiceProxyTest, TablesThatSomebodyFlushedComeBack) {
  start(false);
  kernel_.taken();
  world_.run_for(seconds(30));
  EXPECT_EQ(kernel_.taken(), Texts{"10.43.0.0/16: 10.43.0.10"});
}

TEST_F(ServiceProxyTest, NoClusterIpTakesThePlaceOfTheHostsRouter) {
  start(false);
  put_service(R"("10.43.0.1")");
  kernel_.taken();
  proxy_->repair({*parse_ip("10.43.0.1")});
  world_.run_for(milliseconds(1));
  EXPECT_EQ(kernel_.taken(), Texts{"10.43.0.0/16: 10.43.0.10"});
}

class HealthServerTest : public ServiceProxyTest {
 protected:
  struct Check final : port::StreamEvents {
    void on_connected() override { stream->send(request); }
    void on_bytes(std::string_view bytes) override { answer += bytes; }
    void on_closed(std::string_view) override { is_closed = true; }
    std::string status() const { return answer.substr(0, 12); }

    std::string request;
    std::string answer;
    bool is_closed = false;
    std::unique_ptr<port::Stream> stream;
  };

  HealthServerTest() {
    start(false);
    port_sim::Machine& node = world_.machine();
    server_ = std::make_unique<HealthServer>(
        HealthServer::Context{client_, *proxy_, node.clock(), node.network(), node.budget()},
        HealthOptions{"here", {"0.0.0.0", 10256}});
  }
  Check& check(uint16_t port, std::string request, const std::string& from = "balancer") {
    Check& added = *checks_.emplace_back(std::make_unique<Check>());
    added.request = std::move(request);
    added.stream =
        world_.machine(from).network().connect({world_.machine().address(), port}, added);
    world_.run_for(milliseconds(50));
    return added;
  }

  std::unique_ptr<HealthServer> server_;
  std::vector<std::unique_ptr<Check>> checks_;
};

TEST_F(HealthServerTest, AnswersOneRequestAndCloses) {
  for (const char* request :
       {"GET /healthz?x HTTP/1.1\r\nHost: n\r\n\r\n", "OPTIONS /healthz HTTP/1.0\r\n\r\n",
        "GET /livez HTTP/1.0\n\n", "GET /healthz HTTP/1.1\r\n\r\n"}) {
    const Check& each = check(10256, request);
    EXPECT_EQ(each.status(), "HTTP/1.1 200") << request;
    EXPECT_TRUE(each.is_closed) << request;
  }
  EXPECT_EQ(check(10256, "GET /proxyMode HTTP/1.0\r\n\r\n").status(), "HTTP/1.1 404");
}

TEST_F(HealthServerTest, AServicesPortAnswersForThatService) {
  client_.put(api::kService, R"({"metadata":{"name":"web","namespace":"shop"},
    "spec":{"healthCheckNodePort":31000}})");
  const Check& empty = check(31000, "GET /healthz HTTP/1.0\r\n\r\n");
  EXPECT_EQ(empty.status(), "HTTP/1.1 503");
  EXPECT_NE(empty.answer.find(R"("name":"web"},"localEndpoints":0)"), std::string::npos);
  const Check& late = check(31000, "GET /healthz");
  client_.remove(api::kService, "shop", "web");
  late.stream->send(" HTTP/1.0\r\n\r\n");
  world_.run_for(seconds(1));
  EXPECT_EQ(late.status(), "HTTP/1.1 503");
}

TEST_F(HealthServerTest, LimitsTheSizeTheNumberAndTheTimeOfRequests) {
  EXPECT_TRUE(check(10256, "GET /" + std::string(4096, 'x')).is_closed);
  const Check& slow = check(10256, "GET");
  const Check& oldest = check(10256, "GET", "busy");
  for (int i = 0; i < 30; ++i)
    check(10256, "GET", "busy");
  EXPECT_FALSE(oldest.is_closed);
  check(10256, "GET", "busy");
  EXPECT_TRUE(oldest.is_closed);
  EXPECT_FALSE(slow.is_closed);
  world_.run_for(seconds(4));
  EXPECT_TRUE(slow.is_closed);
}

}  // namespace
}  // namespace coracle::proxy
