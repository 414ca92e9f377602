// SPDX-License-Identifier: GPL-2.0-or-later
#include "network/node/vip/vip_frames.h"

#include <algorithm>

#include "base/bytes.h"

namespace coracle::proxy {
namespace {

using namespace std::string_view_literals;
using port::kMacBytes;

constexpr std::string_view kAdvertisementMagic = "crcV\x01";  // and the version
constexpr size_t kAdvertisementHeaderBytes = kAdvertisementMagic.size() + kMacBytes + 2;
constexpr size_t kEntryBytes = 17;
constexpr size_t kEntriesMax = 32;  // in one frame, which then fits an MTU of 576

constexpr std::string_view kArpRequest = "\0\1\x08\0\6\4\0\1"sv;  // Ethernet, IPv4
constexpr std::string_view kArpReply = "\0\1\x08\0\6\4\0\2"sv;
constexpr std::string_view kUnknownMac = "\0\0\0\0\0\0"sv;
constexpr size_t kArpBytes = 28;

constexpr size_t kIp6HeaderBytes = 40;
constexpr std::string_view kIcmpFromLink = "\x3a\xff";  // next header 58, hop limit 255
constexpr std::string_view kSolicitationStart = "\x87\0"sv;
constexpr char kSolicitedFlag = 0x40;
constexpr char kOverrideFlag = 0x20;
constexpr Ip kAllNodes{Ip::Bytes{0xff, 2, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1}};
constexpr std::string_view kAllNodesMac = "\x33\x33\0\0\0\1"sv;

std::string_view sixteen_bytes(const Ip& address) {
  return {reinterpret_cast<const char*>(address.mapped().data()), address.mapped().size()};
}

Ip address_at(std::string_view bytes, size_t at) {
  Ip::Bytes address;
  bytes.copy(reinterpret_cast<char*>(address.data()), address.size(), at);
  return Ip(address);
}

uint16_t internet_checksum(std::string_view bytes) {
  uint32_t sum = 0;
  for (size_t i = 0; i < bytes.size(); i++)
    sum += uint32_t{static_cast<uint8_t>(bytes[i])} << (i % 2 == 0 ? 8 : 0);
  while (sum > 0xffff)
    sum = (sum & 0xffff) + (sum >> 16);
  return static_cast<uint16_t>(~sum);
}

std::string neighbour_advertisement(const Ip& target,
                                    const Ip& to,
                                    char flags,
                                    std::string_view mac) {
  std::string icmp = join({"\x88\0\0\0"sv, {&flags, 1}, "\0\0\0"sv, target.bytes(), "\2\1", mac});
  const uint16_t sum =
      internet_checksum(join({target.bytes(), to.bytes(), "\0\0\0\x20\0\0\0\x3a"sv, icmp}));
  icmp[2] = static_cast<char>(sum >> 8);
  icmp[3] = static_cast<char>(sum);
  return join({"\x60\0\0\0\0\x20"sv, kIcmpFromLink, target.bytes(), to.bytes(), icmp});
}

std::optional<NeighbourQuery> parse_arp_request(std::string_view payload) {
  if (payload.size() < kArpBytes || !payload.starts_with(kArpRequest)) return std::nullopt;
  NeighbourQuery query{*Ip::of(payload.substr(24, 4)), *Ip::of(payload.substr(14, 4)),
                       std::string(payload.substr(8, kMacBytes))};
  if (query.target == query.asker) return std::nullopt;
  return query;
}

std::optional<NeighbourQuery> parse_solicitation(std::string_view payload, std::string_view mac) {
  if (payload.size() < kIp6HeaderBytes + 24 || payload.substr(6, 2) != kIcmpFromLink ||
      payload.substr(kIp6HeaderBytes, 2) != kSolicitationStart)
    return std::nullopt;
  NeighbourQuery query{address_at(payload, kIp6HeaderBytes + 8), address_at(payload, 8),
                       std::string(mac)};
  if (!query.target.is_ip6() || !query.asker.is_ip6()) return std::nullopt;
  return query;
}

}  // namespace

std::vector<std::string> encode_advertisement(const Advertisement& advertisement) {
  std::vector<std::string> payloads;
  const std::vector<Advertisement::Entry>& entries = advertisement.entries;
  for (size_t i = 0; i < entries.size(); i++) {
    if (i % kEntriesMax == 0) {
      payloads.push_back(join({kAdvertisementMagic, advertisement.sender}));
      payloads.back() += static_cast<char>(advertisement.health);
      payloads.back() += static_cast<char>(std::min(kEntriesMax, entries.size() - i));
    }
    payloads.back() += static_cast<char>(entries[i].role);
    payloads.back() += sixteen_bytes(entries[i].address);
  }
  return payloads;
}

std::optional<Advertisement> parse_advertisement(std::string_view payload) {
  if (payload.size() < kAdvertisementHeaderBytes || !payload.starts_with(kAdvertisementMagic))
    return std::nullopt;
  const auto health = static_cast<VipHealth>(payload[kAdvertisementHeaderBytes - 2]);
  const size_t count = static_cast<uint8_t>(payload[kAdvertisementHeaderBytes - 1]);
  if (health > VipHealth::kGood || payload.size() < kAdvertisementHeaderBytes + count * kEntryBytes)
    return std::nullopt;
  Advertisement parsed{std::string(payload.substr(kAdvertisementMagic.size(), kMacBytes)), health};
  for (size_t i = 0; i < count; i++) {
    const size_t at = kAdvertisementHeaderBytes + i * kEntryBytes;
    const auto role = static_cast<VipRole>(payload[at]);
    if (role > VipRole::kHolder) return std::nullopt;
    parsed.entries.push_back({address_at(payload, at + 1), role});
  }
  return parsed;
}

std::optional<NeighbourQuery> parse_neighbour_query(port::EtherType type,
                                                    std::string_view payload,
                                                    std::string_view from_mac) {
  if (type == port::EtherType::kArp) return parse_arp_request(payload);
  return parse_solicitation(payload, from_mac);
}

OutgoingFrame neighbour_answer(const NeighbourQuery& query, std::string_view own_mac) {
  if (!query.target.is_ip6())
    return {join({kArpReply, own_mac, query.target.bytes(), query.asker_mac, query.asker.bytes()}),
            query.asker_mac};
  if (query.asker.is_any()) return neighbour_announcement(query.target, own_mac);
  return {
      neighbour_advertisement(query.target, query.asker, kSolicitedFlag | kOverrideFlag, own_mac),
      query.asker_mac};
}

OutgoingFrame neighbour_announcement(const Ip& address, std::string_view own_mac) {
  if (!address.is_ip6())
    return {join({kArpRequest, own_mac, address.bytes(), kUnknownMac, address.bytes()}),
            std::string(port::kBroadcastMac)};
  return {neighbour_advertisement(address, kAllNodes, kOverrideFlag, own_mac),
          std::string(kAllNodesMac)};
}

Ip solicited_node_group(const Ip& address) {
  Ip::Bytes group{0xff, 2, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1, 0xff};
  std::copy_n(address.mapped().begin() + 13, 3, group.begin() + 13);
  return Ip(group);
}

}  // namespace coracle::proxy
