// SPDX-License-Identifier: GPL-2.0-or-later
#include "backup/api/hooks.h"

#include <gtest/gtest.h>

#include "base/bytes.h"

namespace coracle::backup {
namespace {

std::optional<BackupHook> hook_of(std::string_view annotations, HookPhase phase) {
  json::Tree tree;
  const std::string pod = join({R"({"spec":{"containers":[{"name":"first"},{"name":"second"}]},)",
                                R"("metadata":{"annotations":{)", annotations, "}}}"});
  return backup_hook(*tree.parse(pod), phase);
}

TEST(BackupHooks, TakeTheirContainerTimeoutAndErrorMode) {
  const char* annotations = R"("post.hook.backup.velero.io/command":"[\"sh\",\"-c\",\"a b\"]",
      "post.hook.backup.velero.io/container":"second", "post.hook.backup.velero.io/timeout":"1m30s",
      "post.hook.backup.velero.io/on-error":"Continue")";
  const BackupHook hook = hook_of(annotations, HookPhase::kPost).value();
  EXPECT_EQ(hook.command, R"(["sh","-c","a b"])");
  EXPECT_EQ(hook.container, "second");
  EXPECT_EQ(hook.timeout, seconds(90));
  EXPECT_TRUE(hook.may_fail);
  EXPECT_FALSE(hook_of(annotations, HookPhase::kPre));
}

TEST(BackupHooks, HaveTheDefaultsOfVelero) {
  const char* annotations = R"("hook.backup.velero.io/command":"/bin/flush \"all\"",
      "hook.backup.velero.io/timeout":"soon", "hook.backup.velero.io/on-error":"continue")";
  const BackupHook hook = hook_of(annotations, HookPhase::kPre).value();
  EXPECT_EQ(hook.command, R"(["/bin/flush \"all\""])");
  EXPECT_EQ(hook.container, "first");
  EXPECT_EQ(hook.timeout, seconds(30));
  EXPECT_FALSE(hook.may_fail);
  EXPECT_FALSE(hook_of(annotations, HookPhase::kPost));
}

}  // namespace
}  // namespace coracle::backup
