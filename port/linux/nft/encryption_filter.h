// SPDX-License-Identifier: GPL-2.0-or-later
// The tables "ip coracle_wireguard" and "ip6 coracle_wireguard".
#pragma once

#include "port/linux/nft/nft_session.h"
#include "port/wireguard.h"

namespace coracle::port_linux {

class NftEncryptionFilter final : public port::EncryptionFilter {
 public:
  explicit NftEncryptionFilter(NftSession& session) : session_(session) {}
  Result<> apply(const port::EncryptionRules& rules) override;
  Result<> remove() override;
  port::RecentTraffic recent_traffic() override;

 private:
  NftSession& session_;
  std::optional<port::EncryptionRules> applied_;
};

}  // namespace coracle::port_linux
