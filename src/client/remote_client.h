// SPDX-License-Identifier: GPL-2.0-or-later
// RemoteClient: the api::Client of an agent, over one connection to any server. It keeps what the
// node agent and the proxy of one node read: all Services, EndpointSlices and (slim) Nodes, the
// Pods bound to this node, its Lease, and the Secrets and ConfigMaps that those Pods name. A Pod is
// shown only when what it names was looked up, so that nobody mistakes "not yet" for "not there".
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "api/client.h"
#include "base/backoff.h"
#include "base/subscribers.h"
#include "client/cache.h"
#include "client/calls.h"
#include "client/link.h"
#include "client/pod_needs.h"
#include "client/reflector.h"
#include "client/save_timer.h"
#include "client/server_probe.h"
#include "client/server_routes.h"
#include "client/unsaved_pods.h"
#include "port/disk.h"
#include "port/jobs.h"

namespace coracle::client {

struct RemotePorts {
  port::Clock& clock;
  port::Network& network;
  port::Random& random;
  port::Disk& disk;
  port::JobQueue& job_queue;  // writes the memory
};

struct RemoteOptions {
  std::string node_name;
  std::vector<port::Endpoint> servers;
  std::string memory_path;
  http::Header mark;                    // of every request; may be empty
  Duration heartbeat = {};              // of the node; pings are sent only if heartbeats stay away
  bool has_devices = false;             // it follows its ResourceSlices
  bool is_foreign = false;              // the server is an ordinary kube-apiserver
  size_t memory_budget = SIZE_MAX;      // source_limit.h
  size_t preferred_servers = SIZE_MAX;  // so many of `servers` are tried first
  bool ignores_network_policies = false;
};

struct Connection {
  std::string server;  // in use, or tried last
  bool is_up = false;
  bool is_refused = false;  // with 401
  std::string problem;      // empty if the server is of use
  std::string refusal_reason = {};
  bool has_unknown_ca = false;  // The server's certificate is from another cluster.
};

class RemoteListener {
 public:
  virtual void on_complete() = 0;           // once: all was listed
  virtual void on_connection(bool up) = 0;  // to any server
  virtual void on_servers(const std::vector<port::Endpoint>& servers) = 0;
  virtual void on_credentials_refused() {}  // a request was answered with 401

 protected:
  ~RemoteListener() = default;
};

class RemoteClient final : public api::Client,
                           LinkEvents,
                           Reflected,
                           Witness,
                           port::TurnEnd,
                           port::Alarm {
 public:
  RemoteClient(const RemotePorts& ports, RemoteOptions options);
  RemoteClient(const RemoteClient&) = delete;
  RemoteClient& operator=(const RemoteClient&) = delete;

  // Fills the state with what was known last time; before start().
  Result<> remember();
  void report_to(budget::Shares& shares) { cache_.report_to(shares); }
  void use_tls(std::shared_ptr<const http::TlsClientContext> tls) { link_.use_tls(std::move(tls)); }
  void start(RemoteListener& listener);
  void reconnect(std::string_view why) { link_.leave(why); }  // only while the link is up
  http::Channel* channel() const { return channel_; }         // null while the link is down
  bool complete() const { return complete_; }
  // Whether the servers may have been restored since the connection before this one. A metered
  // agent may have slept through a whole outage.
  bool must_list_again() const { return link_.had_lost_all() || is_metered(); }
  Connection connection() const;
  bool was_rejected() const { return link_.was_rejected(); }
  bool call(const port::Endpoint& found) { return link_.call(found); }  // as Link does

  const api::State& state() const override { return cache_; }
  Handle subscribe(api::ChangeCallback on_change) override {
    return feeds_.add(std::move(on_change));
  }
  Handle submit(api::Call call, api::AnswerCallback done) override {
    return calls_.submit(std::move(call), std::move(done));
  }
  std::string_view forwarded_server() const override { return routes_.forwarded(); }

 private:
  using Name = std::pair<std::string, std::string>;  // namespace, name
  struct Followed {
    Reflector reflector;
    std::set<Name> seen;  // of the list under way
    std::string logged_refusal;
    bool is_due = true;  // whatever its reflector says: it is new, or the link is
    Followed(port::Clock& clock, Reflected& reflected, Selection selection)
        : reflector(clock, reflected, std::move(selection)) {}
  };

  void on_link_up(http::Channel& channel) override;
  void on_link_down() override;
  const api::State& known() const override { return cache_; }
  void on_list_begins(Reflector& from) override;
  void on_unchanged(Reflector& from, const api::Object& object) override;
  void on_object(Reflector& from, api::ObjectRef object) override;
  void on_gone(Reflector& from, const api::Object& last) override;
  void on_list_complete(Reflector& from, uint64_t version) override;
  void on_stopped(Reflector& from) override;
  void on_stored(const api::ObjectRef& object) override;
  void on_absent(const api::Key& key) override;
  void on_sign_of_life(bool taken) override;
  void on_unauthorized() override { listener_->on_credentials_refused(); }
  void on_probed(bool has_answered);
  void on_turn_end() override;
  void on_alarm(port::Timer& timer) override;

  void follow(Selection selection);
  Followed& followed_of(const Reflector& reflector);
  bool defers(const Reflector& from, const api::Object& pod);
  void fetch_deferred_pods();
  void take_pod(api::ObjectRef pod);
  bool may_show(const std::set<api::Key>& needs) const;
  void show_held();
  void settle_needs();
  void fetch_omitted_again();
  void forget_all_but(Reflector& from, uint64_t version);
  void note_freed(const std::optional<api::Change>& change);
  void tell(std::optional<api::Change> change);
  void learn_servers(const api::Object& slice);
  void recall_servers(const api::Object& slice);
  void note_route(const port::Endpoint& server);
  void announce_routes();
  void use_dial_order();
  void probe_next();
  void plan_save(const api::Change& change);
  bool is_needed_offline(const api::Object& object) const;
  void save();
  void erase_saved_cache();
  void on_saved(const Result<>& outcome);
  void run_due();
  std::optional<Mono> run_needed();  // Returns when the next one is due.
  void list_all_again();
  bool is_metered() const;
  bool knows_too_little() const;  // the server
  void leave_if_useless();

  RemotePorts ports_;
  RemoteOptions options_;
  RemoteListener* listener_ = nullptr;
  Cache cache_;
  Subscribers<const api::Change&> feeds_;
  std::vector<std::unique_ptr<Followed>> base_;
  std::map<api::Key, std::unique_ptr<Followed>> needed_;
  PodNeeds needs_;
  std::map<Name, api::ObjectRef> held_;                         // Pods that wait for what they name
  std::map<api::Key, std::unique_ptr<Followed>> fetched_pods_;  // deferred ones, each read once
  Calls calls_;
  std::unique_ptr<port::Timer> retry_;
  SaveTimer save_;
  port::JobHandle saving_;
  port::JobHandle erasing_;
  UnsavedPods unsaved_pods_;
  bool is_save_needed_ = false;  // apart from those
  uint32_t saved_sum_ = 0;
  bool needs_changed_ = false;
  bool has_freed_sources_ = false;
  bool complete_ = false;
  bool is_revoked_ = false;  // by a server's word; nothing is saved then
  bool alone_ = false;       // the server, without the others
  Mono useful_;              // the server was, or is new
  Backoff patience_;         // with a server that is of no use
  size_t servers_left_ = 0;  // since one last took a sign of life
  http::Channel* channel_ = nullptr;
  ServerRoutes routes_;
  std::unique_ptr<ServerProbe> probe_;
  Link link_;  // last: its channel points to the others
};

}  // namespace coracle::client
