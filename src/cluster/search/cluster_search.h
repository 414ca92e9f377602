// SPDX-License-Identifier: GPL-2.0-or-later
// Broadcasts a SearchQuery, sends it to hosts beyond the link, and judges the answers.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "base/callback.h"
#include "cluster/host.h"
#include "cluster/search/search_message.h"
#include "config/config.h"
#include "port/datagrams.h"

namespace coracle::cluster {

struct FoundCluster {
  port::Endpoint server;  // its API
  Relation relation = Relation::kHasToken;
  uint64_t member = 0;
  bool is_proven = false;    // it holds this device's token, or its CA's key
  bool is_deferred = false;  // this server is in use, and joins it only on request
};

struct SearchOptions {
  uint64_t cluster = 0;  // and member and the CA's key, if this server has a store
  uint64_t member = 0;
  std::string ca_key_pem = {};
  std::vector<std::string> hosts = {};  // asked directly
};

class ClusterSearch final : port::DatagramEvents, port::Alarm {
 public:
  // Once for each start(); at once if the answer leaves no doubt.
  using EndCallback = Callback<const std::optional<FoundCluster>&>;

  ClusterSearch(Host host,
                port::DatagramNetwork& network,
                const Config& config,
                EndCallback on_end);

  // Does nothing while a search is under way.
  void start(SearchOptions options);

 private:
  void on_datagram(std::string_view bytes, const port::Endpoint& from) override;
  void on_alarm(port::Timer& timer) override;
  void send_query();
  void finish();

  Host host_;
  port::DatagramNetwork& network_;
  const Config& config_;
  EndCallback on_end_;
  std::unique_ptr<port::Timer> timer_;
  std::unique_ptr<port::Datagrams> socket_;
  SearchOptions options_;
  SearchQuery query_;
  std::string token_secret_;
  size_t sent_ = 0;
  bool has_namesake_ = false;
  std::optional<FoundCluster> best_;
};

}  // namespace coracle::cluster
