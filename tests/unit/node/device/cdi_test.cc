// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/device/cdi.h"

#include <gtest/gtest.h>

#include "base/bytes.h"
#include "port/sim/world.h"

namespace coracle::node {
namespace {

class CdiTest : public testing::Test {
 protected:
  void put(const std::string& path, std::string_view edits) {
    ASSERT_TRUE(disk_.make_directories(path.substr(0, path.rfind('/')), 0755));
    const std::string text =
        join({"cdiVersion: 1.0.0\nkind: a.b/c\ncontainerEdits: {env: [ALL=1]}\n",
              "devices: [{name: 0, containerEdits: {", edits, "}}, {name: x}]"});
    ASSERT_TRUE(disk_.replace_file(path, text, 0600));
  }
  // The variables, or the error.
  std::string resolve() {
    ContainerDevices devices;
    devices.cdi.names = {"a.b/c=0", "a.b/c=x"};
    devices.cdi.directories = {"/etc/cdi", "/run/cdi"};
    const Result<> resolved = resolve_cdi_devices(disk_, devices);
    std::string text;
    for (const std::string& each : devices.cdi.environment)
      text += each + ";";
    return resolved ? text : resolved.error().message;
  }

  port_sim::World world_{1};
  port::Disk& disk_ = world_.machine().disk();
};

TEST_F(CdiTest, ALaterDirectorySettlesAConflict) {
  put("/etc/cdi/a.yaml", "env: [A=1]");
  put("/etc/cdi/a.yaml.old", "env: [A=0]");
  put("/etc/cdi/broken.json", "[");
  EXPECT_EQ(resolve(), "ALL=1;A=1;");
  put("/etc/cdi/b.yaml", "env: [A=2]");
  EXPECT_PRED_FORMAT2(testing::IsSubstring, "defined twice", resolve());
  put("/run/cdi/a.yaml", "env: [A=3]");
  EXPECT_EQ(resolve(), "ALL=1;A=3;");
}

TEST_F(CdiTest, NamesWhatIsWrong) {
  std::string many = "env: [";
  for (int i = 0; i < 5000; ++i)
    many += "A=1,";
  const std::string cases[][2] = {
      {"[", "skipped /etc/cdi/a.yaml"},
      {std::string(600'000, ' '), "skipped /etc/cdi/a.yaml"},
      {many + "]", "the limit is 4096"},
      {"netDevices: []", "\"netDevices\" is not supported"},
      {"env: [A]", "NAME=VALUE"},
      {"env: A=1", "must be a list"},
      {"additionalGids: [4294967296]", "a number from 0"},
      {"deviceNodes: [{path: dev/a}]", "absolute path"},
      {"deviceNodes: [{path: /etc/cdi}]", "not a device file"},
      {"deviceNodes: [{path: /a, type: c, major: -1}]", "a number from 0"},
      {"deviceNodes: [{path: /a, type: a}]", "invalid type"},
      {"deviceNodes: [{path: /a, permissions: x}]", "invalid permissions"},
      {"mounts: [{hostPath: /absent, containerPath: /a}]", "/absent"},
      {"hooks: [{hookName: later, path: /a}]", "invalid hookName"}};
  for (const auto& [edits, expected] : cases) {
    put("/etc/cdi/a.yaml", edits);
    EXPECT_PRED_FORMAT2(testing::IsSubstring, expected, resolve());
  }
  EXPECT_TRUE(is_cdi_device_name("nvidia.com/gpu=GPU-1:0"));
  for (const char* bad : {"", "a=b", "/a=b", "a/=b", "a/b=", "a/b", "a/b=c\n"})
    EXPECT_FALSE(is_cdi_device_name(bad)) << bad;
}

}  // namespace
}  // namespace coracle::node
