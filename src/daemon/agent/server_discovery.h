// SPDX-License-Identifier: GPL-2.0-or-later
// Looks for an agent's servers while none is where it was: by the names in `join`, and by
// broadcast.
#pragma once

#include <memory>
#include <string>

#include "base/backoff.h"
#include "client/remote_client.h"
#include "cluster/beacon.h"
#include "cluster/certificate_renewal.h"
#include "daemon/platform.h"

namespace coracle::daemon {

class ServerDiscovery final : port::Alarm {
 public:
  struct Context {
    Platform& platform;
    client::RemoteClient& client;
    cluster::CertificateRenewal& renewal;
    const std::string& join;
    const std::string& ca_bundle;
    bool is_ip6;
  };
  explicit ServerDiscovery(const Context& context)
      : context_(context),
        timer_(context.platform.clock().timer(*this)) {}

  void on_connection(bool up);

 private:
  void on_alarm(port::Timer& timer) override;
  void on_found(uint64_t member, const port::Endpoint& server);

  const Context context_;
  std::unique_ptr<port::Timer> timer_;
  Backoff backoff_{seconds(3), seconds(60)};
  size_t attempts_ = 0;
  std::unique_ptr<cluster::Beacon> beacon_;
};

}  // namespace coracle::daemon
