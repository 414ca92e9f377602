// SPDX-License-Identifier: GPL-2.0-or-later
// A server that the API server calls: it answers as the test says and keeps what it was asked.
#pragma once

#include <gtest/gtest.h>

#include "streams/relay.h"
#include "tests/unit/apiserver/bench.h"

namespace coracle::apiserver {

inline constexpr uint16_t kPort = 9443;

class Other final : public http::Site, public streams::Agents {
 public:
  explicit Other(Bench& bench)
      : bench_(bench),
        server_(bench.machine.clock(), bench.machine.budget(), *this) {
    pki::CertificateOptions options;
    options.common_name = "other";
    options.dns_names = {"hook.default.svc"};
    options.addresses = {*parse_ip4(bench.machine.address())};
    options.usage = pki::Usage::kServerAndClient;
    options.not_after = unix_time(int64_t{86'400} * 365 * 200);
    own_ = *pki::self_signed(options, bench.machine.random());
    http::TlsServerOptions tls;
    tls.certificate_pem = own_.certificate_pem;
    tls.key_pem = own_.key_pem;
    server_.use_tls(*http::make_tls_server(tls, bench.machine.random()));
    EXPECT_TRUE(server_.listen(bench.machine.network(), {bench.machine.address(), kPort}));
    bench.server->use_agents(this);
  }

  std::string url(std::string_view path) const {
    return join({"https://", bench_.machine.address(), ":", std::to_string(kPort), path});
  }
  std::string authority() const { return base64(own_.certificate_pem); }
  // `more`: further members of the webhook.
  int configure(std::string_view kind,
                std::string_view name,
                std::string_view path,
                std::string_view more = {}) {
    const std::string body = join(
        {R"({"metadata":{"name":")", name, R"("},"webhooks":[{"name":")", name,
         R"(.example.com","clientConfig":{"url":")", url(path), R"(","caBundle":")", authority(),
         R"("},"rules":[{"operations":["*"],"apiGroups":["*"],"apiVersions":["*"],"resources":["configmaps"]}],)"
         R"("sideEffects":"None","admissionReviewVersions":["v1"])",
         more, "}]}"});
    const int code =
        bench_.create(join({"/apis/admissionregistration.k8s.io/v1/", kind}), body)->status;
    bench_.settle();
    return code;
  }
  // What each path answers: members of `response` beside uid.
  std::vector<std::pair<std::string, std::string>> answers;
  std::vector<std::string> asked;  // paths
  std::string last;                // body
  std::vector<http::Header> headers;
  std::string query;
  std::string page;  // if not empty: the answer to everything
  int status = 200;
  std::vector<http::Header> back;
  bool silent = false;

  void on_request(http::Request&& request, http::Response& response) override {
    asked.push_back(request.path);
    last = request.body;
    headers = request.headers;
    query = request.query;
    if (silent) return;
    if (!page.empty()) return response.answer(status, "application/json", page, back);
    json::Tree tree;
    const auto review = tree.parse(request.body);
    if (review && (*review)["kind"].string() == "ConversionReview")
      return convert(*review, response);
    std::string members = R"("allowed":true)";
    for (const auto& [path, text] : answers) {
      if (path == request.path) members = text;
    }
    const std::string_view uid = review ? (*review)["request"]["uid"].string() : std::string_view();
    response.answer(
        200, "application/json",
        join({R"({"kind":"AdmissionReview","apiVersion":"admission.k8s.io/v1","response":{"uid":")",
              uid, "\",", members, "}}"}));
  }
  void on_drained(http::Response&) override {}
  void on_gone(http::Response&) override {}
  Result<std::optional<streams::Agent>> agent_of(const std::string&) override {
    return fail(Code::kUnavailable, "none");
  }
  Result<streams::Agent> agent_at(const std::string&) override {
    return fail(Code::kUnavailable, "none");
  }
  port::Network& network() override { return bench_.machine.network(); }
  const pki::KeyAndCertificate& identity() override { return own_; }

 private:
  // Boats of v1 have seats, those of any other version benches.
  static void convert(json::Node review, http::Response& response) {
    const std::string_view version = review["request"]["desiredAPIVersion"].string();
    const bool first = version.ends_with("/v1");
    json::Tree tree;
    const json::Node said = tree.make_object();
    said.set("kind", "ConversionReview");
    said.set("apiVersion", review["apiVersion"]);
    const json::Node answer = said.object("response");
    answer.set("uid", review["request"]["uid"]);
    answer.object("result").set("status", "Success");
    const json::Node objects = answer.array("convertedObjects");
    for (const json::Node each : review["request"]["objects"]) {
      const json::Node boat = objects.append(each);
      boat.set("apiVersion", version);
      const json::Node spec = boat["spec"];
      spec.set(first ? "seats" : "benches", spec[first ? "benches" : "seats"]);
      spec.remove(first ? "benches" : "seats");
    }
    response.answer(200, "application/json", json::write(said));
  }

  Bench& bench_;
  pki::KeyAndCertificate own_;
  http::Server server_;
};

}  // namespace coracle::apiserver
