// SPDX-License-Identifier: GPL-2.0-or-later
// Moves a process into a network namespace that has only a loopback interface, and that outlives
// it.
#pragma once

#include <string>

#include "port/linux/netlink/namespace.h"

namespace coracle::port_linux {

class IsolatedNetwork {
 public:
  // Enters the namespace that is mounted at `path`, or creates one and mounts it there. Only the
  // calling thread and later ones are in it, so there must be no others yet.
  static Result<IsolatedNetwork> enter(const std::string& path);
  // The namespace ends with its last process. A missing file is no error.
  static Result<> remove(const std::string& path);

  Result<NetworkVisit> visit_host() const;

 private:
  explicit IsolatedNetwork(Fd host) : host_(std::move(host)) {}
  Fd host_;
};

}  // namespace coracle::port_linux
