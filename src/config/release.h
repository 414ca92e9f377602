// SPDX-License-Identifier: GPL-2.0-or-later
// Which release this is, and whom it can work with. One place says so and it is read when it is
// needed, so that tests make another release of the same program by writing over what stands behind
// the mark (tests/cluster/lib.sh).
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/result.h"

namespace coracle {

struct Release {
  char mark[16];
  char version[15];
  uint8_t protocol_version;  // the newest between servers: store/replication/transport.h
};
extern const Release kRelease;

// What it was built from, as `kubectl version` tells. The date is the commit's, so that the same
// source makes the same binary.
struct Source {
  std::string_view commit;
  std::string_view date;  // RFC 3339
};
extern const Source kSource;

// The version in /version and on the Node: "v1.36.2+coracle.0.2.0.g1a2b3c4d". What follows the plus
// sign is SemVer's build metadata, which kubectl and Helm ignore when they compare versions.
std::string kubernetes_version(std::string_view release, std::string_view commit);

// The release and its commit: "0.2.0+1a2b3c4d". Builds between two releases differ only in the
// latter.
std::string build_name();

std::string_view short_commit(std::string_view commit);

// Servers are upgraded one by one, so one that joins may be a minor release newer. It may be one
// older only if it returns to its place, as after a firmware roll-back. Agents may be up to three
// older, as kubelets may. None may be older than 0.2.
Result<> check_release(bool server, std::string_view version, bool returns = false);

}  // namespace coracle
