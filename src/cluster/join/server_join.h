// SPDX-License-Identifier: GPL-2.0-or-later
// How a device becomes a server of a cluster: what it is given, and how that survives a power cut
// at any point before its store has been opened for the first time.
#pragma once

#include <optional>
#include <string>

#include "base/result.h"
#include "cluster/host.h"
#include "cluster/identity.h"
#include "cluster/join.h"
#include "config/config.h"
#include "config/layout.h"
#include "pki/certificate.h"
#include "store/store.h"

namespace coracle::cluster {

// All that servers share. Goes only over a connection that the token vouched for.
struct Welcome {
  SharedKeys keys;
  std::string secrets_keys;  // store/disk/vault.h
  store::Joining joining;
};
std::string welcome_text(const Welcome& welcome);  // JSON
Result<Welcome> read_welcome(json::Node from);

enum class ServerStart : uint8_t {
  kCreate,  // a new cluster
  kJoin,
  kResumeJoin,  // It was admitted, and has not opened its store yet.
  kReopen,
};
// What the options and the data directory ask for. It repairs the file of the cluster's networks.
Result<ServerStart> plan_server_start(port::Disk& disk, const Config& config);

// A new server does not know the cluster's family yet, so it also offers the addresses of `ip6`.
Application server_application(const Layout& layout, const Layout* ip6 = nullptr);
// The same with a key, after the checks that must come before a token is used up.
Result<Application> prepare_server_join(Host machine, const Config& config);
// The answer to it, so that the next load_membership() finds it, whatever happens in between.
Result<> keep_welcome(port::Disk& disk, const Config& config, const std::string& text);

// Puts the cluster's networks into `config`. After a join it installs the cluster's keys, and
// returns the member to open the store as.
Result<std::optional<store::Joining>> load_membership(Host machine, Config& config);
// The store was opened: from now on it knows who it is, and the networks are settled.
Result<> finish_joining(port::Disk& disk, const Config& config);

// Whether keys that are missing may be created: not over the state of a cluster, unless asked.
Creation key_creation(port::Disk& disk, const Config& config);

// A server stays where it is whatever it is told to join; who means another cluster is told so.
Result<> check_same_cluster(const Config& config, const Identity& identity);

// Who is told to join and has founded a cluster before would otherwise stay alone without a word.
Result<> check_wish_to_join(store::Store& store, port::Disk& disk, const Config& config);

}  // namespace coracle::cluster
