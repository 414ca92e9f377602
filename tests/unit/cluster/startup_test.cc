// SPDX-License-Identifier: GPL-2.0-or-later
// The node name and the options of a daemon that starts.
#include <gtest/gtest.h>

#include "base/bytes.h"
#include "cluster/agent_identity.h"
#include "cluster/identity.h"
#include "cluster/join_addresses.h"
#include "cluster/startup/admin_kubeconfig.h"
#include "cluster/startup/node_name.h"
#include "cluster/startup/startup_options.h"
#include "config/layout.h"
#include "config/node_taints.h"
#include "port/sim/world.h"
#include "tests/unit/node/fakes.h"

namespace coracle::cluster {
namespace {

struct StartupTest : ::testing::Test {
  StartupTest() { configure(""); }
  void write(const std::string& path, std::string_view text) {
    ASSERT_TRUE(disk.make_directories(path.substr(0, path.rfind('/')), 0755));
    ASSERT_TRUE(disk.write_file(path, text, 0600));
  }
  void configure(std::string_view yaml) {
    write("/boot/coracle.yaml", yaml);
    config = read_arguments({}, kServer | kAgent, {}, disk)->config;
    ASSERT_TRUE(disk.make_directories(config.data_dir));
  }
  // The error, or the role.
  std::string start(std::string_view yaml, std::string_view command = "start") {
    configure(yaml);
    const Result<> resolved = resolve_startup_options(
        command, config, disk, [](Config&, port::Disk&) { return Result<>(); });
    return resolved ? config.role : resolved.error().message;
  }
  std::string name_on(std::string_view host, std::string_view hardware_id) {
    write("/proc/sys/kernel/hostname", join({host, "\n"}));
    chosen = config;
    const Result<> named = choose_node_name(chosen, hardware_id, disk, random);
    return named ? chosen.node_name : named.error().message;
  }
  void save_name(const std::string& name) {
    Config named = config;
    named.node_name = name;
    save_node_name(disk, named);
  }
  void become_server() {
    write(config.data_dir + "/store/state.db", "x");
    write(config.data_dir + "/networks.json", "{}");
  }

  port_sim::World world{5};
  port::Disk& disk = world.machine().disk();
  port::Random& random = world.machine().random();
  Config config;
  Config chosen;
};

TEST_F(StartupTest, AGenericHostNameGetsASuffixFromTheHardware) {
  EXPECT_EQ(name_on("Shop-17", "a"), "shop-17");
  EXPECT_EQ(name_on("buildroot", "a"), "buildroot-ca978112");  // of SHA-256
  EXPECT_EQ(name_on("raspberrypi", "b"), "raspberrypi-3e23e816");
  for (const char* unset : {"(none)", "localhost", ""})
    EXPECT_EQ(name_on(unset, "a"), "node-ca978112");
}

TEST_F(StartupTest, OnlyTheHostNameOfANewDeviceHasAFallback) {
  EXPECT_EQ(name_on("kiosk", "a"), "kiosk");
  EXPECT_EQ(chosen.fallback_node_name, "kiosk-ca978112");
  save_name("kiosk-ca978112");
  EXPECT_EQ(name_on("kiosk", "a"), "kiosk-ca978112");
  config.node_name = "kiosk";
  EXPECT_EQ(name_on("kiosk", "b"), "kiosk");
  EXPECT_EQ(chosen.fallback_node_name, "");
}

TEST_F(StartupTest, ADeviceThatRestartsDuringItsFirstJoinKeepsItsFallback) {
  save_name("kiosk");
  write(config.data_dir + "/joining.key", "kiosk\n");
  ASSERT_TRUE(disk.make_directories(config.data_dir + "/pods"));  // for static Pods
  EXPECT_EQ(name_on("kiosk", "a"), "kiosk");
  EXPECT_EQ(chosen.fallback_node_name, "kiosk-ca978112");
}

TEST_F(StartupTest, AnyHostNameGivesAValidName) {
  EXPECT_EQ(name_on("_My_Board", "a"), "my-board-ca978112");
  EXPECT_EQ(name_on("__", "a"), "node-ca978112");
  EXPECT_EQ(name_on(std::string(64, 'x'), "a"), std::string(54, 'x') + "-ca978112");
}

TEST_F(StartupTest, ATokenOfAnExistingClusterWithoutJoinCausesAWarning) {
  const std::string token = "token: C1." + std::string(26, 'a') + ".abcdef.0123456789abcdef\n";
  ASSERT_EQ(start(token), "server");
  ASSERT_EQ(config.warnings.size(), 1u);
  EXPECT_TRUE(config.warnings[0].starts_with("the token is of an existing cluster"));
  for (const std::string& yaml :
       {token + "join: gw1", std::string("token: abcdef.0123456789abcdef")}) {
    ASSERT_EQ(start(yaml), "server");
    EXPECT_TRUE(config.warnings.empty()) << yaml;
  }
}

TEST_F(StartupTest, ARandomSuffixIsKeptWhileTheDeviceJoins) {
  const std::string first = name_on("buildroot", "");
  EXPECT_NE(name_on("buildroot", ""), first);
  save_name(first);
  EXPECT_EQ(name_on("buildroot", ""), first);
}

TEST_F(StartupTest, ANameBindsOnlyADeviceThatHasRun) {
  save_name(name_on("buildroot", "a"));
  EXPECT_EQ(name_on("buildroot", "b"), "buildroot-3e23e816");
  become_server();
  EXPECT_EQ(name_on("shop-17", "b"), "buildroot-ca978112");
  config.node_name = "chosen";
  EXPECT_EQ(name_on("shop-17", "b"), "chosen");
}

TEST_F(StartupTest, AServerWithoutTheFileKeepsTheNameInItsCertificate) {
  become_server();
  EXPECT_EQ(name_on("buildroot", "a"), "buildroot");
  node::FakeLinks links;
  const Layout layout = *make_layout(config, disk, links);
  const IdentityOptions options{config.data_dir + "/pki", layout.server_names,
                                layout.server_addresses, seconds(1000)};
  ASSERT_TRUE(load_or_make_identity(options, disk, random, Wall{} + seconds(2'000'000'000)));
  write(config.data_dir + "/node.json", R"({"name":"damaged","checksum":"1"})");
  for (const char* host : {"buildroot", "shop-17", "localhost"})
    EXPECT_EQ(name_on(host, "a"), "buildroot");
}

TEST_F(StartupTest, ANameThatWasReadAsANumberIsRefused) {
  config.node_name = "0042";
  EXPECT_EQ(name_on("gw", ""), "0042");
  become_server();
  save_name("34");
  const Result<> named = choose_node_name(config, "", disk, random);
  ASSERT_FALSE(named);
  EXPECT_TRUE(named.error().message.ends_with("write `node-name: \"34\"`"));
}

TEST_F(StartupTest, TheRoleComesFromTheOptionOrTheData) {
  EXPECT_EQ(start("# no options"), "server");
  for (const std::string& unsaved :
       {std::string(), std::string("\xEF\xBB\xBF\r\n"), std::string(99, '\0')})
    EXPECT_TRUE(start(unsaved).starts_with("/boot/coracle.yaml is empty"));
  EXPECT_EQ(start("role: agent"), "agent");
  EXPECT_EQ(start("role: worker"), "role: invalid value \"worker\": expected server or agent");
  EXPECT_TRUE(start("role: agent", "server").starts_with("the role is agent, but the command"));
  write(agent_identity_path(config.data_dir), "{}");
  EXPECT_EQ(start(""), "agent");
  become_server();
  EXPECT_EQ(start(""), "server");
}

TEST_F(StartupTest, AnUnknownKeyStopsOnlyTheFirstStart) {
  EXPECT_NE(start("from-the-future: 1").find("unknown key"), std::string::npos);
  become_server();
  EXPECT_EQ(start("from-the-future: 1"), "server");
  EXPECT_EQ(config.skipped.size(), 1u);
}

TEST_F(StartupTest, AKeyOfAnotherCommandIsNamed) {
  EXPECT_EQ(start("role: agent\nmax-store-size: 1Gi\nttl: 1h\nmax-pods: 9"), "agent");
  ASSERT_EQ(config.warnings.size(), 2u);
  EXPECT_EQ(
      config.warnings[0],
      "/boot/coracle.yaml: \"max-store-size\" has no effect on `coracle agent`; it is for servers");
}

TEST_F(StartupTest, AKeyOfTheSupervisorGivesNoWarning) {
  for (const std::string role : {"agent", "server"}) {
    EXPECT_EQ(start("role: " + role + "\nlog-file: /var/log/coracle.log"), role);
    EXPECT_EQ(config.warnings, std::vector<std::string>());
  }
}

TEST_F(StartupTest, TheKeyServerJoinsUnlessItNamesThisServer) {
  start("server: https://gw1:6443\ntoken: x\ntls-san: [gw1]");
  EXPECT_EQ(config.join, "https://gw1:6443");
  EXPECT_TRUE(start("server: https://gw1:6443\ntls-san: [gw1]")
                  .starts_with("server: joining https://gw1:6443 needs a token"));
  EXPECT_TRUE(start("server: http://gw1").starts_with("server: invalid URL"));
  become_server();
  EXPECT_EQ(start("server: https://gw1:6443\ntoken: x"), "server");
  EXPECT_EQ(config.join, "");
  EXPECT_EQ(config.skipped.size(), 1u);
  start("server: https://gw1:6443");
  EXPECT_EQ(config.skipped.size(), 1u);
  start("server: https://gw1:6443\ntoken: x\ntls-san: [gw1]");
  EXPECT_TRUE(config.join.empty() && config.skipped.empty());
}

TEST_F(StartupTest, ATokenFileIsReadAsEditorsSaveIt) {
  using namespace std::string_view_literals;
  for (const std::string_view text : {"ab"sv,
                                      "\xEF\xBB\xBF"
                                      "ab\r\n"sv,
                                      "\xEF\xBB\xBF# site 4\n\n ab \n"sv}) {
    write("/boot/token", text);
    EXPECT_EQ(start("token-file: /boot/token"), "server");
    EXPECT_EQ(config.token, "ab");
  }
  write("/boot/token", "\xFF\xFEx\0"sv);
  EXPECT_EQ(start("token-file: /boot/token"),
            "token-file: /boot/token: the text is not UTF-8; save it as UTF-8");
  write("/boot/token", "\n");
  EXPECT_EQ(start("token-file: /boot/token"),
            "token-file: /boot/token must have one line, the join token");
  EXPECT_TRUE(start("token-file: /absent").starts_with("token-file: "));
  become_server();
  EXPECT_EQ(start("token-file: /absent"), "server");
}

TEST_F(StartupTest, TheKubeconfigModeIsOctal) {
  for (const char* text : {"644", "0644", "0o644"}) {
    config.write_kubeconfig_mode = text;
    EXPECT_EQ(*kubeconfig_mode(config), 0644u);
  }
  for (const char* text : {"rw", "648", "4644", "044", "-1"}) {
    config.write_kubeconfig_mode = text;
    EXPECT_FALSE(kubeconfig_mode(config)) << text;
  }
}

TEST(NodeTaints, AreWrittenAsForTheKubelet) {
  EXPECT_EQ(*node_taints_json({}), "");
  EXPECT_EQ(
      *node_taints_json({"a/b=c:NoExecute,d:NoSchedule"}),
      R"([{"key":"a/b","value":"c","effect":"NoExecute"},{"key":"d","effect":"NoSchedule"}])");
  for (const char* text :
       {"a", "a=b", "a:Never", ":NoSchedule", "a=b c:NoSchedule", "a=1:NoExecute,a:NoExecute"})
    EXPECT_FALSE(node_taints_json({text})) << text;
}

TEST(JoinAddresses, AreAddressesNamesAndUrls) {
  const auto servers = parse_join_addresses(
      "192.0.2.1, GW2.example.net:7443,https://gw3/,fd00::1,https://[FD00::2]:7");
  ASSERT_TRUE(servers);
  std::string text;
  for (const port::Endpoint& server : *servers)
    text += endpoint_text(server) + " ";
  EXPECT_EQ(text, "192.0.2.1:6443 gw2.example.net:7443 gw3:6443 [fd00::1]:6443 [fd00::2]:7 ");
  for (const char* bad :
       {"", "gw1,", "192.0.2", "192.0.2.300", "gw1:0", "http://gw1", "gw 1", "[fd00::1"})
    EXPECT_FALSE(parse_join_addresses(bad)) << bad;
}

}  // namespace
}  // namespace coracle::cluster
