// SPDX-License-Identifier: GPL-2.0-or-later
// ApiServer: the Kubernetes API as a Site. HTTP requests and in-process calls go through one
// pipeline (pipeline.cc is the place to start reading).
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "api/network/address_pool.h"
#include "api/pod/pod_logs.h"
#include "api/pod/pod_streams.h"
#include "api/usage.h"
#include "base/result.h"
#include "http/server.h"
#include "network/api/listeners.h"
#include "port/clock.h"
#include "port/random.h"
#include "store/store.h"

namespace coracle::api {
class IdTokens;
}

namespace coracle::streams {
class Agents;
class CommandRunner;
}  // namespace coracle::streams

namespace coracle::apiserver {

struct ServedVersion {
  std::string major = "1";
  std::string minor = "36";
  std::string git = "v1.36.2+coracle";
  std::string release;             // of Coracle
  std::string commit = "unknown";  // 40 hexadecimal digits
  std::string build_date = "1970-01-01T00:00:00Z";
  std::string compiler = "gcc";
  std::string platform = "linux/unknown";
};

struct ServerOptions {
  std::string token_key_pem;                  // signs and verifies service-account tokens
  std::string ca_pem;                         // what kube-root-ca.crt tells Pods
  std::string service_cidr = "10.43.0.0/16";  // or of two families: "10.43.0.0/16,fd43::/112"
  std::string pod_cidr = "10.42.0.0/16";      // likewise
  std::string cluster_dns = "10.43.0.10";  // of Service kube-system/kube-dns; empty: there is none
  std::string server_address;  // "192.0.2.1:6443": in discovery and behind default/kubernetes
  ServedVersion version = {};
  api::AddressPool pool = {};  // load-balancer-pool
  api::ListenerPorts listeners = {};
  bool balances = true;                      // load-balancer is not "none"
  bool defines_network_attachments = false;  // It creates that CustomResourceDefinition.
};

struct Parts;

class AuditSink;

class ApiServer final : public http::Site {
 public:
  ApiServer(port::Clock& clock,
            port::Random& random,
            budget::Budget& budget,
            store::Store& store,
            ServerOptions options);
  ~ApiServer();
  ApiServer(const ApiServer&) = delete;
  ApiServer& operator=(const ApiServer&) = delete;

  void use_pod_logs(api::PodLogs* logs);
  // Those of this node, and the way to those of the others.
  void use_pod_streams(api::PodStreams* streams);
  void use_agents(streams::Agents* agents);
  void use_commands(streams::CommandRunner* commands);
  void use_usages(api::Usages* usages);
  void use_id_tokens(api::IdTokens& id_tokens);
  void refuse_creates(std::string why);  // empty: it creates objects again
  void use_audit(AuditSink* audit);
  void use_zones_of(port::Disk& disk);  // to refuse time zones that nobody knows
  // For webhooks and APIServices without a caBundle, besides the cluster's CA.
  void use_system_cas(port::Disk& disk, std::vector<std::string> bundles);
  // Replaces those of ServerOptions, and ends the streams of tokens that are no longer valid.
  void use_keys(std::string token_key_pem, std::string ca_pem);
  // Takes Service addresses into account and makes the objects every cluster has. Ready follows
  // once they are stored.
  void start();
  bool ready() const;
  // Ends watches and logs cleanly, so that clients reconnect elsewhere.
  void stop();

  void on_request(http::Request&& request, http::Response& response) override;
  void on_drained(http::Response& response) override;
  void on_gone(http::Response& response) override;
  std::optional<budget::Owner> identify(const http::Request& head) override;
  std::string refusal(int status, std::string_view why) override;

  struct Figures {
    size_t reads = 0;
    size_t writes = 0;
    size_t watches = 0;
  };
  Figures figures() const;

 private:
  friend class LocalClient;
  class State;
  Parts& parts();
  std::unique_ptr<State> state_;
};

}  // namespace coracle::apiserver
