// SPDX-License-Identifier: GPL-2.0-or-later
// The bytes of DNS messages: numbers, names, records. Reads anything without harm: lengths and
// pointers are checked, a name has at most 255 bytes, a chain of pointers at most 16 links.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

namespace coracle::proxy {

inline constexpr size_t kDnsHeaderBytes = 12;
inline constexpr size_t kDnsNameBytesMax = 255;

std::string wire_name(std::string_view dotted);             // empty: a label is empty or too long
std::vector<std::string> labels_of(std::string_view wire);  // lower case, without the root
bool same_name(std::string_view a, std::string_view b);

uint16_t u16_at(std::string_view bytes, size_t at);
uint32_t u32_at(std::string_view bytes, size_t at);
void set_u16(std::string& bytes, size_t at, uint16_t value);
void put_u16(std::string& out, uint16_t value);
void put_u32_big(std::string& out, uint32_t value);

// Reads a message from front to back; after an error everything fails.
class DnsReader {
 public:
  DnsReader(std::string_view bytes, size_t at) : bytes_(bytes), at_(at) {}
  bool good() const { return good_; }
  size_t at() const { return at_; }
  size_t left() const { return good_ ? bytes_.size() - at_ : 0; }
  uint16_t u16() { return has(2) ? u16_at(bytes_, (at_ += 2) - 2) : uint16_t{0}; }
  uint32_t u32() { return has(4) ? u32_at(bytes_, (at_ += 4) - 4) : 0; }
  void skip(size_t bytes) {
    if (has(bytes)) at_ += bytes;
  }
  std::string name();

 private:
  bool has(size_t bytes) {
    good_ = good_ && at_ <= bytes_.size() && bytes_.size() - at_ >= bytes;
    return good_;
  }
  std::string give_up() {
    good_ = false;
    return {};
  }

  std::string_view bytes_;
  size_t at_;
  bool good_ = true;
};

struct DnsRecordHead {
  std::string owner;
  uint16_t type = 0;
  uint16_t klass = 0;
  size_t ttl_at = 0;
  uint32_t ttl = 0;
  size_t data_at = 0;
  uint16_t data_bytes = 0;
};

DnsRecordHead read_record(DnsReader& reader);

struct DnsCounts {
  uint16_t questions;
  uint16_t answers;
  uint16_t authority;
  uint16_t additional;
};

DnsCounts counts_of(std::string_view message);

// Calls visit(section, head) for each record; false: the message is malformed.
template <class Visit>
bool for_each_record(std::string_view message, Visit visit) {
  if (message.size() < kDnsHeaderBytes) return false;
  const DnsCounts counts = counts_of(message);
  DnsReader reader(message, kDnsHeaderBytes);
  for (int i = 0; i < counts.questions && reader.good(); ++i) {
    reader.name();
    reader.skip(4);
  }
  const uint16_t sections[] = {counts.answers, counts.authority, counts.additional};
  for (int section = 0; section < 3; ++section) {
    for (int i = 0; i < sections[section] && reader.good(); ++i) {
      const DnsRecordHead head = read_record(reader);
      if (reader.good()) visit(section, head);
    }
  }
  return reader.good();
}

}  // namespace coracle::proxy
