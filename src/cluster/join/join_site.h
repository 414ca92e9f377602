// SPDX-License-Identifier: GPL-2.0-or-later
// How devices become part of the cluster, beside the Kubernetes API on the same port:
//   GET  /coracle/v1/authority?token=<id>   the cluster's authority and a code made from the secret
//   POST /coracle/v1/join                   Bearer <id>.<secret>: a certificate for a new key
//   POST /coracle/v1/renew                  proof by the key of before: the next certificate
//   POST /coracle/v1/keys                   proof by a CA's key: key_handler.h
// Everything else goes on to the API server.
#pragma once

#include <map>
#include <memory>
#include <string>

#include "api/client.h"
#include "budget/pool.h"
#include "cluster/identity.h"
#include "cluster/instance_book.h"
#include "cluster/rotation/server_records.h"
#include "cluster/tokens/token_gate.h"
#include "config/cluster_networks.h"
#include "http/server.h"
#include "pki/certificate.h"
#include "port/clock.h"
#include "port/random.h"

namespace coracle::cluster {

// What those who join are told, beside their certificate.
struct JoinTerms : ClusterNetworks {
  std::vector<std::string> server_names;  // in the certificate of this server
  std::string own_address;                // "192.0.2.1:6443", if the API names no servers yet
  Duration certificate_life;
};

// Lets a device become a server.
class ServerAdmission {
 public:
  // `done` gets JSON to add to the answer.  It is never called from inside the call.
  virtual Result<Handle> admit(json::Node request, Callback<Result<std::string>> done) = 0;
  // What a present member was given when it joined, as of now. kForbidden for any other.
  virtual Result<std::string> welcome_of(uint64_t cluster, uint64_t member) const = 0;

 protected:
  ~ServerAdmission() = default;
};

class JoinSite final : public http::Site {
 public:
  // `identity` is borrowed and may change. `client` acts with all rights. `servers` may be null:
  // then only agents are admitted.
  JoinSite(http::Site& next,
           api::Client& client,
           const RecordContext& context,
           budget::Pool& joins,
           const Identity& identity,
           JoinTerms terms);
  ~JoinSite();
  JoinSite(const JoinSite&) = delete;
  JoinSite& operator=(const JoinSite&) = delete;
  void admit_servers_by(ServerAdmission* servers) { servers_ = servers; }
  // While the first token is not stored yet, devices are asked to come again instead of refused.
  void await_token_of(const ServerRecords* records) { records_ = records; }
  // Devices receive `why`, and try their next server. Empty: they are admitted again.
  void refuse_joins(std::string why) { join_refusal_ = std::move(why); }

  void on_request(http::Request&& request, http::Response& response) override;
  void on_drained(http::Response& response) override;
  void on_gone(http::Response& response) override;
  std::optional<budget::Owner> identify(const http::Request& head) override {
    return next_.identify(head);
  }
  std::string refusal(int status, std::string_view why) override {
    return next_.refusal(status, why);
  }

 private:
  class Joining;
  class Confirmation;

  bool names_unknown_token(const http::Request& request) const;
  void confirm_then_serve(http::Request&& request, http::Response& response);
  void serve_token_request(const http::Request& request, http::Response& response);
  Result<> check_device(const http::Request& request);
  bool is_a_server(const http::Request& request, std::string_view name) const;
  Result<> check_agent_name(std::string_view name) const;
  void show_authority(const http::Request& request, http::Response& response);
  void begin_join(const http::Request& request, http::Response& response);
  void renew(const http::Request& request, http::Response& response);
  Result<std::string> issue(std::string_view node,
                            std::string_view identity,
                            std::string_view public_key,
                            std::string_view source);
  Result<std::string> make_renewal(json::Node body, std::string_view source);
  void add_terms(json::Node answer) const;
  void ended(Joining& joining);

  http::Site& next_;
  api::Client& client_;
  const RecordContext context_;
  budget::Pool& joins_;
  const Identity& identity_;
  const JoinTerms terms_;
  ServerAdmission* servers_ = nullptr;
  const ServerRecords* records_ = nullptr;
  std::string join_refusal_;
  TokenGate gate_;
  InstanceBook instances_;
  std::map<http::Response*, std::unique_ptr<Joining>> joining_;
  std::map<http::Response*, std::unique_ptr<Confirmation>> confirming_;
};

}  // namespace coracle::cluster
