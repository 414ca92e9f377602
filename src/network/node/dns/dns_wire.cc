// SPDX-License-Identifier: GPL-2.0-or-later
#include "network/node/dns/dns_wire.h"

#include <algorithm>

#include "base/bytes.h"

namespace coracle::proxy {
namespace {

constexpr int kPointersMax = 16;
constexpr size_t kLabelBytesMax = 63;

char lower(char c) {
  return c >= 'A' && c <= 'Z' ? static_cast<char>(c + 32) : c;
}

}  // namespace

std::string wire_name(std::string_view dotted) {
  if (dotted.ends_with('.')) dotted.remove_suffix(1);
  std::string wire;
  for (const std::string_view label : split(dotted, '.')) {
    if (label.empty() || label.size() > kLabelBytesMax) return {};
    wire.push_back(static_cast<char>(label.size()));
    wire.append(label);
  }
  wire.push_back('\0');
  return wire.size() <= kDnsNameBytesMax ? wire : std::string();
}

std::vector<std::string> labels_of(std::string_view wire) {
  std::vector<std::string> labels;
  size_t at = 0;
  while (at < wire.size() && wire[at] != '\0') {
    const size_t length = static_cast<uint8_t>(wire[at]);
    std::string label(wire.substr(at + 1, length));
    for (char& c : label)
      c = lower(c);
    labels.push_back(std::move(label));
    at += 1 + length;
  }
  return labels;
}

uint16_t u16_at(std::string_view bytes, size_t at) {
  return static_cast<uint16_t>(static_cast<uint8_t>(bytes[at]) << 8 |
                               static_cast<uint8_t>(bytes[at + 1]));
}

uint32_t u32_at(std::string_view bytes, size_t at) {
  return uint32_t{u16_at(bytes, at)} << 16 | u16_at(bytes, at + 2);
}

void set_u16(std::string& bytes, size_t at, uint16_t value) {
  bytes[at] = static_cast<char>(value >> 8);
  bytes[at + 1] = static_cast<char>(value & 0xff);
}

bool same_name(std::string_view a, std::string_view b) {
  return std::equal(a.begin(), a.end(), b.begin(), b.end(),
                    [](char x, char y) { return lower(x) == lower(y); });
}

void put_u16(std::string& out, uint16_t value) {
  out.push_back(static_cast<char>(value >> 8));
  out.push_back(static_cast<char>(value & 0xff));
}

void put_u32_big(std::string& out, uint32_t value) {
  put_u16(out, static_cast<uint16_t>(value >> 16));
  put_u16(out, static_cast<uint16_t>(value & 0xffff));
}

// A pointer leads backwards only, so a chain of them ends.
std::string DnsReader::name() {
  std::string wire;
  size_t from = at_;
  bool jumped = false;
  for (int pointers = 0; good_ && from < bytes_.size();) {
    const auto length = static_cast<uint8_t>(bytes_[from]);
    if ((length & 0xc0) == 0xc0) {
      if (from + 2 > bytes_.size() || ++pointers > kPointersMax) return give_up();
      const size_t target = u16_at(bytes_, from) & 0x3fff;
      if (!jumped) at_ = from + 2;
      jumped = true;
      if (target >= from) return give_up();
      from = target;
      continue;
    }
    if (length > kLabelBytesMax || bytes_.size() - from < size_t{1} + length) return give_up();
    wire.append(bytes_.substr(from, size_t{1} + length));
    if (wire.size() > kDnsNameBytesMax) return give_up();
    from += size_t{1} + length;
    if (length != 0) continue;
    if (!jumped) at_ = from;
    return wire;
  }
  return give_up();
}

DnsRecordHead read_record(DnsReader& reader) {
  DnsRecordHead head;
  head.owner = reader.name();
  head.type = reader.u16();
  head.klass = reader.u16();
  head.ttl_at = reader.at();
  head.ttl = reader.u32();
  head.data_bytes = reader.u16();
  head.data_at = reader.at();
  reader.skip(head.data_bytes);
  return head;
}

DnsCounts counts_of(std::string_view message) {
  return {u16_at(message, 4), u16_at(message, 6), u16_at(message, 8), u16_at(message, 10)};
}

}  // namespace coracle::proxy
