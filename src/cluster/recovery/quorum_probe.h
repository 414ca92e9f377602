// SPDX-License-Identifier: GPL-2.0-or-later
// Finds out whether servers still work, before a reset or a restore replaces their cluster.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "cluster/api_call.h"
#include "cluster/identity.h"

namespace coracle::cluster {

class QuorumProbe final : port::Alarm {
 public:
  explicit QuorumProbe(Host host) : host_(host), timer_(host.clock().timer(*this)) {}

  // Asks all servers at once for a read that needs a quorum. `done` gets the address of one that
  // serves it, or nothing if none does within a few seconds. After an error it is not called.
  Result<> start(const std::vector<port::Endpoint>& servers,
                 const Identity& identity,
                 Callback<std::string> done);
  // From now on, a server whose state has reached this version does not count.
  void ignore_versions_from(uint64_t version) { ignored_from_ = version; }

  struct Answer {
    std::string host;
    bool is_unready = false;
    uint64_t version = 0;  // of the state that it has served; 0: none
  };
  const std::vector<Answer>& answers() const { return answers_; }  // to the last probe

 private:
  struct Target {
    explicit Target(Host host) : read(host), readiness(host) {}
    port::Endpoint server;
    ApiCall read;
    ApiCall readiness;
    uint64_t version = 0;
    int read_status = 0;
    int readiness_status = 0;
  };

  void send(Target& target, ApiCall& call, std::string path, std::string query, int& status);
  std::string with_quorum() const;
  void on_alarm(port::Timer& timer) override;

  Host host_;
  std::unique_ptr<port::Timer> timer_;
  std::vector<std::unique_ptr<Target>> targets_;
  std::vector<Answer> answers_;
  uint64_t ignored_from_ = UINT64_MAX;
  size_t pending_ = 0;
  Callback<std::string> done_;
};

}  // namespace coracle::cluster
