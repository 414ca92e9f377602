// SPDX-License-Identifier: GPL-2.0-or-later
#include "nodeapi/tunnel/tunnel_server.h"

#include <algorithm>

#include "api/certificate_signers.h"
#include "api/credential_records.h"
#include "api/network/agent_link.h"
#include "api/skim.h"
#include "base/bytes.h"
#include "cluster/instance_book.h"
#include "cluster/status_answer.h"

namespace coracle::nodeapi {
namespace {

std::string_view instance_of(const api::ObjectRef& node) {
  if (!node) return {};
  return api::skim(node->text(), {"metadata", "annotations", cluster::kInstanceAnnotation});
}

// An agent that has lost its link or power closes nothing, and would keep its place on this server
// for minutes. It is given up after it has missed three heartbeats.
Duration silence_max(const api::ObjectRef& node) {
  const bool is_unmetered =
      node && api::skim(node->text(), {"metadata", "annotations", api::kHeartbeatAnnotation}) ==
                  std::to_string(api::agent_heartbeat(false).seconds());
  return api::agent_heartbeat(!is_unmetered) * 3;
}

}  // namespace

class TunnelServer::Session final : public http::Upgraded, streams::TunnelTransport {
 public:
  Session(TunnelServer& server, const http::Request& request, http::Response& accepted)
      : peer(request.peer),
        node(api::certified_node(peer.common_name)),
        instance(request.header(cluster::kInstanceHeader)),
        response(&accepted),
        multiplexer(server.clock_, *this, node.empty() ? &server : nullptr),
        server_(server) {}

  const http::PeerIdentity peer;
  const std::string node;  // empty: the peer is a server
  const std::string instance;
  http::Response* const response;
  streams::Multiplexer multiplexer;
  bool is_writable = true;

 private:
  // The streams of a node are charged to the requests that have opened them. Those of another
  // server are relayed here, with a window in each direction.
  void on_bytes(std::string_view bytes) override {
    multiplexer.receive(bytes);
    if (node.empty()) response->hold(multiplexer.streams() * 2 * streams::kTunnelWindowBytes);
  }
  void write(std::string_view bytes) override {
    if (is_writable) response->write(bytes);
  }
  size_t backlog() const override { return is_writable ? response->backlog() : 0; }
  void on_broken(std::string_view why) override { server_.end(*this, why); }

  TunnelServer& server_;
};

TunnelServer::TunnelServer(http::Site& next, api::Client& client, port::Clock& clock)
    : next_(next),
      client_(client),
      clock_(clock) {
  subscription_ += client_.subscribe({this, &TunnelServer::on_change});
}

// The HTTP server may be gone, and closing one session writes to others.
TunnelServer::~TunnelServer() {
  for (const auto& [response, session] : sessions_)
    session->is_writable = false;
}

void TunnelServer::on_request(http::Request&& request, http::Response& response) {
  if (request.method != "CONNECT") return next_.on_request(std::move(request), response);
  if (const Result<> accepted = accept(request, response); !accepted)
    cluster::answer_status(response, accepted.error());
}

Result<> TunnelServer::check_credential(const http::PeerIdentity& peer) const {
  const bool is_node = !api::certified_node(peer.common_name).empty() &&
                       std::ranges::count(peer.organizations, "system:nodes") > 0;
  if (!peer.verified || (!is_node && peer.common_name != api::kServersAsClient))
    return fail(Code::kForbidden, "only nodes and servers of this cluster may open a tunnel");
  const api::State& state = client_.state();
  TRY(api::check_node_certificate(state, peer.common_name, peer.organizations));
  const api::UserRecord user = TRY(api::find_user_record(state, peer.common_name));
  if (user.accepts(peer.serial, clock_.trusted())) return {};
  return fail(Code::kUnauthorized, "the client certificate was revoked or has expired");
}

Result<> TunnelServer::accept(const http::Request& request, http::Response& response) {
  TRY(check_credential(request.peer));
  TRY(response.vouch(budget::reserved_owner(request.peer.common_name)));
  auto session = std::make_unique<Session>(*this, request, response);
  if (!response.upgrade({}, *session)) return fail(Code::kBadRequest, "a tunnel requires HTTP/2");
  if (const auto earlier = nodes_.find(session->node); earlier != nodes_.end())
    end(*earlier->second, "the node has opened a new tunnel");
  if (!session->node.empty()) {
    nodes_[session->node] = session.get();
    response.limit_silence(silence_max(client_.state().get(api::kNode, {}, session->node)));
  }
  sessions_[&response] = std::move(session);
  return {};
}

Result<std::unique_ptr<port::Stream>> TunnelServer::dial(const streams::TunnelTarget& target,
                                                         port::StreamEvents& events) {
  const auto found = nodes_.find(target.node);
  if (found == nodes_.end()) return fail(Code::kUnavailable, std::string(kNoTunnel));
  return found->second->multiplexer.open(target, events);
}

void TunnelServer::on_drained(http::Response& response) {
  const auto found = sessions_.find(&response);
  if (found == sessions_.end()) return next_.on_drained(response);
  found->second->multiplexer.on_drained();
}

void TunnelServer::on_gone(http::Response& response) {
  const auto found = sessions_.find(&response);
  if (found == sessions_.end()) return next_.on_gone(response);
  remove(*found->second, "the node's connection was closed");
}

void TunnelServer::end(Session& session, std::string_view why) {
  session.response->finish();
  remove(session, why);
}

void TunnelServer::remove(Session& session, std::string_view why) {
  session.multiplexer.close(why);
  nodes_.erase(session.node);
  http::Response* const response = session.response;
  sessions_.erase(response);
}

void TunnelServer::on_change(const api::Change& change) {
  const api::Object& object = *change.after;
  if (nodes_.empty()) return;
  if (api::may_revoke_credentials(change)) clock_.at_turn_end(*this);
  if (&object.kind() != &api::kNode) return;
  const auto found = nodes_.find(object.name());
  if (found == nodes_.end()) return;
  Session& session = *found->second;
  session.response->limit_silence(silence_max(change.after));
  const std::string_view instance = instance_of(change.after);
  const bool is_superseded = !instance.empty() && instance != instance_of(change.before) &&
                             !instance.ends_with(join({".", session.instance}));
  if (is_superseded || !check_credential(session.peer))
    end(session, "another instance of the node has started");
}

void TunnelServer::on_turn_end() {
  for (auto at = nodes_.begin(); at != nodes_.end();) {
    Session& session = *(at++)->second;
    if (!check_credential(session.peer)) end(session, "the node's certificate was revoked");
  }
}

}  // namespace coracle::nodeapi
