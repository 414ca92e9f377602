// SPDX-License-Identifier: GPL-2.0-or-later
#include "config/config.h"

#include <gtest/gtest.h>

#include "base/bytes.h"
#include "port/sim/world.h"

namespace coracle {
namespace {

struct ConfigTest : ::testing::Test {
  std::string refusal(std::vector<std::string> arguments, uint16_t command) {
    const auto read = read_arguments(arguments, command, {}, world.machine().disk());
    return read ? "" : read.error().message;
  }
  port_sim::World world{1};
};

TEST_F(ConfigTest, EveryOptionIsAFlagOfTheCommandsThatReadIt) {
  for (const Option& option : options()) {
    const std::vector<std::string> arguments = {join({"--", option.name}),
                                                option.type == OptionType::kNumber ? "1" : "x"};
    EXPECT_NE(option.commands, 0) << option.name;
    for (uint16_t command = 1; command <= kHelpCommand; command <<= 1) {
      const bool foreign =
          refusal(arguments, command).ends_with("is not supported by this command");
      EXPECT_EQ(foreign, (option.commands & command) == 0) << option.name << " " << command;
    }
  }
}

TEST_F(ConfigTest, AShortFlagTakesItsValueInEveryForm) {
  const std::vector<std::string> forms[] = {
      {"-o", "json"}, {"-ojson"}, {"-o=json"}, {"--output", "json"}, {"--output=json"}};
  for (const std::vector<std::string>& form : forms) {
    const auto read = read_arguments(form, kListingCommand, {}, world.machine().disk());
    ASSERT_TRUE(read) << form[0];
    EXPECT_EQ(read->config.output, "json") << form[0];
    EXPECT_TRUE(read->positional.empty()) << form[0];
  }
  EXPECT_EQ(refusal({"-o"}, kListingCommand), "flag --output (-o) needs a value");
  EXPECT_EQ(refusal({"-o="}, kListingCommand), "output: invalid value \"\": expected text|json");
  EXPECT_EQ(refusal({"-x"}, kListingCommand), "unknown flag \"-x\"");
  EXPECT_EQ(refusal({"--"}, kListingCommand), "unknown flag \"--\"");
}

TEST_F(ConfigTest, HelpIgnoresABrokenConfiguration) {
  port::Disk& disk = world.machine().disk();
  ASSERT_TRUE(disk.make_directories("/etc/coracle", 0755));
  ASSERT_TRUE(disk.write_file("/etc/coracle/config.yaml", "port: [", 0600));
  EXPECT_NE(refusal({}, kServer), "");
  EXPECT_EQ(refusal({}, kHelpCommand), "");
}

TEST_F(ConfigTest, LaterSourcesWin) {
  port::Disk& disk = world.machine().disk();
  ASSERT_TRUE(disk.make_directories("/etc/coracle/config.yaml.d", 0755));
  ASSERT_TRUE(
      disk.write_file("/etc/coracle/config.yaml", "port: 1\nmax-pods: 2\nnode-label: x=y", 0600));
  ASSERT_TRUE(disk.write_file("/etc/coracle/config.yaml.d/9.yaml", "node-label: a=b", 0600));
  const std::pair<std::string, std::string> environment[] = {{"CORACLE_PORT", "3"},
                                                             {"CORACLE_NODE_IP", "192.0.2.1"}};
  const std::vector<std::string> arguments = {"--node-ip=192.0.2.2"};
  const auto read = read_arguments(arguments, kServer, environment, disk);
  ASSERT_TRUE(read) << read.error().message;
  EXPECT_EQ(read->config.max_pods, 2);
  EXPECT_EQ(read->config.node_label, std::vector<std::string>{"a=b"});
  EXPECT_EQ(read->config.port, 3);
  EXPECT_EQ(read->config.node_ip, "192.0.2.2");
  EXPECT_EQ(read->config.timing, "flash");
}

TEST(Suggestion, IsGivenOnlyForWhatIsNear) {
  const std::string_view known[] = {"port", "stop", "data-dir"};
  EXPECT_EQ(suggestion("data-dri", known), "; did you mean \"data-dir\"?");
  EXPECT_EQ(suggestion("prot", known), "; did you mean \"port\"?");
  EXPECT_EQ(suggestion("foo", known), "");
}

}  // namespace
}  // namespace coracle
