// SPDX-License-Identifier: GPL-2.0-or-later
// Requests to the kubelet ports of other nodes, with this node's certificate. Runs on a worker.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "api/pod/shared_images.h"
#include "archive/source.h"
#include "http/blocking_client.h"
#include "json/tree.h"
#include "port/host_network.h"

namespace coracle::node {

struct ImagePeer {
  std::string name;
  port::Endpoint endpoint;
  bool is_neighbour = false;  // on a link of this node, so not behind the uplink
  api::TagAuthority tags = {};
};

struct PeerAccess {
  std::string own_name;
  http::TlsClientOptions tls;
  std::vector<ImagePeer> peers;
};

// The first address of a Node on a link of this node, or else its first one unless it is behind
// NAT.
std::optional<ImagePeer> reachable_peer(json::Node node, const port::NetworkState& network);

class PeerDirectory {
 public:
  virtual PeerAccess peer_access() = 0;  // on the loop

 protected:
  ~PeerDirectory() = default;
};

// As a ByteSource it reads the body of the last response.
class PeerClient final : public ByteSource, http::TlsPolicy {
 public:
  PeerClient(port::JobContext& worker, http::TlsClientOptions tls, std::string reference);
  ~PeerClient() override;
  PeerClient(const PeerClient&) = delete;
  PeerClient& operator=(const PeerClient&) = delete;

  // `request` is one of offer.h; `parameter` is empty or "&name=value". kNotFound: the peer has
  // nothing of the image's repository. It waits for a peer that is busy.
  Result<> get(const ImagePeer& peer, std::string_view request, std::string_view parameter);
  Result<size_t> read(char* out, size_t bytes) override { return client_->read(out, bytes); }
  void disconnect();

 private:
  class ImpatientWorker;
  Result<http::TlsClientOptions> tls_options(const http::Url&) override { return tls_; }

  http::TlsClientOptions tls_;
  std::string reference_;
  std::unique_ptr<ImpatientWorker> worker_;
  std::optional<http::BlockingClient> client_;
};

}  // namespace coracle::node
