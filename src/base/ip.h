// SPDX-License-Identifier: GPL-2.0-or-later
// Addresses and prefixes. Ip4 and Cidr4 are plain integers in host byte order, for what is IPv4
// only and counts addresses; Ip and Cidr hold either family.
#pragma once

#include <array>
#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace coracle {

struct Ip4 {
  uint32_t value = 0;
  friend constexpr auto operator<=>(Ip4, Ip4) = default;
  std::string text() const;
};

constexpr bool is_loopback(Ip4 ip) {
  return ip.value >> 24 == 127;
}

struct Cidr4 {
  Ip4 address;  // as written; network() masks it
  uint8_t prefix = 32;
  friend constexpr auto operator<=>(Cidr4, Cidr4) = default;
  uint32_t mask() const { return prefix == 0 ? 0 : ~uint32_t{0} << (32 - prefix); }
  Ip4 network() const { return {address.value & mask()}; }
  bool contains(Ip4 ip) const { return (ip.value & mask()) == (address.value & mask()); }
  std::string text() const;
};

std::optional<Ip4> parse_ip4(std::string_view text);  // dotted quad, no leading zeros

// Sixteen bytes in the order of the network. IPv4 lies in them as RFC 4291 maps it (2.5.5.2); as a
// text, such an address is written as IPv4 only, so that one address has one name.
class Ip {
 public:
  using Bytes = std::array<uint8_t, 16>;

  constexpr Ip() = default;  // 0.0.0.0
  // NOLINTNEXTLINE(google-explicit-constructor): every Ip4 is an Ip
  constexpr Ip(Ip4 four) {
    for (size_t i = 0; i < 4; ++i)
      bytes_[12 + i] = static_cast<uint8_t>(four.value >> (24 - 8 * i));
  }
  constexpr explicit Ip(const Bytes& bytes) : bytes_(bytes) {}

  static std::optional<Ip> of(std::string_view bytes);  // 4 or 16, as in a packet

  std::optional<Ip4> ip4() const;  // none: it is IPv6
  bool is_ip6() const { return !ip4(); }
  uint8_t bits() const { return is_ip6() ? 128 : 32; }
  bool is_any() const;             // 0.0.0.0 or ::
  std::string_view bytes() const;  // 4 or 16, as in a packet
  const Bytes& mapped() const { return bytes_; }
  uint32_t low_bits() const;  // the last 32
  std::string text() const;   // of IPv6 as RFC 5952 wants it
  friend constexpr auto operator<=>(const Ip&, const Ip&) = default;

 private:
  Bytes bytes_ = {0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0xff, 0xff, 0, 0, 0, 0};
};

Ip any_address(bool is_ip6);       // 0.0.0.0 or ::
Ip loopback_address(bool is_ip6);  // 127.0.0.1 or ::1
bool is_loopback(const Ip& ip);    // 127.0.0.0/8, ::1
bool is_link_local(const Ip& ip);  // 169.254.0.0/16, fe80::/10

struct Cidr {
  Ip address;           // as written; network() masks it
  uint8_t prefix = 32;  // at most 32 or 128
  constexpr Cidr() = default;
  constexpr Cidr(const Ip& ip, uint8_t bits) : address(ip), prefix(bits) {}
  // NOLINTNEXTLINE(google-explicit-constructor): every Cidr4 is a Cidr
  constexpr Cidr(const Cidr4& four) : address(four.address), prefix(four.prefix) {}

  std::optional<Cidr4> cidr4() const;
  bool is_ip6() const { return address.is_ip6(); }
  Ip network() const;
  bool contains(const Ip& ip) const;     // never one of the other family
  bool contains(const Cidr& all) const;  // all of it
  // The `index`th part of this length, counted from 0. The caller knows that there are so many.
  Cidr part(uint8_t length, uint64_t index) const;
  Ip nth(uint64_t index) const;  // address, counted from 0: that of the network
  std::string text() const;
  friend constexpr auto operator<=>(const Cidr&, const Cidr&) = default;
};

std::optional<Ip> parse_ip(std::string_view text);
std::string_view ip_family(std::string_view address);  // "IPv4" or "IPv6", as the API says it
// "192.0.2.1:80", "[2001:db8::1]:80" (RFC 3986, 3.2.2).
std::string host_and_port(std::string_view host, std::string_view port);
std::string host_and_port(std::string_view host, uint16_t port);
// The reverse. The port is optional, and without it so are the brackets. An IPv6 address is
// returned in its canonical form; other hosts are not checked.
struct HostPort {
  std::string host;
  uint16_t port = 0;
};
std::optional<HostPort> parse_host_port(std::string_view text, uint16_t default_port);
std::string host_of(std::string_view host_port);  // empty if that is malformed
bool is_loopback_host(std::string_view host);     // false for a name
std::optional<Cidr> parse_cidr(std::string_view text);

// The networks of a cluster, as configuration writes them: "10.42.0.0/16", "fd42::/48", or with two
// families "10.42.0.0/16,fd42::/48". IPv4 comes first.
struct Networks {
  std::optional<Cidr> four;
  std::optional<Cidr> six;
  // Nodes, the API and the cluster DNS have their addresses in the family of this one.
  Cidr primary() const;
  bool is_ip6_only() const { return six && !four; }
  const std::optional<Cidr>& of_family(bool is_ip6) const { return is_ip6 ? six : four; }
  void set(const Cidr& range);  // replaces the one of its family, and clears the host bits
  std::optional<Cidr> around(const Ip& address) const;  // the one that the address lies in
  std::string text() const;
  friend bool operator==(const Networks&, const Networks&) = default;
};
std::optional<Networks> parse_networks(std::string_view text);
std::vector<Cidr> ranges_of(const Networks& networks);  // the primary one first

}  // namespace coracle
