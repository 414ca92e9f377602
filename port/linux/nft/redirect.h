// SPDX-License-Identifier: GPL-2.0-or-later
// The table "coracle_vip".
#pragma once

#include "port/linux/nft/nft_session.h"
#include "port/redirect.h"

namespace coracle::port_linux {

class NftRedirect final : public port::Redirect {
 public:
  explicit NftRedirect(NftSession& session) : session_(session) {}
  Result<> apply(const Ip& from, const Ip& to, uint16_t port) override;
  Result<> remove() override;

 private:
  NftSession& session_;
  std::string applied_;  // the key and the data of the map's element
};

}  // namespace coracle::port_linux
