// SPDX-License-Identifier: GPL-2.0-or-later
#include <set>

#include <gtest/gtest.h>

#include "apiserver/resources/node_ports.h"
#include "tests/unit/apiserver/bench.h"

namespace coracle::apiserver {
namespace {

constexpr std::string_view kServices = "/api/v1/namespaces/default/services";
constexpr std::string_view kBoth = "10.43.0.0/16,fd43::/112";
constexpr std::string_view kPrefers = R"("ipFamilyPolicy":"PreferDualStack")";
constexpr std::string_view kRequires = R"("ipFamilyPolicy":"RequireDualStack")";
constexpr std::string_view kSingle = R"("ipFamilyPolicy":"SingleStack")";

std::string with(std::initializer_list<std::string_view> members) {
  std::string text;
  for (const std::string_view member : members)
    text += join({",", member});
  return text;
}

class ServiceFamilies : public ::testing::Test {
 protected:
  static std::string body(std::string_view name, std::string_view more) {
    return join({R"({"metadata":{"name":")", name,
                 R"("},"spec":{"selector":{"a":"b"},"ports":[{"port":80}])", more, "}}"});
  }

  // What a Service has got: "Policy Family Address ...", drawn addresses as "4" and "6"; or why it
  // has not.
  static std::string told(Answer& answer) {
    if (answer.status / 100 != 2) {
      const std::string_view message = answer.message();
      return std::string(message.substr(message.find("invalid: ") + 9));
    }
    const json::Node spec = answer.json()["spec"];
    std::string text(spec["ipFamilyPolicy"].string("-"));
    for (const json::Node family : spec["ipFamilies"])
      text += join({" ", family.string()});
    for (const json::Node address : spec["clusterIPs"]) {
      const std::string_view ip = address.string();
      text += ip.starts_with("10.43.") ? " 4" : ip.starts_with("fd43::") ? " 6" : join({" ", ip});
    }
    EXPECT_EQ(spec["clusterIP"].string(), spec["clusterIPs"].at(0).string());
    return text;
  }
  static std::string create(Bench& bench, std::string_view more) {
    const auto answer = bench.create(join({kServices, "?dryRun=All"}), body("s", more));
    return told(*answer);
  }
  std::string merge(std::string_view name, std::string_view spec) {
    const auto answer =
        dual_.merge(join({kServices, "/", name}), join({R"({"spec":{)", spec, "}}"}));
    return told(*answer);
  }
  std::string put(std::string_view name, std::string_view more) {
    const std::string path = join({kServices, "/", name});
    return told(*dual_.call({.method = "PUT", .path = path, .body = body(name, more)}));
  }
  std::string address(std::string_view name, size_t index) {
    const auto answer = dual_.get(join({kServices, "/", name}));
    return std::string(answer->json()["spec"]["clusterIPs"].at(index).string());
  }
  std::string make(std::string_view name, std::string_view more) {
    return told(*dual_.create(kServices, body(name, more)));
  }

  Bench dual_{true, kBoth};
};

// pkg/registry/core/service/storage, TestCreateInitIPFields
TEST_F(ServiceFamilies, FollowPolicyFamiliesAndAddresses) {
  EXPECT_EQ(create(dual_, ""), "SingleStack IPv4 4");
  EXPECT_EQ(create(dual_, with({kPrefers})), "PreferDualStack IPv4 IPv6 4 6");
  EXPECT_EQ(create(dual_, with({kRequires})), "RequireDualStack IPv4 IPv6 4 6");
  EXPECT_EQ(create(dual_, R"(,"ipFamilies":["IPv6"])"), "SingleStack IPv6 6");
  EXPECT_EQ(create(dual_, with({kPrefers, R"("ipFamilies":["IPv6"])"})),
            "PreferDualStack IPv6 IPv4 6 4");
  EXPECT_EQ(create(dual_, with({kRequires, R"("ipFamilies":["IPv6","IPv4"])"})),
            "RequireDualStack IPv6 IPv4 6 4");
  EXPECT_EQ(create(dual_, R"(,"clusterIP":"fd43::7")"), "SingleStack IPv6 6");
  EXPECT_EQ(create(dual_, with({kPrefers, R"("clusterIP":"fd43::7")"})),
            "PreferDualStack IPv6 IPv4 6 4");
  EXPECT_EQ(create(dual_, with({kRequires, R"("clusterIP":"fd43::7")",
                                R"("clusterIPs":["fd43::7","10.43.0.7"])"})),
            "RequireDualStack IPv6 IPv4 6 4");
  EXPECT_EQ(create(dual_, R"(,"type":"ExternalName","externalName":"a.test")"), "-");
}

TEST_F(ServiceFamilies, OfHeadlessServicesNeedNoAddress) {
  const std::string_view open = R"("clusterIP":"None","selector":null)";
  EXPECT_EQ(create(dual_, R"(,"clusterIP":"None")"), "SingleStack IPv4 None");
  EXPECT_EQ(create(dual_, with({kPrefers, R"("clusterIP":"None")"})),
            "PreferDualStack IPv4 IPv6 None");
  EXPECT_EQ(create(dual_, with({open})), "RequireDualStack IPv4 IPv6 None");
  EXPECT_EQ(create(dual_, with({open, R"("ipFamilies":["IPv6"])"})),
            "RequireDualStack IPv6 IPv4 None");
  Bench single;
  EXPECT_EQ(create(single, with({open})), "RequireDualStack IPv4 IPv6 None");
  EXPECT_EQ(create(single, with({open, kSingle})), "SingleStack IPv4 None");
  EXPECT_EQ(create(single, with({kPrefers, R"("clusterIP":"None")"})), "PreferDualStack IPv4 None");
}

TEST_F(ServiceFamilies, ThatTheClusterLacksAreRefused) {
  Bench single;
  EXPECT_EQ(create(single, ""), "SingleStack IPv4 4");
  EXPECT_EQ(create(single, with({kPrefers})), "PreferDualStack IPv4 4");
  EXPECT_EQ(create(single, with({kRequires})),
            "spec.ipFamilyPolicy: Invalid value: \"RequireDualStack\": this cluster is not "
            "configured for dual-stack services");
  EXPECT_EQ(create(single, R"(,"ipFamilies":["IPv6"])"),
            "spec.ipFamilies[0]: Invalid value: \"IPv6\": not configured on this cluster");
  EXPECT_EQ(create(single, R"(,"clusterIP":"fd43::7")"),
            "spec.clusterIPs[0]: Invalid value: [\"fd43::7\"]: IPv6 is not configured on this "
            "cluster");
}

TEST_F(ServiceFamilies, ThatContradictThePolicyAreRefused) {
  EXPECT_EQ(create(dual_, R"(,"ipFamilies":["IPv4","IPv6"])"),
            "spec.ipFamilyPolicy: Invalid value: \"SingleStack\": must be 'RequireDualStack' or "
            "'PreferDualStack' when multiple IP families are specified");
  EXPECT_EQ(create(dual_, R"(,"clusterIP":"10.43.0.7","clusterIPs":["10.43.0.7","fd43::7"])"),
            "spec.ipFamilyPolicy: Invalid value: \"SingleStack\": must be 'RequireDualStack' or "
            "'PreferDualStack' when multiple cluster IPs are specified");
}

TEST_F(ServiceFamilies, ComeAndGoWithThePolicy) {
  EXPECT_EQ(make("a", ""), "SingleStack IPv4 4");
  const std::string first = address("a", 0);
  EXPECT_EQ(merge("a", kPrefers), "PreferDualStack IPv4 IPv6 4 6");
  EXPECT_EQ(address("a", 0), first);
  const std::string second = address("a", 1);
  EXPECT_EQ(put("a", ""), "PreferDualStack IPv4 IPv6 4 6") << "left out: as it was";
  EXPECT_EQ(address("a", 1), second);
  const std::string wanted = join({R"(,"clusterIP":")", second, "\""});
  EXPECT_NE(make("b", wanted).find("provided IP is already allocated"), std::string::npos);
  EXPECT_EQ(merge("a", R"("ipFamilies":["IPv4"])"),
            "spec.ipFamilyPolicy: Invalid value: \"PreferDualStack\": must be 'SingleStack' to "
            "release the secondary IP family");
  EXPECT_EQ(
      merge("a", R"("clusterIPs":["10.43.0.99","fd43::99"],"clusterIP":"10.43.0.99")"),
      "[spec.clusterIPs[0]: Invalid value: [\"10.43.0.99\",\"fd43::99\"]: may not change once "
      "set, spec.clusterIPs[1]: Invalid value: [\"10.43.0.99\",\"fd43::99\"]: may not change "
      "once set]");
  EXPECT_EQ(merge("a", kSingle), "SingleStack IPv4 4");
  EXPECT_EQ(address("a", 0), first);
  dual_.settle();
  EXPECT_EQ(make("b", wanted), "SingleStack IPv6 6") << "given back";
}

TEST_F(ServiceFamilies, AreNotWrittenAgainIfTheyStay) {
  for (
      const std::string_view more :
      {"", R"(,"clusterIP":"10.43.0.7")", R"(,"clusterIP":"None")",
       R"(,"ipFamilyPolicy":"PreferDualStack","ipFamilies":["IPv6","IPv4"],"clusterIP":"fd43::7")"}) {
    const std::string path = join({kServices, "/a"});
    const auto made = dual_.create(kServices, body("a", more));
    const auto sent = dual_.call({.method = "PUT", .path = path, .body = body("a", more)});
    EXPECT_EQ(sent->body, made->body);
    EXPECT_EQ(dual_.remove(path)->status, 200);
    dual_.settle();
  }
}

TEST_F(ServiceFamilies, GoWithTheType) {
  EXPECT_EQ(make("a", with({kRequires})), "RequireDualStack IPv4 IPv6 4 6");
  const std::string six = join({R"(,"clusterIP":")", address("a", 1), "\""});
  EXPECT_EQ(merge("a", R"("type":"ExternalName","externalName":"a.test")"), "-");
  dual_.settle();
  EXPECT_EQ(make("b", six), "SingleStack IPv6 6");
  EXPECT_EQ(merge("a", R"("type":"ClusterIP")"), "SingleStack IPv4 4");
  EXPECT_EQ(dual_.remove(join({kServices, "/b"}))->status, 200);
  dual_.settle();
  EXPECT_EQ(make("c", six), "SingleStack IPv6 6");
}

// A range of three: whatever is not given back is missed at once.
TEST(ServiceAddresses, AreGivenBackWhenAWriteFails) {
  Bench bench(true, "10.43.0.0/16,fd43::/126");
  const auto make = [&](std::string_view name, std::string_view more, std::string_view query = "") {
    return bench
        .create(join({kServices, query}), join({R"({"metadata":{"name":")", name,
                                                R"("},"spec":{"ports":[{"port":80}])", more, "}}"}))
        ->status;
  };
  const std::string both = with({kRequires});
  for (int i = 0; i < 5; ++i) {
    EXPECT_EQ(make("dry", both, "?dryRun=All"), 201);
    EXPECT_EQ(make("a", with({kRequires, R"("clusterIP":"10.44.0.1")"})), 422);
    EXPECT_EQ(
        make("a", R"(,"ipFamilies":["IPv6"],"type":"NodePort","ports":[{"port":1,"nodePort":1}])"),
        422);
  }
  EXPECT_EQ(make("a", both), 201);
  EXPECT_EQ(make("a", both), 409);
  EXPECT_EQ(make("b", both), 201);
  EXPECT_EQ(make("c", both), 201);
  EXPECT_EQ(make("d", both), 500) << "range is full";
  EXPECT_EQ(make("d", ""), 201);
}

TEST(ServiceAddresses, AreKnownAfterARestart) {
  Bench bench(true, "10.43.0.0/16,fd43::/126");
  std::set<std::string> given;
  const auto make = [&](std::string_view name) {
    const auto answer = bench.create(
        kServices, join({R"({"metadata":{"name":")", name,
                         R"("},"spec":{"ipFamilies":["IPv6"],"ports":[{"port":80}]}})"}));
    return std::string(answer->json()["spec"]["clusterIP"].string());
  };
  given.insert(make("a"));
  given.insert(make("b"));
  bench.server.reset();
  bench.server = std::make_unique<ApiServer>(bench.machine.clock(), bench.machine.random(),
                                             bench.machine.budget(), *bench.store, bench.options);
  bench.server->start();
  bench.world.run_until([&] { return bench.server->ready(); }, seconds(30));
  given.insert(make("c"));
  EXPECT_EQ(given, (std::set<std::string>{"fd43::1", "fd43::2", "fd43::3"}));
  const auto ranges = bench.get("/apis/networking.k8s.io/v1/servicecidrs/kubernetes");
  EXPECT_EQ(json::write(ranges->json()["spec"]), R"({"cidrs":["10.43.0.0/16","fd43::/126"]})");
}

}  // namespace
}  // namespace coracle::apiserver
