// SPDX-License-Identifier: GPL-2.0-or-later
#include <filesystem>
#include <fstream>

#include <gtest/gtest.h>

#include "base/search.h"
#include "cli/cli.h"
#include "cli/command_table.h"

namespace coracle::cli {
namespace {

// Its exit code shows which options have reached it.
Result<int> report_options(const Config& config) {
  if (config.max_pods == 13) return fail(Code::kIo, "the daemon has failed");
  return static_cast<int>(config.max_pods) + (config.role == "agent" ? 100 : 0);
}

struct CommandLineTest : ::testing::Test {
  void SetUp() override {
    ASSERT_NE(mkdtemp(directory.data()), nullptr);
    std::ofstream(directory + "/config") << "max-pods: 20\n";
    environment = {{"CORACLE_CONFIG", directory + "/config"},
                   {"CORACLE_BOOT_CONFIG", "/dev/null"},
                   {"CORACLE_KERNEL_CMDLINE", "/dev/null"},
                   {"CORACLE_DATA_DIR", directory + "/data"},
                   {"CORACLE_RUN_DIR", directory + "/run"},
                   {"CORACLE_PID_FILE", directory + "/pid"},
                   {"CORACLE_NODE_NAME", "gw1"},
                   {"CORACLE_KUBECONFIG", directory + "/kubeconfig"}};
  }
  void TearDown() override { std::filesystem::remove_all(directory); }
  int run(const std::vector<std::string>& arguments) {
    ::testing::internal::CaptureStdout();
    ::testing::internal::CaptureStderr();
    const int code = run_command_line(arguments, environment,
                                      {report_options, [](const Config&) { return Result<>(); }});
    errors = ::testing::internal::GetCapturedStderr();
    output = ::testing::internal::GetCapturedStdout();
    return code;
  }

  std::string directory = ::testing::TempDir() + "coracle-cli-XXXXXX";
  std::vector<std::pair<std::string, std::string>> environment;
  std::string output;
  std::string errors;
};

TEST_F(CommandLineTest, FlagsOverrideTheEnvironmentAndThatTheFile) {
  EXPECT_EQ(run({"server"}), 20) << errors;
  environment.emplace_back("CORACLE_MAX_PODS", "30");
  EXPECT_EQ(run({"start"}), 30) << errors;
  EXPECT_EQ(run({"agent", "--max-pods=40"}), 140) << errors;
}

TEST_F(CommandLineTest, WrongUseExitsWithTwoAndPrintsOnlyToStandardError) {
  const std::vector<std::string> wrong[] = {{"sevrer"},
                                            {"server", "extra"},
                                            {"server", "--no-such-flag"},
                                            {"server", "--data-dir="},
                                            {"member", "remove"},
                                            {"member", "remove", "a", "b"},
                                            {"member", "remove", "a", "-o", "json"}};
  for (const auto& arguments : wrong) {
    EXPECT_EQ(run(arguments), 2) << ::testing::PrintToString(arguments);
    EXPECT_EQ(output, "");
    EXPECT_TRUE(errors.starts_with("coracle")) << errors;
  }
}

TEST_F(CommandLineTest, StatusShowsWhyTheDaemonHasExited) {
  EXPECT_EQ(run({"server", "--max-pods=13"}), 1);
  EXPECT_EQ(errors, "coracle server: the daemon has failed\n");
  EXPECT_EQ(run({"status"}), 1);
  EXPECT_PRED2(contains, output + errors, "the daemon has failed");
  EXPECT_EQ(run({"server"}), 20);
  EXPECT_EQ(run({"status"}), 1);
  EXPECT_FALSE(contains(output + errors, "the daemon has failed"));
}

TEST_F(CommandLineTest, ACommandWithoutADaemonSaysSo) {
  EXPECT_EQ(run({"member", "list"}), 1);
  EXPECT_PRED2(contains, errors, "cannot connect to a daemon");
}

TEST_F(CommandLineTest, HelpNamesEachFormAndRunsNothing) {
  for (const Verb& verb : verbs()) {
    EXPECT_EQ(run({std::string(verb.name), "--no-such-flag", "--help"}), 0) << verb.name;
    for (const Form& form : verb.forms)
      EXPECT_PRED2(contains, output, synopsis(form));
  }
}

}  // namespace
}  // namespace coracle::cli
