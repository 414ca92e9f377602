// SPDX-License-Identifier: GPL-2.0-or-later
// The wording of upstream's pod-security-admission, and when it applies.
#include "apiserver/admission/pod_standards.h"

#include "apiserver/admission/pod_security.h"
#include "tests/unit/apiserver/admission/admission_fixture.h"

namespace coracle::apiserver {
namespace {

class PodStandardsTest : public AdmissionFixture {
 protected:
  static std::string details(std::string_view members,
                             Standard standard = Standard::kBaseline,
                             uint32_t minor = kLatestMinor) {
    json::Tree tree;
    std::string text;
    for (const Violation& each :
         violations_of(standard, minor, store::parse_members(tree, members)))
      text += join({"(", each.detail, ")"});
    return text;
  }
  static std::string label(std::string_view entry) {
    return join({"metadata: {labels: {pod-security.kubernetes.io/", entry, "}}"});
  }
};

TEST_F(PodStandardsTest, BaselineNamesOnlyTheOffendingContainer) {
  const char* const cases[][2] = {
      {"securityContext: {capabilities: {add: [Z, KILL, A, Z]}}",
       R"(must not include "A", "Z" in securityContext.capabilities.add)"},
      {"ports: [{hostPort: 9}, {}, {hostPort: 10}, {hostPort: 9}]", "uses hostPorts 10, 9"},
      {"securityContext: {appArmorProfile: {type: Unconfined}}",
       R"(must not set AppArmor profile type to "Unconfined")"},
      {"securityContext: {seccompProfile: {type: Unconfined}}",
       R"(must not set securityContext.seccompProfile.type to "Unconfined")"},
      {"securityContext: {procMount: Unmasked}",
       R"(must not set securityContext.procMount to "Unmasked")"},
      {"securityContext: {windowsOptions: {hostProcess: true}}",
       "must not set securityContext.windowsOptions.hostProcess=true"},
      {"securityContext: {seLinuxOptions: {type: t, user: u}}",
       R"(set forbidden securityContext.seLinuxOptions: type "t"; user may not be set)"},
      {"securityContext: {seLinuxOptions: {role: r}}",
       "set forbidden securityContext.seLinuxOptions: role may not be set"}};
  for (const auto& [container, detail] : cases)
    EXPECT_EQ(details(join({"spec: {containers: [{name: good}, {name: bad, ", container, "}]}"})),
              join({"(container \"bad\" ", detail, ")"}));
}

TEST_F(PodStandardsTest, AnnotationsChooseProfilesToo) {
  EXPECT_EQ(
      details(
          "metadata: {annotations: {a: b, container.apparmor.security.beta.kubernetes.io/c: bad}}"),
      R"((annotation must not set AppArmor profile type to )"
      R"x("container.apparmor.security.beta.kubernetes.io/c="bad""))x");
  for (const char* key : {"seccomp.security.alpha.kubernetes.io/pod",
                          "container.seccomp.security.alpha.kubernetes.io/c"}) {
    const std::string begin =
        join({"spec: {containers: [{name: c}]}, metadata: {annotations: {", key});
    EXPECT_EQ(details(begin + ": bad}}", Standard::kBaseline, 18),
              join({"(forbidden annotation ", key, "=\"bad\")"}));
    EXPECT_EQ(details(begin + ": localhost/a}}", Standard::kBaseline, 18), "");
  }
}

TEST_F(PodStandardsTest, RestrictedAcceptsSettingsOfThePodOrOfEachContainer) {
  const std::string safe = "runAsNonRoot: true, seccompProfile: {type: RuntimeDefault}, ";
  const std::string drop = "capabilities: {drop: [ALL]}, ";
  const std::string cases[][3] = {
      {safe, drop, ""},
      {"", safe + drop, ""},
      {safe + "runAsUser: 0", drop + "runAsUser: 1", "(pod must not set runAsUser=0)"},
      {safe, drop + "runAsNonRoot: false",
       R"((container "c" must not set securityContext.runAsNonRoot=false))"},
      {safe, drop + "seccompProfile: {type: Unconfined}",
       R"x((container "c" must not set securityContext.seccompProfile.type to "Unconfined"))x"},
      {safe, "capabilities: {drop: [KILL]}",
       R"((container "c" must set securityContext.capabilities.drop=["ALL"]))"},
      {safe, "capabilities: {drop: [ALL], add: [A]}",
       R"((container "c" must not include "A" in securityContext.capabilities.add))"}};
  for (const auto& [of_pod, own, expected] : cases)
    EXPECT_EQ(
        details(
            join({"spec: {securityContext: {", of_pod,
                  "}, containers: [{name: c, securityContext: {allowPrivilegeEscalation: false, ",
                  own, "}}]}"}),
            Standard::kRestricted),
        expected);
  EXPECT_EQ(details("spec: {volumes: [{name: v, nfs: {}}]}", Standard::kRestricted),
            R"x((volume "v" uses restricted volume type "nfs"))x");
}

TEST_F(PodStandardsTest, EveryTemplateIsAuditedAndLongDetailsAreLeftOut) {
  state.put(api::kNamespace, "ns", label("audit: baseline"));
  const std::string body =
      "template: {spec: {volumes: [{hostPath: {}, name: " + std::string(3000, 'a') + "}]}}";
  const std::pair<const api::Kind*, std::string> cases[] = {
      {&api::kPodTemplate, body},
      {&api::kJob, "spec: {" + body + "}"},
      {&api::kCronJob, "spec: {jobTemplate: {spec: {" + body + "}}}"}};
  for (const auto& [kind, members] : cases) {
    creating(*kind, members);
    expect(admit_pod_security);
    EXPECT_EQ(request->annotation("pod-security.kubernetes.io/audit-violations"),
              R"(would violate PodSecurity "baseline:latest": hostPath volumes)");
    EXPECT_TRUE(request->warnings.empty());
    updating(*kind, members, "", api::Subresource::kStatus);
    expect(admit_pod_security);
    EXPECT_TRUE(request->annotations.empty());
  }
}

TEST_F(PodStandardsTest, ARunningPodIsCheckedAgainOnlyForNewImages) {
  state.put(api::kNamespace, "ns", label("enforce: baseline"));
  const char* stored = "spec: {hostPID: true, containers: [{image: a}, {image: b}]}";
  updating(api::kPod, stored, "");
  expect(admit_pod_security);
  updating(api::kPod, stored, "spec: {ephemeralContainers: [{image: a}]}",
           api::Subresource::kEphemeralContainers);
  expect(admit_pod_security, "hostPID=true");
  EXPECT_TRUE(request->annotations.empty());
}

TEST_F(PodStandardsTest, OnlyChangedLabelsAreCheckedAndWarnedAbout) {
  const char* const cases[][2] = {{"warn: privileged", ""},
                                  {"warn-version: latest", ""},
                                  {"warn-version: v2.1", "v1.x"},
                                  {"warn-version: v1.01", "v1.x"},
                                  {"enforce: baseline", ""}};
  for (const auto& [entry, refusal] : cases) {
    updating(api::kNamespace, label("audit: invalid"), label(entry));
    expect(admit_security_labels, refusal);
    EXPECT_TRUE(request->warnings.empty());
  }
  state.put(api::kPod, "x/p", "spec: {hostPID: true}");
  updating(api::kNamespace, label("enforce: baseline"), "");
  expect(admit_security_labels);
  EXPECT_TRUE(request->warnings.empty());
  state.put(api::kPod, "x/harmless");
  updating(api::kNamespace, "", label("enforce: baseline"));
  expect(admit_security_labels);
  ASSERT_EQ(request->warnings.size(), 2u);
  EXPECT_EQ(request->warnings[1], "p: host namespaces");
}

}  // namespace
}  // namespace coracle::apiserver
