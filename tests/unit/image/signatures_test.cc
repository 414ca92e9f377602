// SPDX-License-Identifier: GPL-2.0-or-later
// The image policy against a hostile registry. tests/images has the real cosign.
#include "pki/certificate.h"
#include "pki/mbedtls.h"
#include "tests/unit/image/fake_registry.h"
#include "tests/unit/node/agent_fixture.h"

namespace coracle::node {
namespace {

class SignaturesTest : public AgentTest {
 protected:
  void SetUp() override {
    ASSERT_TRUE(machine_.disk().replace_file("/registries.yaml", kMirrorEverything, 0600));
    ASSERT_TRUE(pki::parse_private_key(key_, *pki::make_key(machine_.random()), machine_.random()));
    registry_.put("library/app", "1", app_);
    start();
  }
  std::string policy_text(std::string_view patterns, std::string_view more = {}) {
    std::string pem;
    json::write_string(pem, pki::pem("PUBLIC KEY", *pki::public_key_der(key_)));
    return join({"metadata: {name: coracle-image-policy, namespace: kube-system}\n",
                 "data: {a.repositories: '", patterns, "', a.pub: ", pem, more, "}"});
  }
  Result<api::ImagePolicy> policy(std::string_view patterns, std::string_view more = {}) {
    return api::ImagePolicy::parse(*tree_.parse_yaml(policy_text(patterns, more)));
  }
  void require_signatures() { cluster_.put(api::kConfigMap, policy_text("docker.io/app")); }
  static std::string statement(const TestImage& image, std::string_view type = "sign") {
    return join({R"({"subject":[{"digest":{"sha256":")", digest_hex(digest_of(image.manifest)),
                 R"("}}],"predicateType":"https://sigstore.dev/cosign/)", type, R"(/v1"})"});
  }
  std::string sign(const std::string& text) {
    return *pki::sign(key_, dsse_message(text), machine_.random());
  }
  // Through the referrers API, which Debian's registry lacks.
  void attach(const std::string& text,
              const std::string& signature,
              std::string_view material = "publicKey",
              size_t copies = 1) {
    const std::string bundle =
        join({R"({"verificationMaterial":{")", material, R"(":{}},"dsseEnvelope":{"payload":")",
              base64(text), R"(","signatures":[{"sig":")", base64(signature), R"("}]}})"});
    const std::string manifest =
        join({R"({"layers":[{"mediaType":"application/vnd.dev.sigstore.bundle.v0.3+json",)",
              R"("digest":")", digest_of(bundle), R"("}]})"});
    const std::vector<std::string> entries(copies,
                                           join({R"({"digest":")", digest_of(manifest), "\"}"}));
    registry_.files["/v2/library/app/blobs/" + digest_of(bundle)] = bundle;
    registry_.files["/v2/library/app/manifests/" + digest_of(manifest)] = manifest;
    registry_.files["/v2/library/app/referrers/" + digest_of(app_.manifest)] =
        join({R"({"manifests":)", json_list(entries), "}"});
  }
  // "running", or why a new Pod waits.
  std::string run(std::string_view pull_policy = "IfNotPresent", std::string_view image = "app:1") {
    if (pod_count_ > 0) cluster_.remove(api::kPod, "default", "p" + std::to_string(pod_count_), 0);
    const std::string name = "p" + std::to_string(++pod_count_);
    cluster_.put(api::kPod, join({"metadata: {name: ", name, ", namespace: default}\n",
                                  "spec: {nodeName: gw-1, containers: [{name: c, image: '", image,
                                  "', imagePullPolicy: ", pull_policy, "}]}"}));
    settle();
    const json::Node pod = cluster_.state().get(api::kPod, "default", name)->parse(tree_);
    const json::Node state = pod["status"]["containerStatuses"].first()["state"];
    message_ = state["waiting"]["message"].string();
    return state["running"] ? "running" : std::string(state["waiting"]["reason"].string());
  }

  FakeRegistry registry_{machine_.queues()};
  const TestImage app_{{tar_entry("f", "one")}};
  const TestImage other_{{tar_entry("f", "two")}};
  pki::Key key_;
  std::string message_;
  int pod_count_ = 0;
};

TEST_F(SignaturesTest, PatternsCoverEverySpelling) {
  const api::ImagePolicy some =
      *policy("docker.io/app, Reg.test/team/* [fd00::1]:5000/*", ", unsigned: reg.test/team/open");
  for (const char* name :
       {"app", "library/app:2", "DOCKER.io/app", "registry-1.docker.io/library/app",
        "reg.test.:0443/team/a/b", "reg.test/team/open2", "[fd00:0::1]:5000/a"})
    EXPECT_EQ(some.keys_for(name).size(), 1u) << name;
  for (const char* name :
       {"apple", "reg.test/teams/a", "reg.test:5000/team/a", "reg.test/team/open:1", ""})
    EXPECT_TRUE(some.keys_for(name).empty()) << name;
  EXPECT_EQ(policy("*", ", unsigned: '*'")->keys_for("").size(), 1u);
  for (const char* bad : {"", "reg.test", "team/*", "reg.test/a:1", "reg.test/a*", "*.test/a",
                          "https://reg.test/*", "/*"})
    EXPECT_FALSE(policy(bad)) << bad;
  for (const char* bad :
       {", a.issuer: x", ", b.repositories: '*'", ", b.repositories: '*', b.pub: ''"})
    EXPECT_FALSE(policy("*", bad)) << bad;
}

TEST_F(SignaturesTest, OnlyASignatureOfThisImageCounts) {
  require_signatures();
  for (const std::string& text : {statement(other_), statement(app_, "attest"), std::string("[")}) {
    attach(text, sign(text));
    EXPECT_EQ(run(), kSignatureFailure) << text;
  }
  attach(statement(app_), sign(statement(other_)), "certificate", 2000);
  EXPECT_EQ(run(), kSignatureFailure);
  EXPECT_PRED_FORMAT2(testing::IsSubstring, "keyless signatures are not supported", message_);
  EXPECT_LT(registry_.requests.size(), 400u);
  EXPECT_EQ(agent_->images().store().find("app:1"), nullptr);
  attach(statement(app_), sign(statement(app_)));
  EXPECT_EQ(run(), "running");
}

TEST_F(SignaturesTest, ASignatureOnALaterPageOfTheReferrersIsFound) {
  require_signatures();
  attach(statement(app_), sign(statement(app_)));
  const std::string first = "/v2/library/app/referrers/" + digest_of(app_.manifest);
  registry_.files[first + "-2"] = std::exchange(registry_.files[first], R"({"manifests":[]})");
  registry_.next_pages[first] = first + "-2?n=1";
  EXPECT_EQ(run(), "running") << message_;
}

TEST_F(SignaturesTest, APresentImageGetsItsSignaturesAndKeepsItsTag) {
  EXPECT_EQ(run(), "running");
  require_signatures();
  EXPECT_EQ(run("Never"), kSignatureFailure);
  attach(statement(app_), sign(statement(app_)));
  EXPECT_EQ(run(), "running");
  registry_.requests.clear();
  EXPECT_EQ(run("Always"), "running");
  EXPECT_EQ(registry_.requests.size(), 1u);
  registry_.put("library/app", "1", other_);
  EXPECT_EQ(run("Always"), kSignatureFailure);
  registry_.is_down = true;
  EXPECT_EQ(run(), "running");
  const Images& store = agent_->images().store();
  ASSERT_TRUE(
      machine_.disk().replace_file(store.paths().signatures(store.find("app:1")->id), "{", 0600));
  EXPECT_EQ(run("Never"), kSignatureFailure);
}

TEST_F(SignaturesTest, AnotherNameOrABrokenPolicyOpensNothing) {
  load(layout_archive(app_, "app:1"));
  require_signatures();
  EXPECT_EQ(run("Never", "free@" + digest_of(app_.manifest)), kSignatureFailure);
  cluster_.put(api::kConfigMap, policy_text("nonsense"));
  EXPECT_EQ(run(), kSignatureFailure);
  EXPECT_EQ(registry_.connects, 0u);
}

TEST_F(SignaturesTest, APeerCannotLendASignatureToAnotherImage) {
  ImageSignatures sent;
  sent.add_manifest(app_.manifest);
  sent.add_manifest(other_.manifest);
  sent.add({dsse_message(statement(app_)), sign(statement(app_))});
  for (size_t i = 0; i < 100; ++i)
    sent.add({std::string(100'000 + i, 'x'), {}});
  EXPECT_LE(sent.text().size(), kSignatureFileBytesMax);
  ImageSignatures received;
  received.add_text(sent.text());
  EXPECT_TRUE(received.verify(digest_of(app_.config), policy("*")->keys_for("")));
  EXPECT_FALSE(received.verify(digest_of(other_.config), policy("*")->keys_for("")));
}

}  // namespace
}  // namespace coracle::node
