// SPDX-License-Identifier: GPL-2.0-or-later
#include "network/node/proxy/plan.h"

#include <gtest/gtest.h>

#include "base/bytes.h"

namespace coracle::proxy {
namespace {

constexpr const char* kService = R"({"spec":{"type":"ClusterIP","clusterIPs":["10.43.0.7"],"ports":[
  {"name":"web","port":80,"protocol":"TCP","targetPort":8080},{"name":"dns","port":53,"protocol":"UDP"}]}})";

std::vector<port::VirtualService> plan(const char* service_text,
                                       std::vector<const char*> slice_texts) {
  json::Tree service_tree;
  const json::Node service = service_tree.parse(service_text).value();
  std::vector<std::unique_ptr<json::Tree>> trees;
  std::vector<json::Node> slices;
  for (const char* text : slice_texts) {
    trees.push_back(std::make_unique<json::Tree>());
    slices.push_back(trees.back()->parse(text).value());
  }
  const Ip own[] = {*parse_ip("192.0.2.9"), *parse_ip("2001:db8::9")};
  return plan_service(service, slices, {"here", "east", own});
}

TEST(PlanService, MatchesPortsByNameAndProtocolAndSortsBackends) {
  const auto planned = plan(
      kService, {R"({"addressType":"IPv4","ports":[{"name":"web","port":8080,"protocol":"TCP"}],
    "endpoints":[{"addresses":["10.42.0.9"]},{"addresses":["10.42.0.3"],"conditions":{"ready":true}},
                 {"addresses":["10.42.0.4"],"conditions":{"ready":false}}]})"});
  ASSERT_EQ(planned.size(), 2u);
  EXPECT_EQ(planned[0].at.port, 80);
  ASSERT_EQ(planned[0].backends.size(), 2u);
  EXPECT_EQ(planned[0].backends[0].address.text(), "10.42.0.3");
  EXPECT_EQ(planned[0].backends[0].port, 8080);
  EXPECT_EQ(planned[1].at.transport, port::Transport::kUdp);
  EXPECT_TRUE(planned[1].backends.empty());
}

TEST(PlanService, FallsBackToTerminatingEndpointsThatStillServe) {
  const auto planned =
      plan(kService, {R"({"addressType":"IPv4","ports":[{"name":"web","port":8080}],
    "endpoints":[{"addresses":["10.42.0.9"],"conditions":{"ready":false,"serving":true,"terminating":true}},
                 {"addresses":["10.42.0.8"],"conditions":{"ready":false,"serving":false,"terminating":true}}]})"});
  ASSERT_EQ(planned[0].backends.size(), 1u);
  EXPECT_EQ(planned[0].backends[0].address.text(), "10.42.0.9");
}

TEST(PlanService, DrainsThoseOfUdpThatStillServe) {
  const auto planned = plan(kService, {R"({"addressType":"IPv4","ports":[{"name":"web","port":8080},
    {"name":"dns","port":53,"protocol":"UDP"}],"endpoints":[{"addresses":["10.42.0.8"]},
    {"addresses":["10.42.0.9"],"conditions":{"ready":false,"serving":true,"terminating":true}}]})"});
  EXPECT_TRUE(planned[0].draining.empty());
  ASSERT_EQ(planned[1].backends.size(), 1u);
  EXPECT_EQ(planned[1].backends[0].address.text(), "10.42.0.8");
  ASSERT_EQ(planned[1].draining.size(), 1u);
  EXPECT_EQ(planned[1].draining[0].address.text(), "10.42.0.9");
}

TEST(PlanService, IgnoresHeadlessAndExternalNameAndOtherFamilies) {
  EXPECT_TRUE(plan(R"({"spec":{"clusterIPs":["None"],"ports":[{"port":80}]}})", {}).empty());
  EXPECT_TRUE(plan(R"({"spec":{"type":"ExternalName","externalName":"a.b"}})", {}).empty());
  const auto planned =
      plan(kService, {R"({"addressType":"IPv6","ports":[{"name":"web","port":8080}],
    "endpoints":[{"addresses":["fd00::1"]}]})"});
  EXPECT_TRUE(planned[0].backends.empty());
}

TEST(PlanService, IgnoresASliceThatIsLabelledHeadless) {
  const auto planned =
      plan(kService, {R"({"metadata":{"labels":{"service.kubernetes.io/headless":""}},
    "addressType":"IPv4","ports":[{"name":"web","port":8080}],"endpoints":[{"addresses":["10.42.0.9"]}]})"});
  EXPECT_TRUE(planned[0].backends.empty());
}

TEST(PlanService, LeavesServicesToAnotherProxyThatTheyName) {
  EXPECT_TRUE(plan(R"({"metadata":{"labels":{"service.kubernetes.io/service-proxy-name":"other"}},
    "spec":{"clusterIPs":["10.43.0.7"],"ports":[{"port":80}]}})",
                   {})
                  .empty());
}

TEST(PlanService, CarriesTheAffinityTimeout) {
  const auto planned = plan(R"({"spec":{"clusterIPs":["10.43.0.7"],"sessionAffinity":"ClientIP",
    "sessionAffinityConfig":{"clientIP":{"timeoutSeconds":60}},"ports":[{"port":80}]}})",
                            {});
  EXPECT_EQ(planned[0].affinity_seconds, 60u);
}

constexpr const char* kTwoNodes =
    R"({"addressType":"IPv4","ports":[{"name":"","port":8080}],"endpoints":[
  {"addresses":["10.42.0.9"],"nodeName":"here"},{"addresses":["10.42.1.9"],"nodeName":"there"}]})";

TEST(PlanService, ServesNodePortsAndOutsideAddresses) {
  const auto planned = plan(R"({"spec":{"type":"LoadBalancer","clusterIPs":["10.43.0.7"],
    "externalIPs":["192.0.2.1"],"ports":[{"port":80,"nodePort":30080}]},
    "status":{"loadBalancer":{"ingress":[{"ip":"192.0.2.2"},{"ip":"192.0.2.3","ipMode":"Proxy"},
    {"hostname":"a.test"}]}}})",
                            {kTwoNodes});
  ASSERT_EQ(planned.size(), 5u);
  EXPECT_EQ(planned[4].at.address.text(), "127.0.0.1");
  EXPECT_FALSE(planned[0].masquerade);
  EXPECT_EQ(planned[1].at.address.text(), "192.0.2.2");
  EXPECT_EQ(planned[2].at.address.text(), "192.0.2.1");
  EXPECT_EQ(planned[3].at.address.text(), "192.0.2.9");  // and at no other address of the node
  EXPECT_EQ(planned[3].at.port, 30080);
  for (size_t i = 1; i < 4; ++i) {
    EXPECT_TRUE(planned[i].masquerade);
    EXPECT_EQ(planned[i].backends.size(), 2u);
  }
}

constexpr const char* kSixOnTwoNodes =
    R"({"addressType":"IPv6","ports":[{"name":"","port":8080}],"endpoints":[
  {"addresses":["fd42:0:0:1::9"],"nodeName":"there"}]})";

TEST(PlanService, ServesEachFamilyByItsOwnEndpoints) {
  const auto planned = plan(R"({"spec":{"type":"LoadBalancer","clusterIPs":["fd43::7","10.43.0.7"],
    "externalIPs":["2001:db8::1","192.0.2.1","::"],"externalTrafficPolicy":"Local",
    "ports":[{"port":80,"nodePort":30080}]},
    "status":{"loadBalancer":{"ingress":[{"ip":"192.0.2.2"},{"ip":"2001:db8::2"}]}}})",
                            {kTwoNodes, kSixOnTwoNodes});
  std::string text;
  for (const port::VirtualService& each : planned) {
    text += each.at.address.text();
    for (const port::Backend& backend : each.backends)
      text += " " + backend.address.text();
    text += "\n";
  }
  EXPECT_EQ(text,
            "fd43::7 fd42:0:0:1::9\n2001:db8::2\n2001:db8::1\n2001:db8::9\n"
            "10.43.0.7 10.42.0.9 10.42.1.9\n192.0.2.2 10.42.0.9\n192.0.2.1 10.42.0.9\n"
            "192.0.2.9 10.42.0.9\n127.0.0.1 10.42.0.9 10.42.1.9\n");
  EXPECT_EQ(planned[3].at.port, 30080);
}

TEST(PlanService, ServesOnlyTheFamiliesThatItHas) {
  const auto planned = plan(R"({"spec":{"type":"NodePort","clusterIPs":["10.43.0.7"],
    "externalIPs":["2001:db8::1"],"ports":[{"port":80,"nodePort":30080}]}})",
                            {kTwoNodes, kSixOnTwoNodes});
  ASSERT_EQ(planned.size(), 3u);
  EXPECT_EQ(planned[1].at.address.text(), "0.0.0.0");
  EXPECT_EQ(planned[1].backends.size(), 2u);
}

TEST(PlanService, JudgesReadinessAndHintsOfEachFamilyAlone) {
  const auto planned =
      plan(R"({"spec":{"clusterIPs":["10.43.0.7","fd43::7"],"ports":[{"port":80}]}})",
           {R"({"addressType":"IPv4","ports":[{"port":80}],"endpoints":[
        {"addresses":["10.42.0.8"],"hints":{"forZones":[{"name":"east"}]}},
        {"addresses":["10.42.0.9"],"hints":{"forZones":[{"name":"west"}]}}]})",
            R"({"addressType":"IPv6","ports":[{"port":80}],"endpoints":[{"addresses":["fd42::8"],
        "conditions":{"ready":false,"serving":true,"terminating":true}}]})"});
  ASSERT_EQ(planned.size(), 2u);
  ASSERT_EQ(planned[0].backends.size(), 1u);
  EXPECT_EQ(planned[0].backends[0].address.text(), "10.42.0.8");
  ASSERT_EQ(planned[1].backends.size(), 1u);
  EXPECT_EQ(planned[1].backends[0].address.text(), "fd42::8");
}

// Two endpoints with what "hints" says of each.
std::vector<port::Backend> hinted(std::string_view first, std::string_view second) {
  const std::string slice =
      join({R"({"addressType":"IPv4","ports":[{"name":"web","port":8080}],"endpoints":[
    {"addresses":["10.42.0.8"],"hints":)",
            first, R"(},{"addresses":["10.42.0.9"],"hints":)", second, "}]}"});
  return plan(kService, {slice.c_str()})[0].backends;
}

TEST(PlanService, FollowsHintsIfAllEndpointsHaveThemAndAnyLeadsHere) {
  constexpr const char* kEast = R"({"forZones":[{"name":"east"}]})";
  constexpr const char* kWest = R"({"forZones":[{"name":"west"}]})";
  const auto near = hinted(kWest, kEast);
  ASSERT_EQ(near.size(), 1u);
  EXPECT_EQ(near[0].address.text(), "10.42.0.9");
  EXPECT_EQ(hinted(kWest, kWest).size(), 2u) << "nobody near";
  EXPECT_EQ(hinted("{}", kEast).size(), 2u) << "not all have hints";
  const auto same_node = hinted(R"({"forNodes":[{"name":"here"}],"forZones":[{"name":"east"}]})",
                                R"({"forNodes":[{"name":"there"}],"forZones":[{"name":"east"}]})");
  ASSERT_EQ(same_node.size(), 1u);
  EXPECT_EQ(same_node[0].address.text(), "10.42.0.8");
}

TEST(PlanService, LocalPoliciesKeepTrafficOnTheNode) {
  const auto planned = plan(R"({"spec":{"type":"NodePort","clusterIPs":["10.43.0.7"],
    "externalTrafficPolicy":"Local","ports":[{"port":80,"nodePort":30080}]}})",
                            {kTwoNodes});
  ASSERT_EQ(planned.size(), 3u);
  EXPECT_EQ(planned[0].backends.size(), 2u);
  ASSERT_EQ(planned[1].backends.size(), 1u);
  EXPECT_EQ(planned[1].backends[0].address.text(), "10.42.0.9");
  EXPECT_FALSE(planned[1].masquerade) << "the client is seen";
  EXPECT_EQ(planned[1].inside, planned[0].backends) << "who is on the node goes everywhere";
  const auto inside = plan(R"({"spec":{"clusterIPs":["10.43.0.7"],"internalTrafficPolicy":"Local",
    "ports":[{"port":80}]}})",
                           {kTwoNodes});
  EXPECT_EQ(inside[0].backends.size(), 1u);
}

TEST(PlanHostPorts, LeadToThePodWhileItLives) {
  const auto planned = [](std::string_view spec, std::string_view status) {
    json::Tree tree;
    return plan_host_ports(
        tree.parse(join({R"({"spec":{)", spec, R"("containers":[{"ports":[{"containerPort":8080},
      {"containerPort":8080,"hostPort":80},
      {"containerPort":53,"hostPort":53,"hostIP":"192.0.2.1","protocol":"UDP"},
      {"containerPort":22,"hostPort":22,"hostIP":"192.0.2.1","protocol":"SCTP"}]}]},"status":{)",
                         status, "}}"}))
            .value());
  };
  constexpr std::string_view kRunning = R"("phase":"Running","podIPs":[{"ip":"10.42.0.9"}])";
  const auto ports = planned({}, kRunning);
  ASSERT_EQ(ports.size(), 4u);
  EXPECT_EQ(ports[0].at, (port::VirtualPort{{}, port::Transport::kTcp, 80}));
  EXPECT_EQ(ports[0].backends.at(0).address.text(), "10.42.0.9");
  EXPECT_EQ(ports[0].backends.at(0).port, 8080);
  EXPECT_EQ(ports[1].at.address.text(), "127.0.0.1");
  EXPECT_EQ(ports[1].backends, ports[0].backends);
  EXPECT_EQ(ports[2].at.address.text(), "192.0.2.1");
  EXPECT_EQ(ports[2].at.transport, port::Transport::kUdp);
  EXPECT_EQ(ports[3].at.transport, port::Transport::kSctp);
  EXPECT_TRUE(planned(R"("hostNetwork":true,)", kRunning).empty());
  EXPECT_TRUE(planned({}, R"("phase":"Succeeded","podIPs":[{"ip":"10.42.0.9"}])").empty());
  EXPECT_TRUE(planned({}, R"("phase":"Pending")").empty());
}

TEST(PlanHostPorts, LeadToThePodInItsFamilies) {
  json::Tree tree;
  const auto ports = plan_host_ports(tree.parse(R"({"spec":{"containers":[{"ports":[
    {"containerPort":8080,"hostPort":80},{"containerPort":81,"hostPort":81,"hostIP":"2001:db8::1"},
    {"containerPort":82,"hostPort":82,"hostIP":"::"}]}]},
    "status":{"podIPs":[{"ip":"10.42.0.9"},{"ip":"fd42::9"}]}})")
                                         .value());
  std::string text;
  for (const port::VirtualService& each : ports)
    text += join({each.at.address.text(), " ", std::to_string(each.at.port), " ",
                  each.backends.at(0).address.text(), "\n"});
  EXPECT_EQ(text,
            "0.0.0.0 80 10.42.0.9\n127.0.0.1 80 10.42.0.9\n"
            ":: 80 fd42::9\n2001:db8::1 81 fd42::9\n:: 82 fd42::9\n");
}

// "address sources" of all but the cluster IPs, with this node at 192.0.2.1.
std::string balanced(std::string_view metadata, std::string_view spec, std::string_view address) {
  json::Tree tree;
  const json::Node service = *tree.parse(join(
      {R"({"metadata":{)", metadata, R"(},"spec":{"type":"LoadBalancer","ports":[{"port":80}],)",
       spec, R"("clusterIPs":["10.43.0.7"]},"status":{"loadBalancer":{"ingress":[{"ip":")", address,
       R"("}]}}})"}));
  const Ip own[] = {*parse_ip("192.0.2.1")};
  std::string text;
  for (const port::VirtualService& each : plan_service(service, {}, {"here", "", own})) {
    if (each.at.address.text() == "10.43.0.7" && !each.sources) continue;
    text += each.at.address.text() + (each.sources ? " from" : "");
    for (const Cidr& source : each.sources.value_or(std::vector<Cidr>()))
      text += " " + source.text();
    text += ";";
  }
  return text;
}

TEST(PlanService, ALoadBalancerIsOnlyAtTheAddressesOfItsStatus) {
  EXPECT_EQ(balanced("", "", "192.0.2.1"), "192.0.2.1;");
  EXPECT_EQ(balanced("", "", "192.0.2.2"), "192.0.2.2;");
  EXPECT_EQ(balanced("", R"("loadBalancerClass":"other/lb",)", "192.0.2.1"), "192.0.2.1;");
}

TEST(PlanService, SourceRangesRestrictOnlyTheLoadBalancer) {
  EXPECT_EQ(
      balanced(
          "",
          R"("loadBalancerSourceRanges":[" 10.1.2.3/16","fd00::/8"],"externalIPs":["192.0.2.8"],)",
          "192.0.2.1"),
      "192.0.2.1 from 10.1.0.0/16;192.0.2.8;");
  EXPECT_EQ(balanced("", R"("loadBalancerSourceRanges":["fd00::/8"],)", "192.0.2.2"),
            "192.0.2.2 from;");
  EXPECT_EQ(balanced("", R"("loadBalancerSourceRanges":["10.0.0.0/8","0.0.0.0/0"],)", "192.0.2.2"),
            "192.0.2.2;");
  EXPECT_EQ(
      balanced(
          R"("annotations":{"service.beta.kubernetes.io/load-balancer-source-ranges":"10.0.0.0/8, 11.0.0.0/8"})",
          "", "192.0.2.2"),
      "192.0.2.2 from 10.0.0.0/8 11.0.0.0/8;");
}

}  // namespace
}  // namespace coracle::proxy
