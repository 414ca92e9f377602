// SPDX-License-Identifier: GPL-2.0-or-later
// The device that `coracle node retire` takes out of the cluster, and what its steps share.
#pragma once

#include <optional>
#include <string>

#include "config/config.h"
#include "storage/cli/volume_api.h"

namespace coracle::cli {

struct Retirement {
  VolumeApi& api;
  const Config& config;
  std::string name;
  std::optional<Duration> timeout;  // of each wait; unset: none
  Document node = {};               // null without a Node
  bool is_member = false;
  bool is_up = false;  // Its Node is Ready, or it answers as a member.

  std::string node_path() const { return "/api/v1/nodes/" + http::percent_encode(name); }
  bool is_overdue(Mono start) const {
    return timeout && api.machine().clock().now() - start > *timeout;
  }
};

// retirement_checks.cc. These change nothing. The first also fills in is_member and is_up.
Result<> check_quorum(Retirement& retirement);
// Returns the claims that --force gives up, a line for each.
Result<std::string> check_claims(const Retirement& retirement);
// Refuses if the kubeconfig in use is a copy of that server's, which is revoked with it.
Result<> check_own_certificate(ApiSession& session, const std::string& name);

// drain.cc. The first refuses Pods that nothing would replace.
Result<> check_pods(const Retirement& retirement);
Result<> drain(Retirement& retirement);  // It clears is_up if the node fails meanwhile.

}  // namespace coracle::cli
