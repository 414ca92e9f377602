// SPDX-License-Identifier: GPL-2.0-or-later
// The token that the first server is started with is on the card of every agent of a fleet, so it
// admits servers only during the cluster's first day. That day is counted in running time, because
// the clock of a new device jumps by years, and a cluster may lie in a box before it is installed.
#pragma once

#include "api/client.h"
#include "api/writer.h"
#include "cluster/tokens/bootstrap_token.h"
#include "config/config.h"
#include "port/clock.h"

namespace coracle::cluster {

inline constexpr std::string_view kFirstTokenDescription = "from --token of the first server";

// Those of the options `token` and `server-token`. With the second, the first admits no server.
Result<std::vector<BootstrapToken>> first_tokens(const Config& config);

// It runs on the leader, counts the minutes down in the token's Secret, and then changes its role.
class FirstTokenWindow final {
 public:
  FirstTokenWindow(api::Client& client, port::Clock& clock);
  FirstTokenWindow(const FirstTokenWindow&) = delete;
  FirstTokenWindow& operator=(const FirstTokenWindow&) = delete;

 private:
  void on_change(const api::Change& change);
  void count_down();

  api::Client& client_;
  port::Clock& clock_;
  std::optional<Mono> counted_until_;  // unset: no token is being counted down
  api::Writer writer_{
      client_, clock_, {{seconds(5), seconds(5)}}, {this, &FirstTokenWindow::count_down}};
  Handle subscription_;
};

}  // namespace coracle::cluster
