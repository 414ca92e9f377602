// SPDX-License-Identifier: GPL-2.0-or-later
// The payloads of the frames that VIPs need: our advertisements (../README.md), ARP (RFC 826,
// RFC 5227) and neighbour discovery (RFC 4861). The parsers accept any bytes.
#pragma once

#include "network/node/vip/election.h"
#include "port/frames.h"

namespace coracle::proxy {

std::vector<std::string> encode_advertisement(const Advertisement& advertisement);
std::optional<Advertisement> parse_advertisement(std::string_view payload);

// Who has `target`? `asker` is 0.0.0.0 or :: in a probe for a duplicate address.
struct NeighbourQuery {
  Ip target;
  Ip asker;
  std::string asker_mac;
};
// None for anything else, such as another node's announcement.
std::optional<NeighbourQuery> parse_neighbour_query(port::EtherType type,
                                                    std::string_view payload,
                                                    std::string_view from_mac);

struct OutgoingFrame {
  std::string payload;
  std::string to_mac;
};
OutgoingFrame neighbour_answer(const NeighbourQuery& query, std::string_view own_mac);
OutgoingFrame neighbour_announcement(const Ip& address, std::string_view own_mac);

Ip solicited_node_group(const Ip& address);

}  // namespace coracle::proxy
