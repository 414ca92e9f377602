// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include "port/host_namespaces.h"

namespace coracle::port_linux {

class RealHostNamespaces final : public port::HostNamespaces {
 public:
  explicit RealHostNamespaces(port::Network& network) : network_(network) {}

  Result<> mount_tmpfs(const std::string& target, const std::string& options) override;
  Result<> bind_beneath(const std::string& root,
                        const std::string& path,
                        const std::string& target) override;
  Result<> unmount_below(const std::string& directory) override;
  Result<std::unique_ptr<port::Stream>> connect_in(const std::string& network_namespace,
                                                   const port::Endpoint& to,
                                                   port::StreamEvents& events) override;
  bool is_other_namespace(const std::string& network_namespace) const override;
  int64_t own_pid() const override;

 private:
  port::Network& network_;
};

}  // namespace coracle::port_linux
