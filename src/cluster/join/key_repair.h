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
#include <vector>

#include "base/result.h"
#include "cluster/api_call.h"
#include "cluster/host.h"
#include "cluster/identity.h"
#include "cluster/join/server_join.h"
#include "cluster/member_file.h"
#include "config/config.h"
#include "json/tree.h"

namespace coracle::cluster {

inline constexpr std::string_view kKeysPath = "/coracle/v1/keys";

struct KeyFetch {
  std::vector<std::string> signing_keys;
  std::string envelope_key;
  std::string public_key;
  http::Request request;
};

class KeyRepair {
 public:
  KeyRepair(Host host, const Config& config) : host_(host), config_(config), call_(host) {}

  // Before the keys are loaded. It is done at once if they are intact or there is no other member.
  void start(Callback<Result<>> done);

 private:
  void load_keys();
  Error damage() const;
  void fetch();
  void ask(size_t server, size_t earlier_refusals);
  void install(const Welcome& welcome);
  void give_up(const Error& cause);

  Host host_;
  const Config& config_;
  ApiCall call_;
  MemberFile self_;
  Result<SharedKeys> keys_ = SharedKeys();
  bool lacks_secrets_key_ = false;
  KeyFetch fetch_;
  Mono deadline_;
  Callback<Result<>> done_;
};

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
