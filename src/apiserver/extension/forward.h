// SPDX-License-Identifier: GPL-2.0-or-later
// A client's request passed on to somebody else, and the answer back as it comes: the proxy
// subresources and aggregated APIs. What the client proved to us stays here (reliability S6): no
// credentials, and redirects are the client's to follow.
#pragma once

#include <string>
#include <vector>

#include "apiserver/exchange.h"
#include "apiserver/extension/callee.h"

namespace coracle::apiserver {

struct Forwarding {
  Callee callee;
  std::string path;    // there; as it goes on the wire
  std::string prefix;  // of our own path: prepended to a Location that begins with '/'
  std::vector<http::Header> headers;  // told beside the client's own
};
Result<Next> forward(Parts& parts, Exchange& exchange, const Forwarding& forwarding);

// Percent-encodes all but '/'.
std::string encode_path(std::string_view path);

}  // namespace coracle::apiserver
