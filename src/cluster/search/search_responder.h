// SPDX-License-Identifier: GPL-2.0-or-later
// A running server's answer to search_message.h.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "api/client.h"
#include "cluster/beacon.h"
#include "cluster/identity.h"
#include "cluster/search/search_message.h"
#include "store/replication/membership.h"

namespace coracle::cluster {

class SearchResponder final : public DatagramResponder {
 public:
  SearchResponder(const store::Membership& membership,
                  const api::State& state,
                  const Identity& identity,
                  uint16_t api_port)
      : membership_(membership),
        state_(state),
        identity_(identity),
        api_port_(api_port) {}

  std::string respond(std::string_view bytes, const port::Endpoint& from) override;
  bool is_member_address(std::string_view host) const override;

 private:
  std::optional<Relation> relation_of_stranger(const SearchQuery& query,
                                               std::string_view address) const;
  std::string token_secret(std::string_view id) const;

  const store::Membership& membership_;
  const api::State& state_;
  const Identity& identity_;
  const uint16_t api_port_;
};

}  // namespace coracle::cluster
