// SPDX-License-Identifier: GPL-2.0-or-later
#include "image/node/peer/peer_client.h"

#include <algorithm>
#include <utility>

#include "api/network/agent_link.h"
#include "api/ports.h"
#include "base/bytes.h"
#include "image/api/offer.h"

namespace coracle::node {
namespace {

constexpr Duration kPeerConnectMax = seconds(2);
constexpr Duration kPeerSilenceMax = seconds(10);
constexpr Duration kPeerRetryPause = milliseconds(500);
constexpr size_t kPeerBusyRetriesMax = 600;
constexpr size_t kPeerRefusedRetriesMax = 2;  // its server may not have the Pod's binding yet

class ImpatientSocket final : public port::Socket {
 public:
  explicit ImpatientSocket(std::unique_ptr<port::Socket> socket) : socket_(std::move(socket)) {}
  Result<size_t> receive(char* out, size_t bytes, Duration timeout) override {
    return socket_->receive(out, bytes, std::min(timeout, kPeerSilenceMax));
  }
  Result<> send(std::string_view bytes, Duration timeout) override {
    return socket_->send(bytes, std::min(timeout, kPeerSilenceMax));
  }

 private:
  std::unique_ptr<port::Socket> socket_;
};

}  // namespace

std::optional<ImagePeer> reachable_peer(json::Node node, const port::NetworkState& network) {
  std::optional<ImagePeer> peer;
  for (const json::Node each : node["status"]["addresses"]) {
    const std::optional<Ip> address = parse_ip(each["address"].string());
    if (each["type"].string() != "InternalIP" || !address || is_loopback(*address) ||
        is_link_local(*address))
      continue;
    const bool is_neighbour = network.link_beside(*address) != nullptr;
    if (is_neighbour || (!peer && !api::is_behind_nat(node)))
      peer = ImagePeer{std::string(node["metadata"]["name"].string()),
                       {address->text(), api::kAgentPort},
                       is_neighbour,
                       api::TagAuthority::of(node)};
    if (is_neighbour) break;
  }
  return peer;
}

// Shorter timeouts than a registry gets: nodes are often switched off, and there are other sources.
class PeerClient::ImpatientWorker final : public port::JobContext {
 public:
  explicit ImpatientWorker(port::JobContext& worker) : worker_(worker) {}
  Result<std::unique_ptr<port::Socket>> connect(const port::Endpoint& to,
                                                Duration timeout) override {
    std::unique_ptr<port::Socket> socket =
        TRY(worker_.connect(to, std::min(timeout, kPeerConnectMax)));
    return std::unique_ptr<port::Socket>(std::make_unique<ImpatientSocket>(std::move(socket)));
  }
  Result<> wait(Duration time) override { return worker_.wait(time); }
  Result<> check_cancelled() const override { return worker_.check_cancelled(); }
  Mono now() const override { return worker_.now(); }
  port::Random& random() override { return worker_.random(); }
  void set_progress(uint64_t bytes) override { worker_.set_progress(bytes); }
  Result<> reserve_memory(size_t bytes) override { return worker_.reserve_memory(bytes); }

 private:
  port::JobContext& worker_;
};

PeerClient::PeerClient(port::JobContext& worker, http::TlsClientOptions tls, std::string reference)
    : tls_(std::move(tls)),
      reference_(std::move(reference)),
      worker_(std::make_unique<ImpatientWorker>(worker)) {
  disconnect();
  tls_.ignore_dates = true;  // as all of a node's connections: its clock may be wrong
}

PeerClient::~PeerClient() = default;

void PeerClient::disconnect() {
  http::TlsPolicy& tls = *this;
  client_.emplace(*worker_, http::ProxySettings(), tls, Wall());
}

Result<> PeerClient::get(const ImagePeer& peer,
                         std::string_view request,
                         std::string_view parameter) {
  tls_.server_name = peer.name;
  http::ClientRequest message;
  message.url.host = peer.endpoint.host;
  message.url.port = peer.endpoint.port;
  message.url.target =
      join({kPeerImagesPath, request, "?image=", http::percent_encode(reference_), parameter});
  for (size_t retries = 0;; ++retries) {
    const int status = TRY(client_->send(message)).status;
    if (status == 200) return {};
    TRY(client_->read_whole(4096));
    if (status == 404) return fail(Code::kNotFound, "it does not have the image");
    // 409: no such Pod. Nodes that do not share images answer 401 or 403.
    const size_t limit = status == 429   ? kPeerBusyRetriesMax
                         : status == 409 ? kPeerRefusedRetriesMax
                                         : 0;
    if (retries >= limit)
      return fail(Code::kUnavailable, "it answered with status " + std::to_string(status));
    TRY(worker_->wait(kPeerRetryPause));
  }
}

}  // namespace coracle::node
