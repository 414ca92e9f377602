// SPDX-License-Identifier: GPL-2.0-or-later
// The addresses of the Pods of other nodes. Pods that no policy can tell apart, such as the
// replicas of a workload, share one description.
#pragma once

#include <map>
#include <string>
#include <vector>

#include "network/node/policy/network_policy.h"

namespace coracle::proxy {

class RemotePods {
 public:
  struct Group {
    PolicyPod pod;  // without addresses
    size_t members = 0;
  };
  using Groups = std::map<std::string, Group>;
  struct Member {
    uint64_t id;  // a digest of the Pod's key
    Groups::iterator group;
    Ip address;
    friend bool operator==(const Member&, const Member&) = default;
  };

  // A Pod without addresses is removed. False: nothing has changed.
  bool set(std::string_view key, PolicyPod pod);
  const std::vector<Member>& members() const { return members_; }

 private:
  Groups groups_;
  std::vector<Member> members_;  // sorted by id
};

}  // namespace coracle::proxy
