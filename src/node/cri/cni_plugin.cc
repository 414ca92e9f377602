// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/cri/cni_plugin.h"

#include "base/bytes.h"

namespace coracle::node {

namespace {

constexpr std::string_view kNetworkConfig =
    R"({"cniVersion": "0.4.0", "name": "coracle", "plugins": [{"type": "coracle"}]})"
    "\n";

constexpr std::string_view kPluginBody = R"(
cat > /dev/null
case $CNI_COMMAND in
  VERSION) echo '{"cniVersion": "0.4.0", "supportedVersions": ["0.4.0"]}' ;;
  ADD)
    uid=${CNI_ARGS##*K8S_POD_UID=}
    pod=$pods/${uid%%;*}
    if cat "$pod/cni.json" 2> /dev/null; then
      printf %s "$CNI_NETNS" > "$pod/sandbox/netns"
      exit 0
    fi
    echo '{"cniVersion": "0.4.0", "code": 100, "msg": "this is not a Pod of Coracle"}'
    exit 1 ;;
esac
)";

std::string shell_word(std::string_view text) {
  std::string word = "'";
  for (const char c : text)
    word += c == '\'' ? std::string("'\\''") : std::string(1, c);
  return word + "'";
}

// It is not synced: a file that a power cut has damaged is written again at the next start.
Result<> install_file(port::Disk& disk,
                      std::string_view directory,
                      std::string_view name,
                      std::string_view text,
                      uint32_t mode) {
  const std::string path = join({directory, "/", name});
  const Result<std::string> present = disk.read_file(path);
  if (present && *present == text) return {};
  TRY(disk.make_directories(std::string(directory), 0755));
  TRY(disk.write_file(path + ".new", text, mode));
  return disk.rename(path + ".new", path);
}

}  // namespace

CniDirectories cni_directories(json::Node settings) {
  std::string_view programs = settings["binDir"].string();
  if (programs.empty()) programs = settings["binDirs"].first().string("/opt/cni/bin");
  return {std::string(programs), std::string(settings["confDir"].string("/etc/cni/net.d"))};
}

Result<> install_cni_plugin(port::Disk& disk,
                            const CniDirectories& directories,
                            const std::string& run_directory) {
  const std::string plugin =
      join({"#!/bin/sh\n# Written by coracle: reports the address that the node gave to a Pod.\n",
            "pods=", shell_word(run_directory + "/pods"), kPluginBody});
  TRY(install_file(disk, directories.programs, "coracle", plugin, 0755));
  return install_file(disk, directories.configuration, "00-coracle.conflist", kNetworkConfig, 0644);
}

std::string cni_network_namespace(port::Disk& disk, const std::string& pod_run_directory) {
  Result<std::string> path = disk.read_file(pod_run_directory + "/sandbox/netns", 4096);
  return path ? std::move(*path) : std::string();
}

Result<> save_cni_result(port::Disk& disk,
                         const std::string& pod_run_directory,
                         const std::vector<port::PodAddress>& addresses) {
  json::Tree tree;
  const json::Node result = tree.make_object();
  result.set("cniVersion", "0.4.0");
  result.array("interfaces").append_object().set("name", "eth0");
  for (const port::PodAddress& each : addresses) {
    const json::Node ip = result.array("ips").append_object();
    ip.set("version", each.address.is_ip6() ? "6" : "4");
    ip.set("address", each.address.text());
    ip.set("gateway", each.gateway.text());
    ip.set("interface", 0);
  }
  return disk.write_file(pod_run_directory + "/cni.json", json::write(result), 0600);
}

}  // namespace coracle::node
