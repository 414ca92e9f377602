// SPDX-License-Identifier: GPL-2.0-or-later
// Keeps a server that was restored without --force from stopping a cluster that has a quorum.
//
// A former server of any release fences itself as soon as it sees the restored one's certificate on
// the peer port. The guard therefore admits no such connection, in either direction, until that
// host's API has shown for a while that it has no quorum, and the servers that cannot be asked are
// too few for one. If one has a quorum, none is ever admitted. The restored server then stops,
// unless it is in use itself (former_servers.h).
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "cluster/recovery/former_servers.h"
#include "cluster/recovery/quorum_probe.h"

namespace coracle::cluster {

class RestoreGuard final : port::Alarm {
 public:
  struct Context {
    Host host;
    store::Membership& membership;
    const Identity& identity;
    std::string directory;  // of the store
    std::string node_name;
    std::vector<Ip> own_addresses;
    uint16_t api_port;  // assumed for hosts that the backup does not list
  };
  RestoreGuard(Context context, const UnconfirmedRestore& restore, Callback<Error> on_stop);
  RestoreGuard(const RestoreGuard&) = delete;
  RestoreGuard& operator=(const RestoreGuard&) = delete;

  // `is_former` says that the host is dialed as a former member. A refusal starts a probe.
  bool may_connect(const std::string& host, bool is_former);

 private:
  struct Candidate {
    port::Endpoint server;
    bool is_listed = true;  // False: it has only called this server.
    std::optional<Mono> unready_since = {};
    bool is_admitted = false;
  };

  bool is_member(const std::string& host) const;
  void on_standing();
  void on_node_alive(std::string_view node);
  void note_in_use();
  void on_alarm(port::Timer& timer) override;
  void on_probed(const std::string& with_quorum);
  void admit_servers_without_quorum(Mono now);
  void on_former_quorum(const std::string& server);

  Context context_;
  Callback<Error> on_stop_;
  std::vector<Candidate> candidates_;
  bool has_seen_quorum_;
  bool is_in_use_;
  bool has_asked_for_force_ = false;
  bool is_probing_ = false;
  const Mono started_;
  Mono next_probe_;
  QuorumProbe probe_;
  std::unique_ptr<port::Timer> timer_;
  port::JobHandle writes_;
  Handle subscription_;
};

}  // namespace coracle::cluster
