// SPDX-License-Identifier: GPL-2.0-or-later
// Answers `coracle member`, `coracle leader` and the first lines of `coracle status` on a server.
#pragma once

#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "control/control.h"
#include "port/clock.h"
#include "store/store.h"

namespace coracle::control {

// This server's connections to the other members.
class MemberLinks {
 public:
  virtual void probe() = 0;  // Within seconds, each member has answered or is disconnected.
  virtual bool is_probing() const = 0;
  virtual bool is_connected(raft::NodeId member) const = 0;

 protected:
  ~MemberLinks() = default;
};

class MemberDesk final : port::Alarm {
 public:
  MemberDesk(store::Membership& membership,
             MemberLinks& links,
             port::Clock& clock,
             ControlServer& control);
  ~MemberDesk();
  MemberDesk(const MemberDesk&) = delete;
  MemberDesk& operator=(const MemberDesk&) = delete;

  bool take(uint64_t token, const std::vector<std::string>& words);  // false: not for us

 private:
  class Order;
  void list(uint64_t token, bool as_json);
  void on_alarm(port::Timer& timer) override;
  bool is_reachable(const store::Standing& now, raft::NodeId member) const;
  raft::NodeId heir() const;
  Result<raft::NodeId> find(std::string_view name) const;
  Result<> begin(uint64_t token, const std::vector<std::string>& words);
  std::string standing() const;
  std::string member_lines() const;
  std::string standing_json() const;
  std::string members_json() const;
  void ended(Order& order, Result<> outcome);

  store::Membership& membership_;
  MemberLinks& links_;
  port::Clock& clock_;
  ControlServer& control_;
  std::unique_ptr<port::Timer> probed_;
  std::vector<std::pair<uint64_t, bool>> listings_;  // that wait for the probe: token, as JSON
  std::vector<std::unique_ptr<Order>> orders_;
};

}  // namespace coracle::control
