// SPDX-License-Identifier: GPL-2.0-or-later
#include "network/api/listeners.h"

#include "api/network/pod_encryption.h"
#include "base/bytes.h"
#include "storage/api/replication.h"

namespace coracle::api {
namespace {

std::string_view listener_at(const ListenerPorts& ports,
                             const State& state,
                             std::string_view protocol,
                             int64_t port) {
  struct Row {
    std::string_view purpose;
    std::string_view protocols;
    int64_t first;
    int64_t count = 1;
  };
  const Row rows[] = {
      {"the API", "TCP", ports.is_server ? ports.api : 0},
      {"the replication between servers", "TCP UDP", ports.is_server ? kMemberPort : 0},
      {"replicated claims", "TCP", kFirstReplicationPort, kReplicatedVolumesMax},
      {"VXLAN", "UDP", ports.vxlan},
      {"the cluster DNS", "TCP UDP", kDnsListenPort},
      {"the paths of WireGuard", "UDP", kPathMessagePort},
      {"the proxy's mode", "TCP", kProxyStatusPort},
      {"logs, exec and metrics", "TCP", kAgentPort},
      {"the proxy's health", "TCP", ports.proxy_health},
  };
  for (const Row& row : rows) {
    if (row.first > 0 && port >= row.first && port < row.first + row.count &&
        has_word(row.protocols, ' ', protocol))
      return row.purpose;
  }
  bool is_wireguard = false;
  if (protocol != "UDP") return {};
  for_each(state, kNode, {}, [&](const ObjectRef& node) {
    const std::optional<WireGuardRecord> record = wireguard_record(*node);
    is_wireguard = is_wireguard || (record && record->port == port && is_encrypting(*node));
  });
  return is_wireguard ? "WireGuard" : "";
}

}  // namespace

std::string reserved_port(const ListenerPorts& ports,
                          const State& state,
                          std::string_view protocol,
                          int64_t port) {
  const std::string_view purpose = listener_at(ports, state, protocol, port);
  if (purpose.empty()) return {};
  return join({protocol, " port ", std::to_string(port), ", which Coracle uses for ", purpose});
}

}  // namespace coracle::api
