// SPDX-License-Identifier: GPL-2.0-or-later
// Sends real packets, for `coracle network check`. All calls block.
#pragma once

#include <string>
#include <vector>

#include "base/ip.h"
#include "base/result.h"
#include "base/time.h"
#include "port/net.h"

namespace coracle::port_linux {

struct Echo {
  Ip from;  // an address of this host, or the unspecified one
  Ip to;
  uint32_t size = 64;  // of the IP packet, which is not fragmented
  bool is_answered = false;
};

// Sends ICMP echo requests for all that are not answered yet, and waits for the replies. It needs
// root.
Result<> exchange_echoes(std::vector<Echo>& echoes, Duration timeout);

Result<> try_connection(const Ip& from, const port::Endpoint& to, Duration timeout);  // TCP
Result<std::string> exchange_datagram(const Ip& from,
                                      const port::Endpoint& to,
                                      std::string_view request,
                                      Duration timeout);

}  // namespace coracle::port_linux
