// SPDX-License-Identifier: GPL-2.0-or-later
#include "cluster/foreign/kubeconfig_file.h"

#include <gtest/gtest.h>

#include "base/bytes.h"
#include "port/sim/world.h"

namespace coracle::cluster {
namespace {

std::string kubeconfig_summary(std::string_view cluster, std::string_view user) {
  port_sim::World world(1);
  port::Disk& disk = world.machine().disk();
  EXPECT_TRUE(disk.make_directories("/etc"));
  EXPECT_TRUE(disk.write_file("/etc/ca", "CA", 0600));
  EXPECT_TRUE(disk.write_file("/etc/token", "from-file\r\n", 0600));
  EXPECT_TRUE(disk.write_file(
      "/etc/k",
      join({"current-context: b\ncontexts: [{name: a, context: {cluster: x}}, "
            "{name: b, context: {cluster: y, user: u}}]\n"
            "clusters: [{name: x, cluster: {}}, {name: y, cluster: {certificate-authority: ca, ",
            cluster, "}}]\nusers: [{name: u, user: {", user, "}}]\n"}),
      0600));
  const Result<Kubeconfig> config = read_kubeconfig(disk, "/etc/k");
  if (!config) return config.error().message;
  return join({config->server.host, " ", std::to_string(config->server.port), " ",
               config->server_name, " ", config->ca_pem, " ", config->token});
}

TEST(KubeconfigFile, ReadsTheCurrentContext) {
  EXPECT_EQ(kubeconfig_summary("server: 'https://api.example/'", "token: 012345.6"),
            "api.example 443 api.example CA 012345.6");
  EXPECT_EQ(kubeconfig_summary("server: 'https://[fd00::1]:6443', tls-server-name: k, "
                               "insecure-skip-tls-verify: false, certificate-authority-data: WA==",
                               "tokenFile: /etc/token"),
            "fd00::1 6443 k X from-file");
}

TEST(KubeconfigFile, TakesWhatKubectlTakes) {
  EXPECT_EQ(kubeconfig_summary("server: 'API.example:6443', insecure-skip-tls-verify: False",
                               "as-groups: [], tokenFile: absent, token: t"),
            "api.example 6443 api.example CA t");
}

TEST(KubeconfigFile, RefusesWhatItCannotDoByName) {
  EXPECT_EQ(kubeconfig_summary("server: 'https://a'", "exec: {command: aws}"),
            "kubeconfig /etc/k: exec is not supported");
  EXPECT_EQ(kubeconfig_summary("server: 'https://a', insecure-skip-tls-verify: true", ""),
            "kubeconfig /etc/k: insecure-skip-tls-verify is not supported");
  EXPECT_EQ(kubeconfig_summary("server: 'https://a/k8s'", ""),
            "kubeconfig /etc/k: invalid server \"https://a/k8s\": use https://HOST[:PORT]");
  EXPECT_EQ(kubeconfig_summary("server: 'https://a'", R"(token: "a\nb: c")"),
            "kubeconfig /etc/k: the token has white space or characters beyond ASCII");
}

}  // namespace
}  // namespace coracle::cluster
