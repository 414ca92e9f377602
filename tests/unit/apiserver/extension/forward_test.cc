// SPDX-License-Identifier: GPL-2.0-or-later
// Requests that are passed on: to Pods and Services behind their proxies, and to other API servers.
#include "apiserver/audit.h"
#include "apiserver/extension/html_links.h"
#include "tests/unit/apiserver/other.h"

namespace coracle::apiserver {
namespace {

std::string header_of(const Other& other, std::string_view name) {
  std::string all;
  for (const http::Header& each : other.headers) {
    if (each.name == name) all += each.value + ";";
  }
  return all;
}

// A Service whose endpoint is the other server.
void serve(Bench& bench) {
  bench.create("/api/v1/namespaces/default/services",
               R"({"metadata":{"name":"hook"},"spec":{"ports":[{"name":"https","port":443}]}})");
  bench.create(
      "/apis/discovery.k8s.io/v1/namespaces/default/endpointslices",
      join({R"({"metadata":{"name":"hook","labels":{"kubernetes.io/service-name":"hook"}},)"
            R"("addressType":"IPv4","ports":[{"name":"https","port":)",
            std::to_string(kPort), R"(}],"endpoints":[{"addresses":[")", bench.machine.address(),
            R"("]}]})"}));
}

TEST(Forward, ProxiesPassOnAllButWhatWasProvedToUs) {
  Bench bench;
  Other other(bench);
  serve(bench);
  other.page = "hello";
  other.back = {{"location", "/there"}, {"x-mine", "1"}};
  const std::string path = "/api/v1/namespaces/default/services/https:hook:https/proxy";
  auto answer = bench.call({.method = "PUT",
                            .path = path + "/a b/c?x=%20y",
                            .body = "body",
                            .headers = {{"authorization", "Bearer secret"}, {"x-own", "2"}}});
  EXPECT_EQ(answer->status, 200) << answer->body;
  EXPECT_EQ(answer->body, "hello");
  EXPECT_EQ(answer->header("x-mine"), "1");
  EXPECT_EQ(answer->header("location"),
            "/api/v1/namespaces/default/services/https:hook:https/proxy/there");
  EXPECT_EQ(other.asked.back(), "/a b/c");
  EXPECT_EQ(other.query, "x=%20y");
  EXPECT_EQ(other.last, "body");
  EXPECT_EQ(header_of(other, "x-own"), "2;");
  EXPECT_EQ(header_of(other, "authorization"), "");
  EXPECT_EQ(bench.get(path)->status, 301);
  EXPECT_EQ(bench.get("/api/v1/namespaces/default/services/hook:x/proxy/")->message(),
            "no service port \"x\" found for service \"hook\"");
}

// The other family of a Service may be out of reach of this server.
TEST(Forward, ProxiesLeadToEndpointsOfIPv4IfThereAreAny) {
  Bench bench;
  Other other(bench);
  other.page = "hello";
  for (const std::string_view name : {"a", "z"}) {
    bench.create(
        "/apis/discovery.k8s.io/v1/namespaces/default/endpointslices",
        join({R"({"metadata":{"name":")", name,
              R"(","labels":{"kubernetes.io/service-name":"hook"}},"addressType":"IPv6",)"
              R"("ports":[{"name":"https","port":1}],"endpoints":[{"addresses":["fd42::2"]}]})"}));
  }
  serve(bench);
  for (int i = 0; i < 8; ++i)
    EXPECT_EQ(bench.get("/api/v1/namespaces/default/services/https:hook:https/proxy/")->body,
              "hello");
}

TEST(HtmlLinks, LeadBackThroughTheProxy) {
  constexpr std::string_view kPage =
      R"(<p title="/a">a = "/b"</p><a class=x href="/c">/d</a><IMG SRC='/e'><a href="//f/g">)"
      R"(<a href="h"><a href="/proxy/i"><a href="/"><a href="/p">)";
  constexpr std::string_view kRewritten =
      R"(<p title="/a">a = "/b"</p><a class=x href="/proxy/c">/d</a><IMG SRC='/proxy/e'>)"
      R"(<a href="//f/g"><a href="h"><a href="/proxy/i"><a href="/proxy/"><a href="/proxy/p">)";
  for (const size_t piece : {size_t{1}, size_t{7}, kPage.size()}) {
    HtmlLinks links("/proxy");
    std::string out;
    for (size_t at = 0; at < kPage.size(); at += piece)
      out += links.rewrite(kPage.substr(at, piece));
    EXPECT_EQ(out + links.rest(), kRewritten) << piece;
  }
}

// What only means something on the server itself (CVE-2020-8555, CVE-2021-25737).
TEST(Forward, ProxiesDoNotLeadToTheServerItself) {
  Bench bench;
  Other other(bench);
  bench.create(kPods, pod("web"));
  for (std::string_view address :
       {"127.0.0.1", "169.254.169.254", "0.0.0.0", "", "::1", "::", "fe80::1", "ff02::1"}) {
    bench.merge(join({kPods, "/web/status"}), join({R"({"status":{"podIP":")", address, R"("}})"}));
    EXPECT_EQ(bench.get(join({kPods, "/web:80/proxy/"}))->status, 400) << address;
  }
  EXPECT_TRUE(other.asked.empty());
}

TEST(Aggregation, ServesWhatOthersAnswerFor) {
  Bench bench;
  Other other(bench);
  serve(bench);
  other.page =
      R"({"kind":"APIResourceList","groupVersion":"sea.example.com/v1","resources":[)"
      R"({"name":"boats","singularName":"boat","namespaced":true,"kind":"Boat","verbs":["get","list"]}]})";
  EXPECT_EQ(
      bench
          .create(
              "/apis/apiregistration.k8s.io/v1/apiservices",
              join(
                  {R"({"metadata":{"name":"v1.sea.example.com"},"spec":{"group":"sea.example.com",)"
                   R"("version":"v1","groupPriorityMinimum":100,"versionPriority":10,"caBundle":")",
                   other.authority(), R"(","service":{"namespace":"default","name":"hook"}}})"}))
          ->status,
      201);
  const auto available = [&] {
    auto found = bench.get("/apis/apiregistration.k8s.io/v1/apiservices/v1.sea.example.com");
    return std::string(found->json()["status"]["conditions"].at(0)["status"].string());
  };
  for (int tries = 0; tries < 50 && available() != "True"; ++tries)
    bench.settle();
  ASSERT_EQ(available(), "True");
  EXPECT_NE(bench.get("/apis")->body.find("sea.example.com/v1"), std::string::npos);
  const std::string_view wanted =
      "application/json;g=apidiscovery.k8s.io;v=v2;as=APIGroupDiscoveryList";
  EXPECT_NE(bench.call({.path = "/apis", .accept = wanted})->body.find(R"("resource":"boats")"),
            std::string::npos);
  auto answer = bench.call({.path = "/apis/sea.example.com/v1/namespaces/x/boats?limit=5",
                            .user = "ann",
                            .groups = {"system:masters", "crew"}});
  EXPECT_EQ(answer->status, 200) << answer->body;
  EXPECT_EQ(other.asked.back(), "/apis/sea.example.com/v1/namespaces/x/boats");
  EXPECT_EQ(other.query, "limit=5");
  EXPECT_EQ(header_of(other, "x-remote-user"), "ann;");
  EXPECT_EQ(header_of(other, "x-remote-group"), "system:masters;crew;system:authenticated;");
  // Nobody may speak for others by writing the headers himself.
  bench.call({.path = "/apis/sea.example.com/v1/boats", .headers = {{"x-remote-user", "root"}}});
  EXPECT_EQ(header_of(other, "x-remote-user"), "admin;");
  other.status = 500;
  bench.world.run_for(seconds(40));
  EXPECT_EQ(available(), "False");
  EXPECT_NE(bench.call({.path = "/apis", .accept = wanted})->body.find("Stale"), std::string::npos);
  EXPECT_EQ(bench.get("/apis/sea.example.com/v1/boats")->status, 503);
}

TEST(Metrics, CountRequestsByUpstreamsNames) {
  Bench bench;
  bench.create(kMaps, config_map("one"));
  bench.get(join({kMaps, "/two"}));
  const std::string text = bench.get("/metrics")->body;
  EXPECT_NE(text.find(R"(apiserver_request_total{code="201",component="apiserver",group="",)"
                      R"(resource="configmaps",subresource="",verb="POST",version="v1"} 1)"),
            std::string::npos)
      << text;
  EXPECT_NE(text.find(R"(code="404",component="apiserver",group="",resource="configmaps")"),
            std::string::npos);
  EXPECT_NE(text.find(R"(apiserver_current_inflight_requests{request_kind="readOnly"} 1)"),
            std::string::npos);
}

TEST(Audit, TellsWhoWroteWhatButNeverTheContent) {
  struct Sink final : AuditSink {
    void on_audit(std::string_view line, const budget::Owner&) override { lines += line; }
    std::string lines;
  } sink;
  Bench bench;
  bench.server->use_audit(&sink);
  bench.create("/api/v1/namespaces/default/secrets",
               R"({"metadata":{"name":"key"},"stringData":{"k":"canary"}})");
  bench.get("/api/v1/namespaces/default/secrets/key");
  bench.create("/apis/coordination.k8s.io/v1/namespaces/default/leases",
               R"({"metadata":{"name":"pulse"}})");
  json::Tree tree;
  const auto line = tree.parse(sink.lines);  // one alone
  ASSERT_TRUE(line) << sink.lines;
  EXPECT_EQ((*line)["verb"].string(), "create");
  EXPECT_EQ((*line)["user"]["username"].string(), "admin");
  EXPECT_EQ((*line)["objectRef"]["resource"].string(), "secrets");
  EXPECT_EQ((*line)["objectRef"]["name"].string(), "key");
  EXPECT_EQ((*line)["responseStatus"]["code"].integer(), 201);
  EXPECT_EQ(sink.lines.find("canary"), std::string::npos);
  bench.server->use_audit(nullptr);
}

}  // namespace
}  // namespace coracle::apiserver
