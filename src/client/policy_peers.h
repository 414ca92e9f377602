// SPDX-License-Identifier: GPL-2.0-or-later
// All Pods and Namespaces of the cluster in their api::network_view(), which an agent needs to
// resolve the selectors of NetworkPolicies. They are watched, over the agent's one connection, only
// while a policy exists, and are saved for a start without a server.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "base/subscribers.h"
#include "client/peer_cache.h"
#include "client/reflector.h"
#include "client/save_timer.h"
#include "port/disk.h"
#include "port/jobs.h"

namespace coracle::client {

class PolicyPeers final : public api::Client, Reflected, port::Alarm {
 public:
  struct Context {
    api::Client& client;  // has the NetworkPolicies, and takes the writes
    port::Clock& clock;
    port::Disk& disk;
    port::JobQueue& job_queue;
    bool is_foreign = false;  // the server sends whole objects
  };

  PolicyPeers(const Context& context, std::string path);  // An empty path saves nothing.
  ~PolicyPeers();
  PolicyPeers(const PolicyPeers&) = delete;
  PolicyPeers& operator=(const PolicyPeers&) = delete;

  // Null: the connection is down. See RemoteClient::must_list_again().
  void use_channel(http::Channel* channel, bool must_list_again);

  const api::State& state() const override { return cache_; }
  Handle subscribe(api::ChangeCallback on_change) override {
    return feeds_.add(std::move(on_change));
  }
  Handle submit(api::Call call, api::AnswerCallback done) override {
    return context_.client.submit(std::move(call), std::move(done));
  }

 private:
  void on_change(const api::Change& change);
  const api::State& known() const override { return cache_; }
  void on_list_begins(Reflector& from) override;
  void on_unchanged(Reflector& from, const api::Object& object) override;
  void on_object(Reflector& from, api::ObjectRef object) override;
  void on_gone(Reflector& from, const api::Object& last) override;
  void on_list_complete(Reflector& from, uint64_t version) override;
  uint64_t checksum_version(const Reflector& from) const override;
  bool confirm_checksum(const Reflector& from, uint64_t sum) override;
  void on_stopped(Reflector& from) override;
  void on_alarm(port::Timer& timer) override;
  void run();
  void stop_watching();
  void remove_unconfirmed(const api::Kind& kind);
  void publish(const std::optional<api::Change>& change);

  Context context_;
  const std::string path_;
  PeerCache cache_;
  Subscribers<const api::Change&> feeds_;
  std::vector<std::unique_ptr<Reflector>> reflectors_;  // empty while no policy exists
  http::Channel* channel_ = nullptr;
  size_t policies_ = 0;
  std::unique_ptr<port::Timer> run_;
  SaveTimer save_;
  Handle subscription_;
};

}  // namespace coracle::client
