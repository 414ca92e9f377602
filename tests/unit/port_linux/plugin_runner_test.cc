// SPDX-License-Identifier: GPL-2.0-or-later
#include "port/linux/plugin_runner.h"

#include <gtest/gtest.h>
#include <unistd.h>

namespace coracle::port_linux {
namespace {

class PluginRunnerTest : public ::testing::Test {
 protected:
  ~PluginRunnerTest() override { ::unlink(lock_.c_str()); }
  Result<port::PluginExit> run(const char* script, Duration timeout = minutes(1)) {
    return runner_->run({{"/bin/sh", "-c", script}, {"A=b"}, "/", lock_, std::string(200000, 'x')},
                        timeout);
  }

  const std::string lock_ = ::testing::TempDir() + "plugin-lock-" + std::to_string(::getpid());
  const std::unique_ptr<port::PluginRunner> runner_ = new_plugin_runner();
};

TEST_F(PluginRunnerTest, PassesInputAndKeepsTheOutputsApart) {
  const port::PluginExit exit = run("echo $A; wc -c; head -c 300000 /dev/zero >&2; exit 3").value();
  EXPECT_EQ(exit.output, "b\n200000\n");
  EXPECT_EQ(exit.errors.size(), 512u);
  EXPECT_EQ(exit.code, 3);
}

TEST_F(PluginRunnerTest, EndsAPluginThatHangsOrFloods) {
  EXPECT_EQ(run("trap '' TERM; sleep 999", milliseconds(50)).error().code, Code::kTimeout);
  EXPECT_EQ(run("yes >&2", milliseconds(50)).error().code, Code::kTimeout);
  EXPECT_EQ(run("yes").error().code, Code::kTooLarge);
  EXPECT_EQ(plugin_pid(lock_), 0);
}

TEST_F(PluginRunnerTest, DoesNotWaitForAChildThatHasItsOutput) {
  EXPECT_EQ(run("yes >&2 & echo done")->output, "done\n");
}

TEST_F(PluginRunnerTest, ReportsAFileThatIsNoProgram) {
  EXPECT_EQ(runner_->run({{"/dev/null"}, {}, "/", lock_}, minutes(1))->code, 126);
}

}  // namespace
}  // namespace coracle::port_linux
