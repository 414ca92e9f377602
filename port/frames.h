// SPDX-License-Identifier: GPL-2.0-or-later
// Ethernet frames on one link, below IP and the host's firewall. Nothing is queued.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "base/ip.h"
#include "base/result.h"

namespace coracle::port {

inline constexpr size_t kMacBytes = 6;
inline constexpr std::string_view kBroadcastMac = "\xff\xff\xff\xff\xff\xff";

enum class EtherType : uint16_t {
  kArp = 0x0806,
  kIp6 = 0x86dd,           // only neighbour solicitations are received
  kExperimental = 0x88b5,  // IEEE 802, local experimental EtherType 1
};

class FrameEvents {
 public:
  // Of another machine, to this one or to a group. `payload` may end in padding.
  virtual void on_frame(EtherType type, std::string_view payload, std::string_view from_mac) = 0;

 protected:
  ~FrameEvents() = default;
};

// Destroying it closes the socket and no event follows. A listener may do so from inside any event.
class Frames {
 public:
  virtual ~Frames() = default;
  virtual Result<> send(std::string_view payload, std::string_view to_mac) = 0;
  // Joins or leaves an IPv6 multicast group, also for switches that snoop on MLD.
  virtual Result<> set_membership(const Ip& group, bool is_member) = 0;
  virtual std::string mac() const = 0;  // empty: the link is gone
};

class FrameNetwork {
 public:
  virtual ~FrameNetwork() = default;
  virtual Result<std::unique_ptr<Frames>> open(const std::string& link,
                                               EtherType type,
                                               FrameEvents& events) = 0;
};

}  // namespace coracle::port
