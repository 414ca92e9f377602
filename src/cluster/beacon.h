// SPDX-License-Identifier: GPL-2.0-or-later
// Finds the servers of this cluster again when none is where it was: all addresses may change at
// once. A short datagram goes to everybody on the links of this machine; servers answer with their
// ports. Nothing of it is believed: it only says whom to call, and TLS shows who answers.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "base/callback.h"
#include "port/datagrams.h"
#include "port/links.h"

namespace coracle::cluster {

// Receives the ID and the address of a server that has answered.
using BeaconCallback = Callback<uint64_t, const port::Endpoint&>;

// Answers the other datagrams that arrive at a server's port.
class DatagramResponder {
 public:
  virtual std::string respond(std::string_view bytes, const port::Endpoint& from) = 0;  // or empty
  virtual bool is_member_address(std::string_view host) const = 0;

 protected:
  ~DatagramResponder() = default;
};

struct BroadcastAddress {
  std::string link;
  std::string address;
  Cidr network;  // with the address of this host
};

// One for each address: there may be no default route. IPv6 uses the group of all nodes of a link.
std::vector<BroadcastAddress> broadcast_addresses(port::Links& links);

struct BeaconOptions {
  // The CAs of the cluster's API: who has none of them is not meant. Calls name the first.
  std::string authority_pem;
  uint64_t member = 0;  // of the store; 0: an agent, which is told of API ports
  uint16_t peer_port = 0;
  uint16_t api_port = 0;
  bool is_ip6 = false;
};

class Beacon final : port::DatagramEvents {
 public:
  static Result<std::unique_ptr<Beacon>> open(const BeaconOptions& options,
                                              port::DatagramNetwork& network,
                                              port::Links& links,
                                              BeaconCallback on_found);
  void use_authorities(std::string_view bundle);
  void use_responder(DatagramResponder* responder) { responder_ = responder; }
  void call();  // answers come as on_found

 private:
  Beacon(const BeaconOptions& options, port::Links& links, BeaconCallback on_found);
  void on_datagram(std::string_view bytes, const port::Endpoint& from) override;
  void pass_to_responder(std::string_view bytes, const port::Endpoint& from);
  std::string text(char what, uint64_t cluster) const;

  const BeaconOptions options_;
  std::vector<uint64_t> clusters_;  // one for each CA
  port::Links& links_;
  BeaconCallback on_found_;
  DatagramResponder* responder_ = nullptr;
  std::unique_ptr<port::Datagrams> socket_;
};

}  // namespace coracle::cluster
