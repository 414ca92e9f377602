// SPDX-License-Identifier: GPL-2.0-or-later
#include <gtest/gtest.h>

#include "api/certificate_signers.h"
#include "api/commands/remote_commands.h"
#include "apiserver/audit.h"
#include "tests/unit/apiserver/bench.h"

namespace coracle::apiserver {
namespace {

// The bench has no runner, so this is the answer to a command that is allowed.
constexpr int kCommandAllowed = 503;

class Commands : public testing::Test, AuditSink {
 protected:
  Commands() { bench.server->use_audit(this); }
  void on_audit(std::string_view line, const budget::Owner&) override { audited = line; }

  void bind(const std::string& role) {
    ASSERT_EQ(bench
                  .create("/apis/rbac.authorization.k8s.io/v1/clusterrolebindings",
                          join({R"({"metadata":{"name":"t-)", role,
                                R"("},"roleRef":{"kind":"ClusterRole","name":")", role,
                                R"("},"subjects":[{"kind":"User","name":")", role, R"("}]})"}))
                  ->status,
              201);
  }
  void grant(const std::string& user, std::string_view verb, std::string_view resource) {
    ASSERT_EQ(bench
                  .create("/apis/rbac.authorization.k8s.io/v1/clusterroles",
                          join({R"({"metadata":{"name":")", user,
                                R"("},"rules":[{"apiGroups":["coracle.io"],"verbs":[")", verb,
                                R"("],"resources":[")", resource, R"("]}]})"}))
                  ->status,
              201);
    bind(user);
  }
  int run(const api::RemoteCommand& command, Ask ask) {
    const std::string path = join({api::kCommandsPath, "gw1/", command.name()});
    ask.path = path;
    return bench.call(ask)->status;
  }
  static Ask as(std::string_view user, std::vector<std::string> groups = {}) {
    return {.method = "POST", .path = {}, .user = user, .groups = std::move(groups)};
  }

  std::string audited;
  Bench bench;
};

TEST_F(Commands, DefaultRolesAndNodesHaveNone) {
  for (const char* role :
       {"view", "edit", "admin", "system:monitoring", "system:kubelet-api-admin"}) {
    bind(role);
    for (const api::RemoteCommand& command : api::remote_commands())
      EXPECT_EQ(run(command, as(role)), 403) << role << " " << command.name();
  }
  for (const api::RemoteCommand& command : api::remote_commands()) {
    EXPECT_EQ(run(command, as("system:node:gw1", {"system:nodes"})), 403) << command.name();
    EXPECT_EQ(run(command, as("root", {"system:masters"})), kCommandAllowed) << command.name();
  }
}

TEST_F(Commands, EachHasItsOwnPermissionAndIsAudited) {
  for (const api::RemoteCommand& granted : api::remote_commands()) {
    const std::string user = granted.name();
    grant(user, "create", "commands/" + user);
    for (const api::RemoteCommand& command : api::remote_commands()) {
      EXPECT_EQ(run(command, as(user)), &command == &granted ? kCommandAllowed : 403) << user;
      EXPECT_NE(audited.find(join({R"("subresource":")", command.name(), "\""})),
                std::string::npos);
    }
  }
}

TEST_F(Commands, TheRightToReadEverythingRunsNone) {
  grant("reader", "get", "*");
  Ask get = as("reader");
  get.method = "GET";
  EXPECT_EQ(run(api::remote_commands()[0], get), 405);
}

TEST_F(Commands, AnotherServerIsTrustedUnlessItActsAsAProxy) {
  Ask relayed = as(api::kServersAsClient);
  EXPECT_EQ(run(api::remote_commands()[0], relayed), kCommandAllowed);
  relayed.headers = {{"x-forwarded-for", ""}};
  EXPECT_EQ(run(api::remote_commands()[0], relayed), 403);
}

}  // namespace
}  // namespace coracle::apiserver
