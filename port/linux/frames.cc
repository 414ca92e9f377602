// SPDX-License-Identifier: GPL-2.0-or-later
#include "port/linux/frames.h"

#include <cerrno>
#include <cstring>
#include <map>

#include <linux/filter.h>
#include <net/if.h>
#include <netinet/in.h>
#include <netpacket/packet.h>
#include <sys/socket.h>

#include "base/bytes.h"
#include "port/linux/os_error.h"

namespace coracle::port_linux {
namespace {

constexpr uint32_t kFrameBytesMax = 1500;

// The rest of the link's IPv6 traffic must not be copied to this process.
Result<> accept_only_solicitations(int fd) {
  constexpr uint32_t kNextHeaderAt = 6;
  constexpr uint32_t kIcmpTypeAt = 40;
  constexpr uint32_t kSolicitationType = 135;
  sock_filter code[] = {{BPF_LD | BPF_B | BPF_ABS, 0, 0, kNextHeaderAt},
                        {BPF_JMP | BPF_JEQ | BPF_K, 0, 3, IPPROTO_ICMPV6},
                        {BPF_LD | BPF_B | BPF_ABS, 0, 0, kIcmpTypeAt},
                        {BPF_JMP | BPF_JEQ | BPF_K, 0, 1, kSolicitationType},
                        {BPF_RET | BPF_K, 0, 0, kFrameBytesMax},
                        {BPF_RET | BPF_K, 0, 0, 0}};
  const sock_fprog program{std::size(code), code};
  if (::setsockopt(fd, SOL_SOCKET, SO_ATTACH_FILTER, &program, sizeof program) != 0)
    return os_error(errno, "filter a packet socket");
  return {};
}

class LoopFrames final : public port::Frames {
 public:
  LoopFrames(port::EtherType type, port::FrameEvents& events) : type_(type), events_(events) {}

  Result<> open(Loop& loop, const std::string& link) {
    index_ = ::if_nametoindex(link.c_str());
    if (index_ == 0) return os_error(errno, join({"interface ", link}));
    fd_ = Fd(::socket(AF_PACKET, SOCK_DGRAM | SOCK_NONBLOCK | SOCK_CLOEXEC, 0));
    if (!fd_.valid()) return os_error(errno, "packet socket");
    if (type_ == port::EtherType::kIp6) TRY(accept_only_solicitations(fd_.get()));
    const sockaddr_ll at = address_of({});
    if (::bind(fd_.get(), reinterpret_cast<const sockaddr*>(&at), sizeof at) != 0)
      return os_error(errno, join({"bind a packet socket to ", link}));
    poll_.reset(new uv_poll_t);
    ASSERT(uv_poll_init(loop.uv(), poll_.get(), fd_.get()) == 0);
    poll_->data = this;
    uv_poll_start(poll_.get(), UV_READABLE, on_readable);
    return {};
  }

  Result<> send(std::string_view payload, std::string_view to_mac) override {
    const sockaddr_ll to = address_of(to_mac);
    if (::sendto(fd_.get(), payload.data(), payload.size(), 0,
                 reinterpret_cast<const sockaddr*>(&to), sizeof to) < 0)
      return os_error(errno, "send a frame");
    return {};
  }

  // Several addresses may have one group.
  Result<> set_membership(const Ip& group, bool is_member) override {
    if (!is_member && !groups_.contains(group)) return {};
    uint32_t& uses = groups_[group];
    if (is_member ? uses++ > 0 : --uses > 0) return {};
    if (!is_member) groups_.erase(group);
    if (!member_.valid()) member_ = Fd(::socket(AF_INET6, SOCK_DGRAM | SOCK_CLOEXEC, 0));
    ipv6_mreq request{};
    std::memcpy(&request.ipv6mr_multiaddr, group.mapped().data(), sizeof request.ipv6mr_multiaddr);
    request.ipv6mr_interface = index_;
    if (::setsockopt(member_.get(), IPPROTO_IPV6, is_member ? IPV6_JOIN_GROUP : IPV6_LEAVE_GROUP,
                     &request, sizeof request) != 0)
      return os_error(errno, join({"multicast group ", group.text()}));
    return {};
  }

  std::string mac() const override {
    sockaddr_ll own{};
    socklen_t size = sizeof own;
    if (::getsockname(fd_.get(), reinterpret_cast<sockaddr*>(&own), &size) != 0) return {};
    return std::string(mac_of(own));
  }

 private:
  static std::string_view mac_of(const sockaddr_ll& address) {
    if (address.sll_halen != port::kMacBytes) return {};
    return {reinterpret_cast<const char*>(address.sll_addr), port::kMacBytes};
  }

  sockaddr_ll address_of(std::string_view mac) const {
    sockaddr_ll address{};
    address.sll_family = AF_PACKET;
    address.sll_protocol = htons(static_cast<uint16_t>(type_));
    address.sll_ifindex = static_cast<int>(index_);
    address.sll_halen = port::kMacBytes;
    mac.copy(reinterpret_cast<char*>(address.sll_addr), port::kMacBytes);
    return address;
  }

  // A link that goes down is an error on the socket, and libuv stops polling after an error.
  static void on_readable(uv_poll_t* poll, int status, int) noexcept {
    if (status < 0) uv_poll_start(poll, UV_READABLE, on_readable);
    static_cast<LoopFrames*>(poll->data)->receive();
  }

  void receive() {
    char bytes[kFrameBytesMax];
    sockaddr_ll from{};
    socklen_t size = sizeof from;
    const ssize_t got =
        ::recvfrom(fd_.get(), bytes, sizeof bytes, 0, reinterpret_cast<sockaddr*>(&from), &size);
    // The kernel also shows the frames of VLANs and other links on top of this one.
    const bool is_for_us =
        from.sll_pkttype <= PACKET_MULTICAST && from.sll_ifindex == static_cast<int>(index_);
    if (got > 0 && is_for_us && !mac_of(from).empty())
      events_.on_frame(type_, {bytes, static_cast<size_t>(got)}, mac_of(from));
  }

  const port::EtherType type_;
  port::FrameEvents& events_;
  unsigned index_ = 0;
  Fd fd_;
  Fd member_;
  std::map<Ip, uint32_t> groups_;
  UvHandle<uv_poll_t> poll_;
};

}  // namespace

Result<std::unique_ptr<port::Frames>> LoopFrameNetwork::open(const std::string& link,
                                                             port::EtherType type,
                                                             port::FrameEvents& events) {
  auto frames = std::make_unique<LoopFrames>(type, events);
  TRY(frames->open(loop_, link));
  return std::unique_ptr<port::Frames>(std::move(frames));
}

}  // namespace coracle::port_linux
