// SPDX-License-Identifier: GPL-2.0-or-later
#include "base/ip.h"

#include <algorithm>
#include <charconv>
#include <cstdio>

#include "base/bytes.h"

namespace coracle {

namespace {

constexpr size_t kNone = std::string_view::npos;
constexpr size_t kBytes = 16;
constexpr size_t kMapped = 12;  // bytes in front of an IPv4 address

// Eight groups of at most four digits; "::" once, for as many zeros as are missing.
std::optional<Ip> parse_ip6(std::string_view text) {
  Ip::Bytes bytes{};
  size_t size = 0;
  size_t gap = kNone;  // where "::" stands, in bytes
  const bool begins_with_gap = text.starts_with("::");
  if (text.starts_with(':') && !begins_with_gap) return std::nullopt;
  text.remove_prefix(begins_with_gap);
  while (!text.empty()) {
    if (text.front() == ':') {
      if (gap != kNone) return std::nullopt;
      gap = size;
      text.remove_prefix(1);
      continue;
    }
    const std::string_view group = text.substr(0, text.find(':'));
    uint16_t value = 0;
    const auto [end, wrong] = std::from_chars(group.begin(), group.end(), value, 16);
    if (wrong != std::errc() || end != group.end() || group.size() > 4 || size == kBytes)
      return std::nullopt;
    bytes[size++] = static_cast<uint8_t>(value >> 8);
    bytes[size++] = static_cast<uint8_t>(value);
    text.remove_prefix(group.size());
    if (text == ":") return std::nullopt;
    if (!text.empty()) text.remove_prefix(1);
  }
  if (gap == kNone ? size != kBytes : size > kBytes - 2) return std::nullopt;
  if (gap != kNone) std::rotate(bytes.begin() + gap, bytes.begin() + size, bytes.end());
  const Ip ip(bytes);
  return ip.is_ip6() ? std::optional(ip) : std::nullopt;
}

std::string text_of_ip6(const Ip::Bytes& bytes) {
  size_t gap = kBytes;  // the longest run of zero groups, of two or more
  size_t gap_size = 2;
  for (size_t i = 0; i < kBytes; i += 2) {
    size_t end = i;
    while (end < kBytes && (bytes[end] | bytes[end + 1]) == 0)
      end += 2;
    if (end - i <= gap_size) continue;
    gap = i;
    gap_size = end - i;
  }
  std::string out;
  for (size_t i = 0; i < kBytes; i += 2) {
    if (i == gap) {
      out += "::";
      i += gap_size - 2;
      continue;
    }
    if (!out.empty() && out.back() != ':') out += ':';
    char part[8];
    const int size = std::snprintf(part, sizeof part, "%x", bytes[i] << 8 | bytes[i + 1]);
    out.append(part, static_cast<size_t>(size));
  }
  return out;
}

// Bits in front of the prefix's own ones.
size_t lead(const Ip& ip) {
  return ip.is_ip6() ? 0 : kMapped * 8;
}

}  // namespace

std::string Ip4::text() const {
  return join({std::to_string(value >> 24), ".", std::to_string(value >> 16 & 255), ".",
               std::to_string(value >> 8 & 255), ".", std::to_string(value & 255)});
}

std::string Cidr4::text() const {
  return join({address.text(), "/", std::to_string(prefix)});
}

std::optional<Ip4> parse_ip4(std::string_view text) {
  uint32_t value = 0;
  for (int left = 4; left > 0; --left) {
    const size_t dot = text.find('.');
    if ((dot == std::string_view::npos) != (left == 1)) return std::nullopt;
    const std::string_view part = text.substr(0, dot);
    if (left > 1) text.remove_prefix(dot + 1);
    const auto octet = parse_unsigned(part);
    if (!octet || *octet > 255 || (part.size() > 1 && part[0] == '0')) return std::nullopt;
    value = value << 8 | static_cast<uint32_t>(*octet);
  }
  return Ip4{value};
}

std::optional<Ip4> Ip::ip4() const {
  constexpr Ip kAny;
  if (!std::equal(bytes_.begin(), bytes_.begin() + kMapped, kAny.bytes_.begin()))
    return std::nullopt;
  return Ip4{low_bits()};
}

uint32_t Ip::low_bits() const {
  return static_cast<uint32_t>(bytes_[12]) << 24 | static_cast<uint32_t>(bytes_[13]) << 16 |
         static_cast<uint32_t>(bytes_[14]) << 8 | bytes_[15];
}

std::optional<Ip> Ip::of(std::string_view bytes) {
  if (bytes.size() != 4 && bytes.size() != kBytes) return std::nullopt;
  Ip ip;
  std::copy(bytes.begin(), bytes.end(), ip.bytes_.end() - static_cast<ptrdiff_t>(bytes.size()));
  return ip;
}

bool Ip::is_any() const {
  return *this == Ip() || *this == Ip(Bytes{});
}

std::string_view Ip::bytes() const {
  const std::string_view all(reinterpret_cast<const char*>(bytes_.data()), kBytes);
  return is_ip6() ? all : all.substr(kMapped);
}

std::string Ip::text() const {
  const std::optional<Ip4> four = ip4();
  return four ? four->text() : text_of_ip6(bytes_);
}

Ip any_address(bool is_ip6) {
  return is_ip6 ? Ip(Ip::Bytes{}) : Ip();
}

Ip loopback_address(bool is_ip6) {
  return is_ip6 ? Ip(Ip::Bytes{0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1}) : Ip4{0x7f000001};
}

bool is_loopback(const Ip& ip) {
  const std::optional<Ip4> four = ip.ip4();
  return four ? is_loopback(*four) : ip == loopback_address(true);
}

bool is_link_local(const Ip& ip) {
  constexpr Cidr kFour{Ip4{0xa9fe0000}, 16};
  constexpr Cidr kSix{Ip(Ip::Bytes{0xfe, 0x80}), 10};
  return kFour.contains(ip) || kSix.contains(ip);
}

std::optional<Cidr4> Cidr::cidr4() const {
  const std::optional<Ip4> four = address.ip4();
  return four ? std::optional(Cidr4{*four, prefix}) : std::nullopt;
}

Ip Cidr::network() const {
  Ip::Bytes bytes = address.mapped();
  for (size_t bit = lead(address) + prefix; bit < kBytes * 8; bit = (bit / 8 + 1) * 8)
    bytes[bit / 8] = static_cast<uint8_t>(bytes[bit / 8] & ~(0xff >> bit % 8));
  return Ip(bytes);
}

bool Cidr::contains(const Ip& ip) const {
  return ip.is_ip6() == is_ip6() && Cidr{ip, prefix}.network() == network();
}

bool Cidr::contains(const Cidr& all) const {
  return all.prefix >= prefix && contains(all.address);
}

Cidr Cidr::part(uint8_t length, uint64_t index) const {
  Ip::Bytes bytes = network().mapped();
  const size_t end = lead(address) + length;  // behind the last bit that counts
  // Added byte by byte, from the one that holds the last bit.
  const unsigned shift = static_cast<unsigned>((8 - end % 8) % 8);
  uint64_t carry = 0;
  for (size_t at = (end + 7) / 8; at-- > 0 && (index != 0 || carry != 0);) {
    const unsigned bits = at == (end + 7) / 8 - 1 ? 8 - shift : 8;
    const uint64_t digit = (index & ((1u << bits) - 1)) << (8 - bits);
    const uint64_t sum = bytes[at] + digit + carry;
    bytes[at] = static_cast<uint8_t>(sum);
    carry = sum >> 8;
    index >>= bits;
  }
  return {Ip(bytes), length};
}

Ip Cidr::nth(uint64_t index) const {
  return part(address.bits(), index).address;
}

std::string Cidr::text() const {
  return join({address.text(), "/", std::to_string(prefix)});
}

std::optional<Ip> parse_ip(std::string_view text) {
  if (text.find(':') != kNone) return parse_ip6(text);
  const std::optional<Ip4> four = parse_ip4(text);
  return four ? std::optional<Ip>(*four) : std::nullopt;
}

std::optional<Cidr> parse_cidr(std::string_view text) {
  const size_t slash = text.find('/');
  if (slash == kNone) return std::nullopt;
  const std::optional<Ip> address = parse_ip(text.substr(0, slash));
  const std::string_view bits = text.substr(slash + 1);
  const std::optional<uint64_t> prefix = parse_unsigned(bits);
  if (!address || !prefix || *prefix > address->bits() || (bits.size() > 1 && bits[0] == '0'))
    return std::nullopt;
  return Cidr{*address, static_cast<uint8_t>(*prefix)};
}

std::string_view ip_family(std::string_view address) {
  return address.find(':') == kNone ? "IPv4" : "IPv6";
}

std::string host_and_port(std::string_view host, std::string_view port) {
  const bool six = ip_family(host) == "IPv6";
  return join({six ? "[" : "", host, six ? "]:" : ":", port});
}

std::string host_and_port(std::string_view host, uint16_t port) {
  return host_and_port(host, std::to_string(port));
}

std::optional<HostPort> parse_host_port(std::string_view text, uint16_t default_port) {
  if (const std::optional<Ip> bare = parse_ip(text)) return HostPort{bare->text(), default_port};
  const size_t colon = text.ends_with(']') ? kNone : text.rfind(':');
  const uint64_t port =
      colon == kNone ? default_port : parse_unsigned(text.substr(colon + 1)).value_or(0);
  if (port == 0 || port > UINT16_MAX) return std::nullopt;
  const std::string_view host = text.substr(0, colon);
  if (host.find_first_of("[:]") == kNone)
    return HostPort{std::string(host), static_cast<uint16_t>(port)};
  if (!host.starts_with('[') || !host.ends_with(']')) return std::nullopt;
  const std::optional<Ip> address = parse_ip6(host.substr(1, host.size() - 2));
  if (!address) return std::nullopt;
  return HostPort{address->text(), static_cast<uint16_t>(port)};
}

std::string host_of(std::string_view host_port) {
  return parse_host_port(host_port, 1).value_or(HostPort()).host;
}

bool is_loopback_host(std::string_view host) {
  return is_loopback(parse_ip(host).value_or(Ip()));
}

Cidr Networks::primary() const {
  return four ? *four : six.value_or(Cidr());
}

void Networks::set(const Cidr& range) {
  (range.is_ip6() ? six : four) = Cidr(range.network(), range.prefix);
}

std::optional<Cidr> Networks::around(const Ip& address) const {
  if (four && four->contains(address)) return four;
  return six && six->contains(address) ? six : std::nullopt;
}

std::string Networks::text() const {
  return four && six ? join({four->text(), ",", six->text()}) : primary().text();
}

std::optional<Networks> parse_networks(std::string_view text) {
  const size_t comma = text.find(',');
  const std::optional<Cidr> first = parse_cidr(text.substr(0, comma));
  if (!first) return std::nullopt;
  if (comma == kNone) return first->is_ip6() ? Networks{{}, first} : Networks{first, {}};
  const std::optional<Cidr> six = parse_cidr(text.substr(comma + 1));
  if (first->is_ip6() || !six || !six->is_ip6()) return std::nullopt;
  return Networks{first, six};
}

std::vector<Cidr> ranges_of(const Networks& networks) {
  std::vector<Cidr> ranges;
  if (networks.four) ranges.push_back(*networks.four);
  if (networks.six) ranges.push_back(*networks.six);
  return ranges;
}

}  // namespace coracle
