// SPDX-License-Identifier: GPL-2.0-or-later
#include "cluster/recovery/node_of_server.h"

#include <algorithm>
#include <utility>

#include "api/credential_records.h"
#include "api/node_labels.h"
#include "base/bytes.h"
#include "cluster/certificate_renewal.h"
#include "cluster/member_file.h"
#include "cluster/network_files.h"
#include "cluster/node_identity.h"
#include "cluster/time/cluster_time.h"

namespace coracle::cluster {

namespace {

constexpr Duration kNodeOfServerLife = minutes(365 * 24 * 60);

Result<AgentIdentity> issue_node_identity(Host host,
                                          const Config& config,
                                          const SharedKeys& keys,
                                          Wall now) {
  pki::CertificateOptions options;
  options.common_name = join({api::kNodeUser, config.node_name});
  options.organizations = {"system:nodes", join({api::kIdentityGroup, api::kServerIdentity}),
                           std::string(api::kRestrictedLabelsGroup),
                           std::string(kApiServerSubject)};
  options.dns_names = {config.node_name};
  options.usage = pki::Usage::kServerAndClient;
  options.not_before = Wall{std::max<int64_t>(0, now.ns - kCertificateBackdate.ns)};
  options.not_after = now + kNodeOfServerLife;
  AgentIdentity identity;
  static_cast<ClusterNetworks&>(identity) = config;
  identity.node_name = config.node_name;
  identity.own = TRY(pki::issue(options, keys.current.ca, host.random()));
  identity.authority_pem = keys.current.ca.certificate_pem;
  if (const auto& rotation = keys.rotation)
    identity.authority_pem +=
        (rotation->switched ? rotation->from : rotation->to).ca.certificate_pem;
  return identity;
}

}  // namespace

Result<AgentIdentity> make_node_identity(Host host,
                                         const Config& config,
                                         const SharedKeys& keys,
                                         std::vector<port::Endpoint> servers) {
  if (servers.empty()) return fail(Code::kNotFound, "there is no other server");
  AgentIdentity identity = TRY(issue_node_identity(host, config, keys, host.clock().trusted()));
  identity.servers = std::move(servers);
  return identity;
}

Result<AgentIdentity> load_node_identity(Host host, Config config) {
  port::Disk& disk = host.disk();
  const std::optional<MemberFile> member = read_member_file(disk, config.data_dir);
  if (!member || member->others.empty()) return fail(Code::kNotFound, "there is no other server");
  TRY(load_networks(disk, config));
  const Wall now = time_without_daemon(config.data_dir, host.clock(), disk);
  const SharedKeys keys =
      TRY(load_shared_keys(config.data_dir + "/pki", Creation::kNothing, disk, host.random(), now));
  AgentIdentity identity = TRY(issue_node_identity(host, config, keys, now));
  identity.servers = member->others;
  return identity;
}

}  // namespace coracle::cluster
