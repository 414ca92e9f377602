// SPDX-License-Identifier: GPL-2.0-or-later
// Pod Security Standards: what the labels of a namespace let in, in upstream's words.
#include <gtest/gtest.h>

#include "apiserver/admission/pod_standards.h"
#include "tests/unit/apiserver/bench.h"

namespace coracle::apiserver {
namespace {

constexpr std::string_view kNamespace = "/api/v1/namespaces/default";
constexpr std::string_view kGood =
    R"("securityContext":{"runAsNonRoot":true,"allowPrivilegeEscalation":false,)"
    R"("capabilities":{"drop":["ALL"]},"seccompProfile":{"type":"RuntimeDefault"}})";

void label(Bench& bench, std::string_view labels) {
  auto done = bench.merge(kNamespace, join({R"({"metadata":{"labels":)", labels, "}}"}));
  ASSERT_EQ(done->status, 200) << done->body;
}

// A Pod of one container "a" and what else is said.
std::string pod_of(std::string_view container, std::string_view spec = {}) {
  const std::string_view comma = container.empty() ? "" : ",";
  return join({R"({"metadata":{"name":"p"},"spec":{"containers":[{"name":"a","image":"i")", comma,
               container, "}]", spec, "}}"});
}

std::string refusal(Bench& bench, const std::string& pod) {
  auto made = bench.create(join({kPods, "?dryRun=All"}), pod);
  return made->status == 201 ? std::string() : std::string(made->message());
}

std::string violates(std::string_view level, std::string_view what) {
  return join({"pods \"p\" is forbidden: violates PodSecurity \"", level, ":latest\": ", what});
}

struct Case {
  std::string_view container;
  std::string_view spec;
  std::string_view what;
};

TEST(PodSecurity, BaselineRefusesWhatReachesTheNode) {
  Bench bench;
  label(bench, R"({"pod-security.kubernetes.io/enforce":"baseline"})");
  constexpr Case kCases[] = {
      {"", R"(,"hostNetwork":true,"hostPID":true)",
       "host namespaces (hostNetwork=true, hostPID=true)"},
      {"", R"(,"hostIPC":true)", "host namespaces (hostIPC=true)"},
      {"", R"(,"volumes":[{"name":"v","hostPath":{"path":"/"}}])",
       "hostPath volumes (volume \"v\")"},
      {R"("ports":[{"containerPort":80,"hostPort":80},{"containerPort":81,"hostPort":81}])",
       R"(,"hostNetwork":true)",
       "host namespaces (hostNetwork=true), hostPort (container \"a\" uses hostPorts 80, 81)"},
      {R"("securityContext":{"privileged":true})", "",
       "privileged (container \"a\" must not set securityContext.privileged=true)"},
      {R"("securityContext":{"capabilities":{"add":["NET_ADMIN","CHOWN"]}})", "",
       "non-default capabilities (container \"a\" must not include \"NET_ADMIN\" in "
       "securityContext.capabilities.add)"},
      {R"("securityContext":{"seccompProfile":{"type":"Unconfined"}})",
       R"(,"securityContext":{"seccompProfile":{"type":"Unconfined"}})",
       "seccompProfile (pod and container \"a\" must not set "
       "securityContext.seccompProfile.type to \"Unconfined\")"},
      {"", R"(,"securityContext":{"appArmorProfile":{"type":"Unconfined"}})",
       "forbidden AppArmor profile (pod must not set AppArmor profile type to \"Unconfined\")"},
      {R"("securityContext":{"seLinuxOptions":{"type":"spc_t","role":"r"}})",
       R"(,"securityContext":{"seLinuxOptions":{"user":"u"}})",
       "seLinuxOptions (pod and container \"a\" set forbidden securityContext.seLinuxOptions: type "
       "\"spc_t\"; user may not be set; role may not be set)"},
      {"", R"(,"initContainers":[{"name":"b","image":"i","securityContext":{"privileged":true}}])",
       "privileged (container \"b\" must not set securityContext.privileged=true)"},
  };
  for (const Case& each : kCases)
    EXPECT_EQ(refusal(bench, pod_of(each.container, each.spec)), violates("baseline", each.what));
  EXPECT_EQ(refusal(bench, pod_of("")), "");
  EXPECT_EQ(refusal(bench, pod_of(R"("securityContext":{"seLinuxOptions":{"level":"s0"}})")), "");
  EXPECT_EQ(refusal(bench, pod_of(R"("securityContext":{"capabilities":{"add":["KILL"]}})")), "");
}

TEST(PodSecurity, RestrictedWantsToHearThatNothingIsNeeded) {
  Bench bench;
  label(bench, R"({"pod-security.kubernetes.io/enforce":"restricted"})");
  EXPECT_EQ(
      refusal(bench, pod_of("")),
      violates("restricted",
               "allowPrivilegeEscalation != false (container \"a\" must set "
               "securityContext.allowPrivilegeEscalation=false), unrestricted capabilities "
               "(container \"a\" must set securityContext.capabilities.drop=[\"ALL\"]), "
               "runAsNonRoot != true (pod or container \"a\" must set "
               "securityContext.runAsNonRoot=true), seccompProfile (pod or container \"a\" must "
               "set securityContext.seccompProfile.type to \"RuntimeDefault\" or \"Localhost\")"));
  EXPECT_EQ(refusal(bench, pod_of(kGood)), "");
  constexpr Case kCases[] = {
      {kGood, R"(,"securityContext":{"runAsUser":0})",
       "runAsUser=0 (pod must not set runAsUser=0)"},
      {kGood, R"(,"securityContext":{"runAsNonRoot":false})",
       "runAsNonRoot != true (pod must not set securityContext.runAsNonRoot=false)"},
      {kGood, R"(,"volumes":[{"name":"v","hostPath":{"path":"/"}}])",
       "restricted volume types (volume \"v\" uses restricted volume type \"hostPath\")"},
      {kGood, R"(,"hostNetwork":true)", "host namespaces (hostNetwork=true)"},
  };
  for (const Case& each : kCases)
    EXPECT_EQ(refusal(bench, pod_of(each.container, each.spec)), violates("restricted", each.what));
  EXPECT_EQ(refusal(bench, pod_of(kGood, R"(,"volumes":[{"name":"v","emptyDir":{}}])")), "");
}

TEST(PodSecurity, WarnsOfPodsAndOfWhatMakesThem) {
  Bench bench;
  label(bench, R"({"pod-security.kubernetes.io/warn":"baseline"})");
  auto made = bench.create(kPods, pod_of("", R"(,"hostIPC":true)"));
  ASSERT_EQ(made->status, 201) << made->body;
  EXPECT_EQ(made->header("warning"),
            "299 - \"would violate PodSecurity \\\"baseline:latest\\\": host namespaces "
            "(hostIPC=true)\"");
  auto set = bench.create("/apis/apps/v1/namespaces/default/deployments",
                          R"({"metadata":{"name":"d"},"spec":{"selector":{"matchLabels":{"a":"b"}},
      "template":{"metadata":{"labels":{"a":"b"}},"spec":{"hostPID":true,
      "containers":[{"name":"a","image":"i"}]}}}})");
  ASSERT_EQ(set->status, 201) << set->body;
  EXPECT_NE(set->header("warning").find("hostPID=true"), std::string_view::npos);
  label(bench, R"({"pod-security.kubernetes.io/warn":null})");
  auto quiet = bench.create(kPods, pod("q", R"(,"hostIPC":true)"));
  EXPECT_EQ(quiet->status, 201);
  EXPECT_EQ(quiet->header("warning"), "");
}

TEST(PodSecurity, TellsWhichPodsANewLevelWouldNotLetIn) {
  Bench bench;
  ASSERT_EQ(bench.create(kPods, pod("x", R"(,"hostIPC":true)"))->status, 201);
  ASSERT_EQ(bench.create(kPods, pod("y", R"(,"hostIPC":true)"))->status, 201);
  auto done = bench.merge(
      kNamespace, R"({"metadata":{"labels":{"pod-security.kubernetes.io/enforce":"baseline"}}})");
  ASSERT_EQ(done->status, 200) << done->body;
  std::vector<std::string_view> warnings;
  for (const http::Header& each : done->headers) {
    if (each.name == "warning") warnings.push_back(each.value);
  }
  ASSERT_EQ(warnings.size(), 2u);
  EXPECT_NE(warnings[0].find("existing pods in namespace"), std::string_view::npos);
  EXPECT_EQ(warnings[1], "299 - \"x (and 1 other pod): host namespaces\"");
  EXPECT_EQ(bench.merge(join({kPods, "/x"}), R"({"metadata":{"labels":{"a":"b"}}})")->status, 200);
}

TEST(PodSecurity, LabelsThatMeanNothingAreRefused) {
  Bench bench;
  auto level = bench.merge(
      kNamespace, R"({"metadata":{"labels":{"pod-security.kubernetes.io/enforce":"strict"}}})");
  EXPECT_EQ(level->status, 422) << level->body;
  EXPECT_NE(level->message().find("must be one of privileged, baseline, restricted"),
            std::string_view::npos);
  auto version = bench.merge(
      kNamespace, R"({"metadata":{"labels":{"pod-security.kubernetes.io/warn-version":"1.30"}}})");
  EXPECT_EQ(version->status, 422) << version->body;
  EXPECT_NE(version->message().find("must be \"latest\" or \"v1.x\""), std::string_view::npos);
}

TEST(PodSecurity, BaselineRefusesHostsInProbesAndHooks) {
  Bench bench;
  label(bench, R"({"pod-security.kubernetes.io/enforce":"baseline"})");
  for (const std::string_view container :
       {R"("livenessProbe":{"httpGet":{"port":1,"host":"127.0.0.1"}})",
        R"("readinessProbe":{"tcpSocket":{"port":1,"host":"127.0.0.1"}})",
        R"("startupProbe":{"httpGet":{"port":1,"host":"127.0.0.1"}})",
        R"("lifecycle":{"postStart":{"httpGet":{"port":1,"host":"127.0.0.1"}}})",
        R"("lifecycle":{"preStop":{"httpGet":{"port":1,"host":"127.0.0.1"}}})"}) {
    EXPECT_EQ(refusal(bench, pod_of(container)),
              violates("baseline", R"(probe or lifecycle host (container "a" uses probe or )"
                                   R"(lifecycle host "127.0.0.1"))"));
  }
  EXPECT_EQ(refusal(bench, pod_of(R"("livenessProbe":{"httpGet":{"port":1}})")), "");
}

TEST(PodSecurity, EachCheckBeginsAndEndsAtItsVersion) {
  struct Change {
    Standard standard;
    uint32_t minor;  // the first version that differs from the one before
    bool is_refused_since;
    std::string_view reason;
    std::string pod;
  };
  const auto sysctl = [](std::string_view name) {
    return pod_of("", join({R"(,"securityContext":{"sysctls":[{"name":")", name, R"("}]})"}));
  };
  constexpr std::string_view kUserNamespace = R"(,"hostUsers":false)";
  constexpr std::string_view kWindows = R"(,"os":{"name":"windows"})";
  constexpr std::string_view kRoot = R"("securityContext":{"runAsUser":0})";
  constexpr Standard kBaseline = Standard::kBaseline;
  constexpr Standard kRestricted = Standard::kRestricted;
  const Change changes[] = {
      {kRestricted, 8, true, "allowPrivilegeEscalation != false", pod_of("")},
      {kRestricted, 19, true, "seccompProfile", pod_of("")},
      {kBaseline, 19, true, "seccompProfile",
       pod_of(R"("securityContext":{"seccompProfile":{"type":"Unconfined"}})")},
      {kBaseline, 19, false, "seccompProfile",
       R"({"metadata":{"annotations":{"seccomp.security.alpha.kubernetes.io/pod":"unconfined"}}})"},
      {kRestricted, 22, true, "unrestricted capabilities", pod_of("")},
      {kRestricted, 22, false, "non-default capabilities",
       pod_of(R"("securityContext":{"capabilities":{"add":["NET_ADMIN"]}})")},
      {kRestricted, 23, true, "runAsUser=0", pod_of(kRoot)},
      {kRestricted, 25, false, "allowPrivilegeEscalation != false", pod_of("", kWindows)},
      {kRestricted, 25, false, "unrestricted capabilities", pod_of("", kWindows)},
      {kRestricted, 25, false, "seccompProfile", pod_of("", kWindows)},
      {kBaseline, 27, false, "forbidden sysctls", sysctl("net.ipv4.ip_local_reserved_ports")},
      {kBaseline, 29, false, "forbidden sysctls", sysctl("net.ipv4.tcp_fin_timeout")},
      {kBaseline, 31, false, "seLinuxOptions",
       pod_of(R"("securityContext":{"seLinuxOptions":{"type":"container_engine_t"}})")},
      {kBaseline, 32, false, "forbidden sysctls", sysctl("net.ipv4.tcp_rmem")},
      {kBaseline, 34, true, "probe or lifecycle host",
       pod_of(R"("livenessProbe":{"tcpSocket":{"host":"h"}})")},
      {kBaseline, 35, false, "procMount",
       pod_of(R"("securityContext":{"procMount":"Unmasked"})", kUserNamespace)},
      {kRestricted, 35, false, "runAsNonRoot != true", pod_of("", kUserNamespace)},
      {kRestricted, 35, false, "runAsUser=0", pod_of(kRoot, kUserNamespace)},
  };
  for (const Change& each : changes) {
    json::Tree tree;
    const json::Node pod = *tree.parse(each.pod);
    const auto is_refused = [&](uint32_t minor) {
      return std::ranges::count(violations_of(each.standard, minor, pod), each.reason,
                                &Violation::reason) == 1;
    };
    EXPECT_NE(is_refused(each.minor - 1), each.is_refused_since) << each.reason << each.pod;
    EXPECT_EQ(is_refused(each.minor), each.is_refused_since) << each.reason << each.pod;
    EXPECT_EQ(is_refused(kLatestMinor), each.is_refused_since) << each.reason << each.pod;
  }
}

TEST(PodSecurity, ALabelPinsTheVersion) {
  Bench bench;
  const std::string probing = pod_of(R"("livenessProbe":{"tcpSocket":{"port":1,"host":"h"}})");
  label(bench, R"({"pod-security.kubernetes.io/enforce":"baseline",)"
               R"("pod-security.kubernetes.io/enforce-version":"v1.33"})");
  ASSERT_EQ(bench.create(kPods, probing)->status, 201);
  auto raised = bench.merge(
      kNamespace,
      R"({"metadata":{"labels":{"pod-security.kubernetes.io/enforce-version":"v1.34"}}})");
  EXPECT_NE(raised->header("warning").find("baseline:v1.34"), std::string_view::npos);
  // The Pod stays and can be labelled, but gets no other image.
  const std::string path = join({kPods, "/p"});
  EXPECT_EQ(bench.merge(path, R"({"metadata":{"labels":{"a":"b"}}})")->status, 200);
  auto changed = bench.call({.method = "PATCH",
                             .path = path,
                             .body = R"({"spec":{"containers":[{"name":"a","image":"j"}]}})",
                             .type = "application/strategic-merge-patch+json"});
  EXPECT_EQ(changed->status, 403) << changed->body;
}

TEST(PodSecurity, WarnsOfTemplatesAtTheEnforcedLevel) {
  Bench bench;
  label(bench, R"({"pod-security.kubernetes.io/enforce":"baseline"})");
  auto made = bench.create(
      "/api/v1/namespaces/default/podtemplates",
      R"({"metadata":{"name":"t"},"template":{"metadata":{"annotations":{)"
      R"("container.apparmor.security.beta.kubernetes.io/a":"unconfined"}},"spec":{)"
      R"("hostNetwork":true,"securityContext":{"windowsOptions":{"hostProcess":true}},)"
      R"("containers":[{"name":"a","image":"i"}]}}})");
  ASSERT_EQ(made->status, 201) << made->body;
  for (const std::string_view part : {"annotation must not set AppArmor", "hostProcess (pod must"})
    EXPECT_NE(made->header("warning").find(part), std::string_view::npos) << part;
}

}  // namespace
}  // namespace coracle::apiserver
