// SPDX-License-Identifier: GPL-2.0-or-later
// The Pods of a node, as its volumes see them.
#pragma once

#include <string>
#include <string_view>
#include <vector>

#include "api/object.h"

namespace coracle::node {

class LocalVolumeUsers {
 public:
  virtual bool has_user(std::string_view uid) const = 0;
  virtual std::vector<api::ObjectRef> known_pods() const = 0;
  virtual bool may_use_claim(std::string_view ns, std::string_view claim) const = 0;
  virtual void on_mounts_changed(std::string_view uid) = 0;
  // The Pod's writes now fail. It starts again if the volume `may_return`, and is evicted if not.
  virtual void on_volume_lost(std::string_view uid, bool may_return) = 0;

 protected:
  ~LocalVolumeUsers() = default;
};

}  // namespace coracle::node
