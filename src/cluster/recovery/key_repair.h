// SPDX-License-Identifier: GPL-2.0-or-later
// A server with a damaged or missing key file gets the shared keys from another member.
//
// The damaged file may be the CA's certificate, so TLS proves nothing here. Instead both sides sign
// with a key that only servers hold, the CA's or the peer CA's, and the keys are encrypted to a key
// that the asking server makes for this request. A recorded request is therefore of no use.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/result.h"
#include "cluster/host.h"
#include "cluster/identity.h"
#include "config/config.h"
#include "json/tree.h"

namespace coracle::cluster {

inline constexpr std::string_view kKeysPath = "/coracle/v1/keys";

// Before the keys are loaded. Does nothing if they are intact or there is no other member.
Result<> repair_key_files(Host host, const Config& config);

struct KeyRequest {
  uint64_t cluster = 0;
  uint64_t member = 0;
  std::string public_key;
  std::string signing_key;  // the one that both sides have
};

// kUnauthorized unless it is signed with a key of the newest set.
Result<KeyRequest> read_key_request(json::Node body, const Identity& identity);
// `welcome` as of welcome_text().
Result<std::string> key_answer(const KeyRequest& request,
                               std::string_view welcome,
                               port::Random& random);

}  // namespace coracle::cluster
