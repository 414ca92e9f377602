// SPDX-License-Identifier: GPL-2.0-or-later
// The comparison of rules, and the default roles.
#include "apiserver/auth/rbac.h"
#include "apiserver/auth/rbac_defaults.h"
#include "tests/unit/apiserver/yaml_members.h"

namespace coracle::apiserver {
namespace {

Rules parse_rules(std::string_view rules) {
  json::Tree tree;
  return rules_of(store::parse_members(tree, join({"rules: [", rules, "]"})));
}

TEST(RbacRules, WhatIsNotHeldIsListed) {
  const Rules held = parse_rules(R"({verbs: [get], apiGroups: [g], resources: [a, '*/log']},
      {verbs: ['*'], apiGroups: [g], resources: [b], resourceNames: [x]},
      {verbs: [get], nonResourceURLs: ['/a/*']})");
  const char* const cases[][2] = {
      {"{verbs: [get], apiGroups: [g], resources: [a, b, c/log], resourceNames: [x]}", ""},
      {"{verbs: [get], nonResourceURLs: ['/a/b*']}", ""},
      {"{verbs: [get], nonResourceURLs: [/b]}", R"({NonResourceURLs:["/b"], Verbs:["get"]})"},
      {"{verbs: [get], apiGroups: [h], resources: [a]}",
       R"({APIGroups:["h"], Resources:["a"], Verbs:["get"]})"},
      {"{verbs: [get], apiGroups: [g], resources: [log]}",
       R"({APIGroups:["g"], Resources:["log"], Verbs:["get"]})"},
      {"{verbs: [get], apiGroups: [g], resources: [b], resourceNames: [x, z]}",
       R"({APIGroups:["g"], Resources:["b"], ResourceNames:["z"], Verbs:["get"]})"},
      {"{verbs: [get, list], apiGroups: [g], resources: [a, b, a]}, {verbs: [get], apiGroups: [g], "
       "resources: [b]}",
       R"({APIGroups:["g"], Resources:["a"], Verbs:["list"]})"
       "\n"
       R"({APIGroups:["g"], Resources:["b"], Verbs:["get" "list"]})"}};
  for (const auto& [wanted, expected] : cases) {
    std::string missing;
    EXPECT_EQ(covers(held, parse_rules(wanted), missing), *expected == '\0');
    EXPECT_EQ(missing, expected);
  }
}

TEST(RbacRules, TooManyCombinationsAreRefusedWithABoundedMessage) {
  WordSet many;
  for (int i = 0; i < 28; ++i)
    many.add(std::to_string(i));
  std::string missing;
  EXPECT_FALSE(covers({}, {{many, many, many, {}, {}}}, missing));
  EXPECT_LT(missing.size(), 9000u);
  EXPECT_NE(missing.find("too many rules to compare"), std::string::npos);
}

TEST(RbacDefaults, HaveTheFormOfUpstreamsBootstrapPolicy) {
  std::map<std::string, std::string> bodies;
  for (const DefaultObject& each : rbac_defaults())
    EXPECT_TRUE(bodies.emplace(join({each.kind->name, " ", each.name}), each.body).second);
  json::Tree parts;
  const json::Node rules =
      parts.parse(bodies["ClusterRole system:aggregate-to-edit"]).value()["rules"];
  json::Tree view;
  for (const json::Node rule :
       view.parse(bodies["ClusterRole system:aggregate-to-view"]).value()["rules"])
    rules.append(rule);
  const std::string edit =
      join({"rules: ", json::write(rules), R"(, aggregationRule: {clusterRoleSelectors: [
          {matchLabels: {rbac.authorization.k8s.io/aggregate-to-edit: 'true'}}]})"});
  const char* const cases[][4] = {
      {"ClusterRole", "cluster-admin", "",
       R"(rules: [{apiGroups: ['*'], resources: ['*'], verbs: ['*']},
          {nonResourceURLs: ['*'], verbs: ['*']}])"},
      {"ClusterRole", "edit", "rbac.authorization.k8s.io/aggregate-to-admin: 'true'", edit.c_str()},
      {"Role", "extension-apiserver-authentication-reader", "",
       R"(rules: [{apiGroups: [''], resources: [configmaps], verbs: [get, list, watch],
          resourceNames: [extension-apiserver-authentication]}])"},
      {"ClusterRoleBinding", "system:node", "",
       "roleRef: {apiGroup: rbac.authorization.k8s.io, kind: ClusterRole, name: 'system:node'}"},
      {"RoleBinding", "system::leader-locking-kube-scheduler", "",
       R"(roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role,
          name: 'system::leader-locking-kube-scheduler'},
          subjects: [{apiGroup: rbac.authorization.k8s.io, kind: User, name: 'system:kube-scheduler'},
          {kind: ServiceAccount, name: kube-scheduler, namespace: kube-system}])"}};
  for (const auto& [kind, name, labels, rest] : cases) {
    json::Tree tree;
    EXPECT_TRUE(has_exactly(*tree.parse(bodies[join({kind, " ", name})]),
                            join({"apiVersion: rbac.authorization.k8s.io/v1, kind: ", kind,
                                  ", metadata: {name: '", name, R"(',
        annotations: {rbac.authorization.kubernetes.io/autoupdate: 'true'},
        labels: {kubernetes.io/bootstrapping: rbac-defaults, )",
                                  labels, "}}, ", rest})));
  }
}

TEST(RbacDefaults, ReconciliationOnlyAdds) {
  // Stored, default, and the result if there is a change.
  const char* const cases[][3] = {
      {"metadata: {labels: {a: own}}", "metadata: {labels: {a: x}}", nullptr},
      {"metadata: {labels: {a: own}}", "metadata: {labels: {a: x, b: x}}",
       "metadata: {labels: {a: own, b: x}}"},
      {"", "metadata: {annotations: {a: x}}", "metadata: {annotations: {a: x}}"},
      {"metadata: {annotations: {rbac.authorization.kubernetes.io/autoupdate: 'false'}}",
       "subjects: [a]", nullptr},
      {"roleRef: {name: own}", "roleRef: {name: r}, subjects: [a]", nullptr},
      {"subjects: [own, a]", "subjects: [a, b]", "subjects: [own, a, b]"},
      {"rules: [{verbs: ['*'], nonResourceURLs: [/a]}]",
       "rules: [{verbs: [get], nonResourceURLs: [/a]}]", nullptr},
      {"", "rules: [{verbs: [get], nonResourceURLs: [/a]}]",
       "rules: [{verbs: [get], nonResourceURLs: [/a]}]"},
      {"", "aggregationRule: {clusterRoleSelectors: [a]}",
       "aggregationRule: {clusterRoleSelectors: [a]}"}};
  const auto role = [](const char* members) {
    return store::MemoryStore().put(api::kClusterRole, "r", members);
  };
  for (const auto& [stored, wanted, expected] : cases) {
    const std::string result = reconcile_rbac(*role(stored), members_json(wanted));
    ASSERT_EQ(result.empty(), expected == nullptr) << wanted;
    if (expected == nullptr) continue;
    json::Tree one, other;
    EXPECT_TRUE(json::equal(*one.parse(result), role(expected)->parse(other))) << result;
  }
}

}  // namespace
}  // namespace coracle::apiserver
