// SPDX-License-Identifier: GPL-2.0-or-later
// Runs the static Pods of a device that has never reached a server, and so knows neither its Pod
// range nor the cluster's DNS address. It uses provisional ones until then.
// For a server that waits for its store, it also runs the Pods of the node cache.
// Destroying it stops no Pod: the real node agent adopts them, and replaces those whose addresses
// have changed.
#pragma once

#include <memory>

#include "base/subscribers.h"
#include "client/cache.h"
#include "daemon/local_node.h"
#include "daemon/platform.h"
#include "port/file_watch.h"
#include "port/jobs.h"

namespace coracle::daemon {

class StandaloneNode final : api::Client, proxy::ClusterHealth, port::FileEvents, port::Alarm {
 public:
  // Null if the data directory has Pods of a cluster, whose network must
  // stay as it is.
  static std::unique_ptr<StandaloneNode> start(Platform& machine, const Config& config);
  // It does nothing if it is destroyed within some seconds.
  static std::unique_ptr<StandaloneNode> start_from_cache(Platform& machine, const Config& config);

  node::Agent* agent() { return node_ ? node_->agent() : nullptr; }
  void on_links_changed() {
    if (node_) node_->on_links_changed();
  }

 private:
  StandaloneNode(Platform& machine, Config config);
  Result<> use_cache();
  Result<> start_node();

  const api::State& state() const override { return cache_; }
  Handle subscribe(api::ChangeCallback) override { return {}; }
  // Requests stay unanswered, so that nobody repeats them or logs their failure.
  Handle submit(api::Call, api::AnswerCallback done) override {
    return unanswered_.add(std::move(done));
  }
  bool is_healthy() override { return false; }
  void on_files_changed() override;
  void on_alarm(port::Timer& timer) override;

  Platform& machine_;
  Config config_;
  bool reads_cache_ = false;
  client::Cache cache_;
  Subscribers<Result<api::ObjectRef>> unanswered_;
  std::unique_ptr<port::Timer> timer_;
  std::unique_ptr<port::FileWatch> watch_;  // until there is a manifest
  std::unique_ptr<LocalNode> node_;
};

}  // namespace coracle::daemon
