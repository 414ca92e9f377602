// SPDX-License-Identifier: GPL-2.0-or-later
#include "network/node/wireguard/path_message.h"

#include <algorithm>

#include "base/bytes.h"

namespace coracle::node {
namespace {

constexpr size_t kPathMessageBytes = 20;
constexpr size_t kIpAndUdpHeaderBytes = 28;

}  // namespace

// The last 28 bits of an IPv6 prefix, or the first 28 of an IPv4 address.
PeerId peer_id(const Networks& pods) {
  const Cidr range = pods.primary();
  const Ip::Bytes bytes = range.network().mapped();
  const size_t end = range.is_ip6() ? range.prefix : 124;
  PeerId id = 0;
  for (size_t bit = 0; bit < end; ++bit)
    id = id << 1 | (PeerId{bytes[bit / 8]} >> (7 - bit % 8) & 1);
  return id | 0xf0000000;
}

std::string PathMessage::encode() const {
  const std::string_view address = observed ? observed.address.bytes() : "";
  const auto head =
      static_cast<uint32_t>(static_cast<size_t>(type) | address.size() << 8 | size_t{size} << 16);
  std::string bytes;
  for (const uint32_t word : {head, from, to, path.generation, path.relay})
    put_u32(bytes, word);
  if (observed) put_u32(bytes, observed.port);
  bytes += address;
  if (type != Type::kReply && size > bytes.size() + kIpAndUdpHeaderBytes)
    bytes.resize(size - kIpAndUdpHeaderBytes);
  return bytes;
}

std::optional<PathMessage> PathMessage::decode(std::string_view bytes) {
  if (bytes.size() < kPathMessageBytes) return {};
  const auto word = [&](size_t index) { return get_u32(bytes.data() + 4 * index); };
  PathMessage message{static_cast<Type>(bytes[0]),
                      word(1),
                      word(2),
                      {word(3), word(4)},
                      static_cast<uint16_t>(word(0) >> 16)};
  if (message.type < Type::kProbe || message.type > Type::kReply) return {};
  const size_t address_bytes = static_cast<uint8_t>(bytes[1]);
  if (address_bytes == 0) return message;
  if (bytes.size() < kPathMessageBytes + 4 + address_bytes) return {};
  const std::optional<Ip> address = Ip::of(bytes.substr(kPathMessageBytes + 4, address_bytes));
  if (!address) return {};
  message.observed = {*address, static_cast<uint16_t>(word(5))};
  return message;
}

}  // namespace coracle::node
