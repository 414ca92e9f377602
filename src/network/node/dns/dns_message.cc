// SPDX-License-Identifier: GPL-2.0-or-later
#include "network/node/dns/dns_message.h"

#include <algorithm>

#include "network/node/dns/dns_wire.h"

namespace coracle::proxy {
namespace {

constexpr uint16_t kResponse = 0x8000;
constexpr uint16_t kOpcodeMask = 0x7800;
constexpr uint16_t kAuthoritative = 0x0400;
constexpr uint16_t kTruncated = 0x0200;
constexpr uint16_t kRecursionDesired = 0x0100;
constexpr uint16_t kRecursionAvailable = 0x0080;
constexpr uint16_t kCheckingDisabled = 0x0010;
constexpr uint32_t kDnssecOk = 0x8000;
constexpr uint16_t kPointer = 0xc000;
constexpr uint16_t kIn = 1;
constexpr uint16_t kAnyClass = 255;

void read_edns(std::string_view bytes, DnsReader& reader, int records, DnsParsed& parsed) {
  for (int i = 0; i < records && reader.good(); ++i) {
    const DnsRecordHead head = read_record(reader);
    if (!reader.good() || head.type != dns_type::kOpt) continue;
    if (parsed.query.edns || head.owner.size() != 1) {
      parsed.rcode = Rcode::kFormatError;
      return;
    }
    parsed.query.edns = true;
    parsed.query.payload = std::max<uint16_t>(head.klass, kDnsPlainBytesMax);
    parsed.query.dnssec_ok = (u32_at(bytes, head.ttl_at) & kDnssecOk) != 0;
    if ((head.ttl >> 16 & 0xff) != 0) parsed.rcode = Rcode::kBadVersion;
  }
}

void put_name(std::string& out, std::string_view wire, std::string_view asked) {
  if (wire.empty()) return put_u16(out, kPointer | kDnsHeaderBytes);
  // The question's name ends with the names of its zones: one pointer into it.
  if (wire.size() > 1 && asked.size() >= wire.size()) {
    const size_t offset = asked.size() - wire.size();
    size_t label = 0;
    while (label < offset)
      label += size_t{1} + static_cast<uint8_t>(asked[label]);
    if (label == offset && same_name(asked.substr(offset), wire))
      return put_u16(out, static_cast<uint16_t>(kPointer | (kDnsHeaderBytes + offset)));
  }
  out.append(wire);
}

size_t put_records(std::string& out,
                   const std::vector<DnsRecord>& records,
                   std::string_view asked,
                   size_t bytes_max) {
  size_t count = 0;
  for (const DnsRecord& record : records) {
    const size_t before = out.size();
    put_name(out, record.owner, asked);
    put_u16(out, record.type);
    put_u16(out, kIn);
    put_u32_big(out, record.ttl);
    put_u16(out, static_cast<uint16_t>(record.data.size()));
    out.append(record.data);
    if (out.size() > bytes_max || count == 0xffff) {
      out.resize(before);
      return count;
    }
    ++count;
  }
  return count;
}

uint16_t flags_for(const DnsQuery& query) {
  return static_cast<uint16_t>(kResponse | kRecursionAvailable |
                               (query.recursion_desired ? kRecursionDesired : 0) |
                               (query.checking_disabled ? kCheckingDisabled : 0));
}

void put_question(std::string& out, const DnsQuestion& question) {
  out.append(question.name);
  put_u16(out, question.type);
  put_u16(out, question.klass);
}

void put_opt(std::string& out, uint32_t flags) {
  out.push_back('\0');
  put_u16(out, dns_type::kOpt);
  put_u16(out, kDnsPayloadBytesMax);
  put_u32_big(out, flags);
  put_u16(out, 0);
}

constexpr size_t kOptBytes = 11;

}  // namespace

DnsRecord address_record(const Ip& address, uint32_t ttl, std::string owner) {
  const uint16_t type = address.is_ip6() ? dns_type::kAaaa : dns_type::kA;
  return {std::move(owner), type, ttl, std::string(address.bytes())};
}

DnsParsed parse_query(std::string_view bytes) {
  DnsParsed parsed;
  if (bytes.size() < kDnsHeaderBytes) return parsed;
  const uint16_t flags = u16_at(bytes, 2);
  if ((flags & kResponse) != 0) return parsed;  // answering answers would go on for ever
  parsed.verdict = DnsVerdict::kRefuse;
  DnsQuery& query = parsed.query;
  query.id = u16_at(bytes, 0);
  query.recursion_desired = (flags & kRecursionDesired) != 0;
  query.checking_disabled = (flags & kCheckingDisabled) != 0;
  parsed.rcode = Rcode::kNotImplemented;
  if ((flags & kOpcodeMask) != 0) return parsed;
  parsed.rcode = Rcode::kFormatError;
  const DnsCounts counts = counts_of(bytes);
  if (counts.questions != 1 || counts.answers != 0) return parsed;
  DnsReader reader(bytes, kDnsHeaderBytes);
  DnsQuestion question{reader.name(), reader.u16(), 0};
  question.klass = reader.u16();
  if (!reader.good()) return parsed;
  query.question = std::move(question);
  parsed.rcode = Rcode::kNoError;
  read_edns(bytes, reader, counts.authority + counts.additional, parsed);
  if (!reader.good()) parsed.rcode = Rcode::kFormatError;
  if (parsed.rcode != Rcode::kNoError) return parsed;
  parsed.rcode = Rcode::kRefused;
  const bool served = query.question.klass == kIn || query.question.klass == kAnyClass;
  if (!served || (query.question.type >= 251 && query.question.type <= 254)) return parsed;
  parsed.verdict = DnsVerdict::kGood;
  return parsed;
}

std::string encode_answer(const DnsQuery& query, const DnsAnswer& answer, size_t bytes_max) {
  std::string out;
  const auto rcode = static_cast<uint16_t>(answer.rcode);
  const auto flags = static_cast<uint16_t>(flags_for(query) | (rcode & 0xf) |
                                           (answer.authoritative ? kAuthoritative : 0));
  put_u16(out, query.id);
  put_u16(out, flags);
  out.append(8, '\0');
  const std::string& asked = query.question.name;
  if (!asked.empty()) {
    put_question(out, query.question);
    set_u16(out, 4, 1);
  }
  const size_t room = bytes_max - std::min(bytes_max, query.edns ? kOptBytes : size_t{0});
  const size_t answers = put_records(out, answer.answers, asked, room);
  set_u16(out, 6, static_cast<uint16_t>(answers));
  if (answers < answer.answers.size()) set_u16(out, 2, flags | kTruncated);
  set_u16(out, 8, static_cast<uint16_t>(put_records(out, answer.authority, asked, room)));
  // What does not fit of the additional section is not missed (RFC 2181 section 9).
  size_t additional = put_records(out, answer.additional, asked, room);
  if (query.edns) {
    put_opt(out, (rcode & 0xff0u) << 20 | (query.dnssec_ok ? kDnssecOk : 0));
    ++additional;
  }
  set_u16(out, 10, static_cast<uint16_t>(additional));
  return out;
}

std::string encode_question(const DnsQuery& query, uint16_t id) {
  std::string out;
  put_u16(out, id);
  put_u16(out, static_cast<uint16_t>((query.recursion_desired ? kRecursionDesired : 0) |
                                     (query.checking_disabled ? kCheckingDisabled : 0)));
  put_u16(out, 1);
  out.append(5, '\0');
  out.push_back(query.edns ? '\1' : '\0');
  put_question(out, query.question);
  if (query.edns) put_opt(out, query.dnssec_ok ? kDnssecOk : 0);
  return out;
}

bool answers_question(std::string_view message, const DnsQuestion& question, uint16_t id) {
  if (message.size() < kDnsHeaderBytes || u16_at(message, 0) != id) return false;
  if ((u16_at(message, 2) & kResponse) == 0 || counts_of(message).questions != 1) return false;
  DnsReader reader(message, kDnsHeaderBytes);
  const std::string name = reader.name();
  const uint16_t type = reader.u16();
  const uint16_t klass = reader.u16();
  if (!reader.good() || type != question.type || klass != question.klass) return false;
  // Uncompressed, so that the asker's letters can replace it.
  return same_name(name, question.name) &&
         same_name(message.substr(kDnsHeaderBytes, name.size()), name);
}

uint8_t rcode_of(std::string_view message) {
  return static_cast<uint8_t>(message[3]) & 0xf;
}

bool is_truncated(std::string_view message) {
  return (u16_at(message, 2) & kTruncated) != 0;
}

std::string readdress(std::string_view message,
                      const DnsQuery& query,
                      uint32_t age_seconds,
                      size_t bytes_max) {
  std::string out(message);
  const bool whole = for_each_record(message, [&](int, const DnsRecordHead& head) {
    if (head.type == dns_type::kOpt) return;
    const uint32_t left = head.ttl - std::min(head.ttl, age_seconds);
    set_u16(out, head.ttl_at, static_cast<uint16_t>(left >> 16));
    set_u16(out, head.ttl_at + 2, static_cast<uint16_t>(left & 0xffff));
  });
  const size_t question_bytes = query.question.name.size() + 4;
  if (!whole || out.size() < kDnsHeaderBytes + question_bytes) return {};
  set_u16(out, 0, query.id);
  constexpr uint16_t kKept = 0x063f;  // AA, TC, AD and the rcode
  set_u16(out, 2, static_cast<uint16_t>(flags_for(query) | (u16_at(out, 2) & kKept)));
  // The letters of who asked: some resolvers check them (draft-vixie-dnsext-dns0x20).
  out.replace(kDnsHeaderBytes, query.question.name.size(), query.question.name);
  if (out.size() <= bytes_max) return out;
  out.resize(kDnsHeaderBytes + question_bytes);
  set_u16(out, 2, u16_at(out, 2) | kTruncated);
  for (const size_t at : {6u, 8u, 10u})
    set_u16(out, at, 0);
  return out;
}

std::optional<uint32_t> seconds_to_keep(std::string_view message) {
  std::optional<uint32_t> least;
  const bool whole = for_each_record(message, [&](int section, const DnsRecordHead& head) {
    if (head.type == dns_type::kOpt) return;
    uint32_t seconds = head.ttl;
    // RFC 2308: the last number of the SOA limits a negative answer.
    if (section == 1 && head.type == dns_type::kSoa && head.data_bytes >= 22)
      seconds = std::min(seconds, u32_at(message, head.data_at + head.data_bytes - 4));
    least = std::min(least.value_or(seconds), seconds);
  });
  return whole ? least : std::nullopt;
}

void mark_truncated(std::string& message) {
  message[2] = static_cast<char>(message[2] | 0x02);  // TC
}

std::vector<DnsRecord> addresses_in(std::string_view message) {
  std::vector<DnsRecord> found;
  for_each_record(message, [&](int section, const DnsRecordHead& head) {
    if (section != 0 || head.klass != kIn) return;
    std::string data(message.substr(head.data_at, head.data_bytes));
    if (head.type == dns_type::kCname) {
      DnsReader reader(message, head.data_at);
      data = reader.name();
      if (!reader.good()) return;
    } else if (head.type != dns_type::kA && head.type != dns_type::kAaaa) {
      return;
    }
    found.push_back({head.owner, head.type, head.ttl, std::move(data)});
  });
  return found;
}

}  // namespace coracle::proxy
