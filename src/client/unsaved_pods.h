// SPDX-License-Identifier: GPL-2.0-or-later
// The Pods that the offline cache lacks on purpose. A Pod that starts all its containers at once
// and never again, as most Jobs' do, has nothing to start after a reboot. It is saved only if it
// still runs after a minute, so that a daemon that restarts offline can go on managing it.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <utility>

#include "api/client.h"
#include "base/time.h"

namespace coracle::client {

class UnsavedPods {
 public:
  using Name = std::pair<std::string, std::string>;  // namespace, name

  // True if this change of a Pod needs no write now.
  bool take(const api::Change& change, Mono now);
  bool contains(const Name& pod) const { return due_.contains(pod); }
  std::optional<Mono> due() const;  // when the first of them must be saved
  void clear() { due_.clear(); }    // all were saved

 private:
  std::map<Name, std::optional<Mono>> due_;  // none for a Pod that has ended
};

}  // namespace coracle::client
