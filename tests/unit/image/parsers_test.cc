// SPDX-License-Identifier: GPL-2.0-or-later
#include <csignal>

#include "image/api/registry_config.h"
#include "image/api/stop_signal.h"
#include "image/node/registry/auth_challenge.h"
#include "image/node/registry/registry_response.h"
#include "tests/unit/image/store_fixture.h"

namespace coracle::node {
namespace {

TEST(AuthChallenge, ReadsQuotedCommasEscapesAndSeveralSchemes) {
  const std::vector<AuthChallenge> all = parse_challenges(
      R"(Basic realm="a \"b\"", BEARER Realm = https://t.example/token?x=1,scope="repository:a:pull,push")");
  ASSERT_EQ(all.size(), 2u);
  EXPECT_EQ(all[0].parameter("realm"), "a \"b\"");
  EXPECT_EQ(all[1].scheme, "bearer");
  EXPECT_EQ(all[1].parameter("realm"), "https://t.example/token?x=1");
  EXPECT_EQ(all[1].parameter("scope"), "repository:a:pull,push");
  EXPECT_TRUE(parse_challenges("Bearer realm=\"unterminated")[0].parameters.empty());
  EXPECT_TRUE(parse_challenges("realm=x").empty());
}

TEST(RetryAfter, ADateIsComparedWithTheServersClock) {
  const http::ResponseHead head{429,
                                {{"date", "Wed, 21 Oct 2015 07:28:00 GMT"},
                                 {"retry-after", "Wed, 21 Oct 2015 07:29:30 GMT"}}};
  EXPECT_EQ(retry_after(head, Wall{}), seconds(90));
  EXPECT_EQ(retry_after({429, {{"retry-after", "1700000000"}}}, Wall{}), minutes(60));
  EXPECT_FALSE(retry_after({429, {{"retry-after", "soon"}}}, Wall{}));
}

std::string chosen(const char* host, const std::vector<const char*>& offered) {
  Manifest index;
  for (const char* each : offered) {
    const std::vector<std::string_view> parts = split(each, '/');
    index.manifests.push_back(
        {each, {}, make_platform(parts[0], parts[1], parts.size() > 2 ? parts[2] : ""), {}});
  }
  const Result<Descriptor> best = choose_manifest(index, *parse_platform(host));
  return best ? best->digest : "none";
}

TEST(Platform, IsChosenAsContainerdChooses) {
  EXPECT_EQ(chosen("arm/v7", {"linux/arm/v5", "linux/arm/v7", "linux/arm/v6"}), "linux/arm/v7");
  EXPECT_EQ(chosen("arm/v7", {"linux/arm64", "linux/arm/v5", "linux/arm/v6"}), "linux/arm/v6");
  EXPECT_EQ(chosen("arm/v6", {"linux/arm", "linux/arm/v7", "linux/arm/v5"}), "linux/arm/v5");
  EXPECT_EQ(chosen("arm/v5", {"linux/arm/v6"}), "none");
  EXPECT_EQ(chosen("arm64", {"linux/arm/v7", "linux/arm64/v8"}), "linux/arm64/v8");
  EXPECT_EQ(chosen("arm64", {"linux/amd64", "linux/arm/v6", "linux/arm"}), "linux/arm");
  EXPECT_EQ(chosen("amd64", {"windows/amd64", "linux/amd64/v4", "linux/386", "linux/x86_64"}),
            "linux/x86_64");
  EXPECT_EQ(chosen("amd64", {"unknown/unknown", "linux/386"}), "linux/386");
}

TEST(Platform, TheArmVariantComesFromCpuinfo) {
  EXPECT_EQ(host_platform("arm", "CPU architecture: 5TEJ\n").text(), "linux/arm/v5");
  EXPECT_EQ(host_platform("arm", "model name\t: ARMv6-compatible processor\nCPU architecture: 7\n")
                .text(),
            "linux/arm/v6");
  EXPECT_EQ(host_platform("arm", "model name\t: ARMv7 Processor\nCPU architecture: 7\n").text(),
            "linux/arm/v7");
  EXPECT_EQ(host_platform("arm64", "CPU architecture: 8\n").text(), "linux/arm64");
}

TEST(Manifest, NamesWhatIsNoRunnableImage) {
  const auto refusal = [](const std::string& text) { return parse_manifest(text).error().message; };
  const std::string helm =
      descriptor_of("", R"("mediaType":"application/vnd.cncf.helm.config.v1+json")");
  EXPECT_CONTAINS(refusal(R"({"schemaVersion":1,"fsLayers":[]})"), "schema 1");
  EXPECT_CONTAINS(refusal(R"({"config":)" + helm + "}"), "vnd.cncf.helm");
  EXPECT_CONTAINS(refusal(R"({"config":{"digest":"sha256:../../x"}})"), "not a sha256 digest");
  EXPECT_CONTAINS(refusal(R"({"manifests":[],"config":)" + descriptor_of("") + "}"), "neither");
}

TEST(StopSignal, KnowsEveryName) {
  const std::pair<const char*, int> cases[] = {
      {"", SIGTERM},          {"SIGABRT", SIGABRT}, {"iot", SIGABRT},     {"SigQuit", SIGQUIT},
      {"ALRM", SIGALRM},      {"SIGCONT", SIGCONT}, {"SIGTSTP", SIGTSTP}, {"SIGPOLL", SIGPOLL},
      {"SIGWINCH", SIGWINCH}, {"SIGSYS", SIGSYS},   {"9", SIGKILL},       {"SIGRTMIN", 34},
      {"SIGRTMIN+3", 37},     {"RTMAX-14", 50},     {"sigrtmax", 64}};
  for (const auto& [name, number] : cases)
    EXPECT_EQ(parse_stop_signal(name), number) << name;
  for (const char* name : {"0", "65", "SIG", "SIGNOPE", "RTMIN-1", "RTMAX+1", "RTMIN+", "SIG9"})
    EXPECT_FALSE(parse_stop_signal(name)) << name;
}

Result<std::vector<PullSecret>> secret_of(std::string_view type, const std::string& config) {
  json::Tree tree;
  return read_pull_secret(*tree.parse(join({R"({"type":"kubernetes.io/)", type, R"(","data":{".)",
                                            type, "\":\"", base64(config), "\"}}"})));
}

bool key_matches(const std::string& key, const std::string& image) {
  const api::ImageReference reference = *api::parse_image_reference(image);
  return secret_of("dockercfg", "{\"" + key + R"(":{"username":"u"}})")
      ->front()
      .matches(reference.domain, reference.path);
}

TEST(PullSecret, MatchesAsTheKubeletDoes) {
  EXPECT_TRUE(key_matches("https://index.docker.io/v1/", "nginx"));
  EXPECT_TRUE(key_matches("*.dkr.ecr.*.example.com", "1.dkr.ecr.eu.example.com/app"));
  EXPECT_TRUE(key_matches("http://Reg.example:5000/v2/team", "reg.example:5000/team/app"));
  EXPECT_FALSE(key_matches("reg.example/team", "reg.example/other/app"));
  EXPECT_FALSE(key_matches("reg.example", "reg.example:5000/app"));
  EXPECT_FALSE(key_matches("reg.example", "reg.example.evil.test/app"));
  EXPECT_FALSE(key_matches("*.example", "a.b.example/app"));
  EXPECT_FALSE(key_matches("https://index.docker.io/v1/", "quay.example/app"));
}

TEST(PullSecret, PrefersAuthAndTheMostSpecificEntry) {
  const auto all = secret_of(
      "dockerconfigjson",
      R"({"auths":{"r.example":{"Username":"a"},"r.example/team":{"username":"x","auth":"Yjpj Og"}}})");
  EXPECT_CONTAINS(all.error().message, "r.example/team: auth must be base64");
  const auto good = secret_of(
      "dockerconfigjson",
      R"({"auths":{"r.example":{"Username":"a"},"r.example/team":{"username":"x","auth":"YjpjOg"}}})");
  ASSERT_EQ(good->size(), 2u);
  EXPECT_EQ((*good)[0].credential.username + " " + (*good)[0].credential.password, "b c:");
  EXPECT_EQ((*good)[1].credential.username, "a");
  EXPECT_CONTAINS(secret_of("dockerconfigjson", R"({"credsStore":"desktop"})").error().message,
                  "credential helpers are not supported");
}

std::string endpoints_of(const std::string& yaml, const std::string& image) {
  const Result<RegistryConfig> config = RegistryConfig::parse(yaml);
  if (!config) return config.error().message;
  const auto endpoints = config->endpoints(*api::parse_image_reference(image));
  if (!endpoints) return endpoints.error().message;
  std::string text;
  for (const RegistryEndpoint& each : *endpoints)
    text += join({each.base.redacted(), "/", each.repository, " "});
  return text;
}

TEST(RegistryConfig, ListsMirrorsThenTheRegistryWithoutRewrites) {
  const std::string yaml = R"yaml(
mirrors:
  docker.io:
    endpoint: ["https://a.example:5000/", "b.example/v2/hub"]
    rewrite: {"^team/(.*)": "mirror/$1"}
  r.example:5000:
    endpoint: ["http://r.example:5000"]
  "*":
    endpoint: ["https://all.example"]
  direct.example:
)yaml";
  EXPECT_EQ(endpoints_of(yaml, "team/app"),
            "https://a.example:5000/v2/mirror/app https://b.example/v2/hub/mirror/app "
            "https://registry-1.docker.io/v2/team/app ");
  EXPECT_EQ(endpoints_of(yaml, "r.example:5000/app"), "http://r.example:5000/v2/app ");
  EXPECT_EQ(endpoints_of(yaml, "o.example/app"),
            "https://all.example/v2/app https://o.example/v2/app ");
  EXPECT_EQ(endpoints_of(yaml, "direct.example/app"), "https://direct.example/v2/app ");
  EXPECT_EQ(endpoints_of("", "localhost:5000/app"), "https://localhost:5000/v2/app ");
  EXPECT_EQ(endpoints_of("", "[fd00::1]/app"), "https://[fd00::1]/v2/app ");
}

TEST(RegistryConfig, KeepsPasswordsAsWrittenAndNamesMistakes) {
  const auto config =
      RegistryConfig::parse("configs: {r.example: {auth: {username: no, password: 0123}}}");
  const Credential& credential = config->host(*http::parse_url("https://r.example"))->credential;
  EXPECT_EQ(credential.username + ":" + credential.password, "no:0123");
  const std::pair<const char*, const char*> mistakes[] = {
      {"mirrors: {docker.io: {endpoint: 'https://a'}}", "must be a list"},
      {"mirrors: {docker.io: {rewrite: {'(': x}}}", "missing closing )"},
      {"mirrors: {docker.io: {rewrite: {app: '../x'}}}", "not a repository name"},
      {"configs: {a: {tls: {cert_file: c}}}", "must be given together"},
      {"configs: {a: {tls: {insecure_skip_verify: maybe}}}", "true or false"}};
  for (const auto& [yaml, message] : mistakes)
    EXPECT_CONTAINS(endpoints_of(yaml, "app"), message);
}

TEST(RegistryConfig, IgnoresWhatK3sIgnoresAndSaysSo) {
  const std::pair<const char*, const char*> cases[] = {
      {"mirror: {}", "ignored the unknown key \"mirror\""},
      {"mirrors: {a: {endpoints: []}}", "mirrors: a: ignored the unknown key \"endpoints\""},
      {"configs: {a: {auth: {email: x}}}", "configs: a: auth: ignored the unknown key \"email\""},
      {"mirrors: {a: {endpoint: ['ftp://a']}}", "must begin with https://"},
      {"configs: {a/path: {}}", "without a path"},
      {"mirrors: {a: {}, a: {}}", "duplicate key"}};
  for (const auto& [yaml, message] : cases)
    EXPECT_CONTAINS(RegistryConfig::parse(yaml)->warnings().at(0), message);
  const auto older = RegistryConfig::parse("auths: {'https://a': {username: u}}");
  EXPECT_EQ(older->host(*http::parse_url("https://a"))->credential.username, "u");
}

TEST(RegistryConfig, OnlyAnUnconfiguredLoopbackAddressMayGoWithoutVerifiedTls) {
  const auto is_relaxed = [](const char* yaml, const char* image) {
    return RegistryConfig::parse(yaml)
        ->endpoints(*api::parse_image_reference(image))
        ->front()
        .is_local_default;
  };
  for (const char* image : {"localhost:5000/a", "127.0.0.1:5000/a", "[::1]:5000/a"})
    EXPECT_TRUE(is_relaxed("", image)) << image;
  EXPECT_TRUE(is_relaxed("mirrors: {docker.io: {endpoint: ['localhost:5000']}}", "a"));
  EXPECT_FALSE(is_relaxed("mirrors: {docker.io: {endpoint: ['https://localhost:5000']}}", "a"));
  EXPECT_FALSE(is_relaxed("configs: {'localhost:5000': {tls: {ca_file: c}}}", "localhost:5000/a"));
  EXPECT_FALSE(is_relaxed("", "localhost.example:5000/a"));
}

TEST(ImageConfig, KeysMatchInAnyCaseAndTheLastOneCounts) {
  Image image;
  ASSERT_TRUE(read_image_config(
      R"({"Config":{"User":"1","user":"1000","USER":null,"env":["A=b"],"cmd":"run","workingdir":"/w"}})",
      image));
  EXPECT_EQ(join({image.user, image.env.at(0), image.command.at(0), image.work_directory}),
            "1000A=brun/w");
  ASSERT_TRUE(read_image_config(R"({"config":{"User":1000}})", image));
  EXPECT_EQ(image.user, "1000");
  EXPECT_EQ(parse_token_response(R"({"Token":"t"})")->text, "t");
}

TEST(Manifest, SkipsWhatIsNoLayerAndEntriesThatItCannotRead) {
  const std::string attestation =
      descriptor_of("a", R"("mediaType":"application/vnd.in-toto+json")");
  const std::string start = R"({"manifests":null,"Config":)" + descriptor_of("") + R"(,"Layers":)";
  EXPECT_EQ(
      parse_manifest(start + json_list({attestation, descriptor_of("l")}) + "}")->layers.size(),
      1u);
  EXPECT_CONTAINS(parse_manifest(start + json_list({attestation}) + "}").error().message,
                  "in-toto");
  EXPECT_EQ(
      parse_manifest(index_of({R"({"digest":"sha512:0"})", descriptor_of("")}))->manifests.size(),
      1u);
}

}  // namespace
}  // namespace coracle::node
