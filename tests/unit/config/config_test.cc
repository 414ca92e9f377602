// SPDX-License-Identifier: GPL-2.0-or-later
#include "config/config.h"

#include <gtest/gtest.h>

#include "base/bytes.h"
#include "port/sim/world.h"

namespace coracle {
namespace {

struct ConfigTest : ::testing::Test {
  std::string refusal(std::vector<std::string> arguments, uint32_t command) {
    const auto read = read_arguments(arguments, command, {}, world.machine().disk());
    return read ? "" : read.error().message;
  }
  port_sim::World world{1};
};

TEST_F(ConfigTest, K3sHintsSayWhatIsLostAndWhatIsBuiltIn) {
  EXPECT_NE(refusal({"--vpn-auth-file=x"}, kServer).find("NOT encrypted"), std::string::npos);
  EXPECT_NE(refusal({"--embedded-registry"}, kServer).find("nodes share images"),
            std::string::npos);
}

TEST_F(ConfigTest, EveryOptionIsAFlagOfTheCommandsThatReadIt) {
  for (const Option& option : options()) {
    const std::vector<std::string> arguments = {join({"--", option.name}),
                                                option.type == OptionType::kNumber ? "1" : "x"};
    EXPECT_NE(option.commands, 0) << option.name;
    for (uint32_t command = 1; command <= kVolumeCommand; command <<= 1) {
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

struct ConfigFilesTest : ConfigTest {
  void write(const std::string& path, std::string_view text) {
    ASSERT_TRUE(disk.make_directories(path.substr(0, path.rfind('/')), 0755));
    ASSERT_TRUE(disk.write_file(path, text, 0600));
  }
  Config read(uint32_t command,
              const std::vector<std::string>& flags = {},
              Environment environment = {}) {
    Result<Arguments> arguments = read_arguments(flags, command, environment, disk);
    EXPECT_TRUE(arguments) << arguments.error().message;
    return arguments ? arguments->config : Config();
  }
  using Texts = std::vector<std::string>;
  port::Disk& disk = world.machine().disk();
  const std::string main = "/etc/coracle/config.yaml";
  const std::string boot = "/boot/coracle.yaml";
};

TEST_F(ConfigFilesTest, ProvisioningIsBetweenTheFilesAndTheEnvironment) {
  write(main, "port: 1\nmax-pods: 1\nbridge: a\ntiming: a\nnode-name: a");
  write(boot, "max-pods: 2\nbridge: b\ntiming: b\nnode-name: b");
  write("/proc/cmdline",
        "ro coracle.bridge=c coracle.timing=c coracle.node_name=c xcoracle.port=3\n");
  const std::pair<std::string, std::string> environment[] = {{"CORACLE_TIMING", "d"},
                                                             {"CORACLE_NODE_NAME", "d"}};
  const Config config = read(kServer, {"--node-name=e"}, environment);
  EXPECT_EQ(config.port, 1);
  EXPECT_EQ(config.max_pods, 2);
  EXPECT_EQ(config.bridge, "c");
  EXPECT_EQ(config.timing, "d");
  EXPECT_EQ(config.node_name, "e");
  EXPECT_EQ(config.skipped, Texts());
}

TEST_F(ConfigFilesTest, BothProvisioningSourcesCanBeMovedOrTurnedOff) {
  write(main, "boot-config: /boot/firmware/coracle.yaml");
  write(boot, "port: 1");
  write("/boot/firmware/coracle.yaml", "port: 2");
  write("/proc/cmdline", "coracle.max-pods=1");
  write("/tmp/words", "coracle.max-pods=2");
  EXPECT_EQ(read(kServer).port, 2);
  EXPECT_EQ(read(kServer, {"--boot-config="}).port, 6443);
  EXPECT_EQ(read(kServer, {"--kernel-cmdline=/tmp/words"}).max_pods, 2);
  EXPECT_EQ(read(kServer, {"--kernel-cmdline="}).max_pods, 64);
}

TEST_F(ConfigFilesTest, TheKernelCommandLineHasQuotesAndLists) {
  write(main, "node-label: [old=1]\njoin: old");
  write("/proc/cmdline",
        "a=\"coracle.port=1 b\" coracle.node-label=a=1,b=2\tcoracle.node-label=c=3 "
        "coracle.backup-dir=\"/my disk\" \"coracle.bridge=x y\" coracle.join=gw1 "
        "coracle.join=gw2,gw3 coracle.tokn=x");
  const Config config = read(kServer);
  EXPECT_EQ(config.port, 6443);
  EXPECT_EQ(config.node_label, (Texts{"a=1", "b=2", "c=3"}));
  EXPECT_EQ(config.backup_dir, "/my disk");
  EXPECT_EQ(config.bridge, "x y");
  EXPECT_EQ(config.join, "gw1,gw2,gw3");
  EXPECT_EQ(config.skipped, Texts{"/proc/cmdline: unknown key \"tokn\"; did you mean \"token\"?"});
  write("/proc/cmdline", "coracle.join");
  EXPECT_EQ(refusal({}, kServer), "/proc/cmdline: coracle.join needs a value: coracle.join=VALUE");
}

TEST_F(ConfigFilesTest, ATextKeepsItsSpellingAndANumberIsYaml) {
  write(
      main,
      "node-name: 0042\nbridge: no\nwrite-kubeconfig-mode: 0644\ntls-san: [1.10]\nmax-pods: 0x10");
  const Config config = read(kServer);
  EXPECT_EQ(config.node_name, "0042");
  EXPECT_EQ(config.bridge, "no");
  EXPECT_EQ(config.write_kubeconfig_mode, "0644");
  EXPECT_EQ(config.tls_san, Texts{"1.10"});
  EXPECT_EQ(config.max_pods, 16);
}

TEST_F(ConfigFilesTest, ASwitchIsSetInEverySource) {
  for (const char* text : {"disable-agent: true", "disable-agent: yes", "disable-agent: 'true'"}) {
    write(main, text);
    EXPECT_TRUE(read(kServer).disable_agent) << text;
  }
  write(boot, "disable-agent: false");
  EXPECT_FALSE(read(kServer).disable_agent);
  write("/proc/cmdline", "coracle.disable-agent");
  EXPECT_TRUE(read(kServer).disable_agent);
  write(boot, "disable-agent: perhaps");
  EXPECT_TRUE(refusal({}, kServer).ends_with("expected true or false"));
}

TEST_F(ConfigFilesTest, ListsAreReplacedOrAddedTo) {
  write(main, "node-label: [a=1]\ntls-san: [a]\njoin: [gw1, gw2]");
  write(boot, "node-label+: b=2\ntls-san:\n");
  EXPECT_EQ(read(kServer).node_label, (Texts{"a=1", "b=2"}));
  EXPECT_EQ(read(kServer).tls_san, Texts());
  EXPECT_EQ(read(kServer).join, "gw1,gw2");
  EXPECT_EQ(read(kServer, {"--join=gw3", "--join=gw4"}).join, "gw3,gw4");
  write(boot, "join:\n");
  EXPECT_EQ(refusal({}, kServer), boot + ": join: invalid value: expected a list of strings");
}

TEST_F(ConfigFilesTest, TheLaterOfTokenAndTokenFileWins) {
  write(main, "token-file: /token");
  EXPECT_EQ(read(kAgent).token_file, "/token");
  EXPECT_EQ(read(kAgent, {"--token=x"}).token_file, "");
  write(main, "token: x");
  EXPECT_EQ(read(kAgent, {"--token-file=/token"}).token, "");
}

TEST_F(ConfigFilesTest, TheProvisionedRoleIsNotThatOfNewTokens) {
  write(boot, "role: server");
  EXPECT_EQ(read(kServer | kAgent).role, "server");
  EXPECT_EQ(read(kToken).role, "agent");
  write(main, "role: server");
  EXPECT_EQ(read(kToken).role, "server");
  EXPECT_EQ(read(kToken).warnings.size(), 1u);
  EXPECT_EQ(read(kToken, {"--role=server"}).warnings, Texts());
}

TEST_F(ConfigFilesTest, KeysThatCannotBeUsedAreCollected) {
  write(main, "prot: 1\ncluster-reset: true\netcd-snapshot-dir: /x\nflannel-conf: /x\nmax-pods: 3");
  write("/boot/coracle.yaml.txt", "role: agent");
  const Config config = read(kServer);
  EXPECT_EQ(config.max_pods, 3);
  EXPECT_FALSE(config.cluster_reset);
  ASSERT_EQ(config.skipped.size(), 5u);
  EXPECT_TRUE(config.skipped[2].ends_with("an option of k3s: use `backup-dir`"));
  EXPECT_NE(config.skipped[3].find("VXLAN"), std::string::npos);
  EXPECT_EQ(config.skipped[4], boot + ".txt is not read: rename it to " + boot);
  EXPECT_TRUE(refusal({"--https-listen-port=1"}, kServer).ends_with("use `port`"));
}

TEST_F(ConfigFilesTest, FlannelBackendSelectsEncryptionButNeverOverridesIt) {
  write(main, "flannel-backend: wireguard-native");
  EXPECT_EQ(read(kServer).pod_encryption, "wireguard");
  write(main, "pod-encryption: wireguard\nflannel-backend: vxlan");
  EXPECT_EQ(read(kServer).pod_encryption, "wireguard");
  write(main, "pod-encryption: none\nflannel-backend: wireguard-native");
  EXPECT_EQ(read(kServer).skipped.size(), 1u);
  write(main, "flannel-backend: ipsec");
  const Config config = read(kServer);
  ASSERT_EQ(config.skipped.size(), 1u);
  EXPECT_NE(config.skipped[0].find("NOT encrypted"), std::string::npos);
}

TEST_F(ConfigFilesTest, StatusAndStopOutliveBrokenFiles) {
  write(main, "port: many\nrun-dir: /elsewhere");
  write(boot, "{");
  for (const uint32_t command : {kStatus, kStop}) {
    EXPECT_EQ(read(command).run_dir, "/elsewhere");
    EXPECT_EQ(read(command).skipped.size(), 2u);
    EXPECT_NE(refusal({"--config=/absent"}, command), "");
  }
  EXPECT_TRUE(refusal({}, kServer).starts_with(main + ": port: invalid value"));
}

TEST(Suggestion, IsGivenOnlyForWhatIsNear) {
  const std::string_view known[] = {"port", "stop", "data-dir"};
  EXPECT_EQ(suggestion("data-dri", known), "; did you mean \"data-dir\"?");
  EXPECT_EQ(suggestion("prot", known), "; did you mean \"port\"?");
  EXPECT_EQ(suggestion("foo", known), "");
}

}  // namespace
}  // namespace coracle
