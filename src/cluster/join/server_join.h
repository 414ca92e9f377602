// SPDX-License-Identifier: GPL-2.0-or-later
// How a device becomes a server of a cluster: what it is given, and how that survives a power cut
// at any point before its store has been opened for the first time.
#pragma once

#include <optional>
#include <string>

#include "base/result.h"
#include "cluster/host.h"
#include "cluster/identity.h"
#include "cluster/join/join.h"
#include "config/config.h"
#include "config/layout.h"
#include "pki/certificate.h"
#include "store/store.h"

namespace coracle::cluster {

// Below the data directory; made and kept by the store (store/disk/vault.h).
inline constexpr const char* kSecretsKeyFile = "/pki/secrets.key";

// All that servers share. Goes only over a connection that the token vouched for.
struct Welcome {
  SharedKeys keys;
  std::string secrets_keys;  // store/disk/vault.h
  store::Joining joining;
};
std::string welcome_text(const Welcome& welcome);  // JSON
Result<Welcome> read_welcome(json::Node from);

Application server_application(const Layout& layout);
// The answer to it, so that the next join_as_server() finds it, whatever happens in between.
Result<> keep_welcome(port::Disk& disk, const Config& config, const std::string& text);

// Joins if the configuration says so and this device has not; then the member to open the store as.
// Once this device is in a cluster, it also repairs the files that come from there, and puts the
// cluster's networks into `config`.
Result<std::optional<store::Joining>> join_as_server(Host machine, Config& config);
// The store was opened: from now on it knows who it is, and the networks are settled.
Result<> finish_joining(port::Disk& disk, const Config& config);

// Whether keys that are missing may be created: not over the state of a cluster, unless asked.
Creation key_creation(port::Disk& disk, const Config& config);

// A server stays where it is whatever it is told to join; who means another cluster is told so.
Result<> check_same_cluster(const Config& config, const Identity& identity);

// Who is told to join and has founded a cluster before would otherwise stay alone without a word.
Result<> check_wish_to_join(store::Store& store, port::Disk& disk, const Config& config);

}  // namespace coracle::cluster
