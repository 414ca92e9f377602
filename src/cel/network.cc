// SPDX-License-Identifier: GPL-2.0-or-later
// Addresses and ranges of both families: a kIp is its 4 or 16 bytes, a kCidr has one more behind
// them, the length of the prefix.
#include "base/bytes.h"
#include "base/ip.h"
#include "cel/lexer.h"
#include "cel/library.h"

namespace coracle::cel {
namespace {

bool parse_address(std::string_view text, std::string& bytes) {
  const std::optional<Ip> ip = parse_ip(without_dotted_tail(text));
  if (ip) bytes = ip->bytes();
  return ip.has_value();
}

bool parse_range(std::string_view text, std::string& bytes) {
  const std::optional<Cidr> range = parse_cidr(without_dotted_tail(text));
  if (range)
    bytes = join({range->address.bytes(), {reinterpret_cast<const char*>(&range->prefix), 1}});
  return range.has_value();
}

Cidr range_of(std::string_view bytes) {
  const auto prefix = static_cast<uint8_t>(bytes.back());
  return {*Ip::of(bytes.substr(0, bytes.size() - 1)), prefix};
}

}  // namespace

std::string without_dotted_tail(std::string_view text) {
  const size_t begin = text.rfind(':') + 1;
  const std::string_view tail = text.substr(begin, text.find('/', begin) - begin);
  const std::optional<Ip> four = begin == 0 ? std::nullopt : parse_ip(tail);
  if (!four) return std::string(text);
  const std::string digits = hex(four->bytes());
  return join({text.substr(0, begin), digits.substr(0, 4), ":", digits.substr(4),
               text.substr(begin + tail.size())});
}

std::string address_text(const Value& address) {
  const std::string_view bytes = address.text();
  return address.type == Type::kIp ? Ip::of(bytes)->text() : range_of(bytes).text();
}

// I, C: made; i, c: whether it could be; k: whether it is written as it would be
Value make_address(Evaluation& evaluation, const Value* arguments, char which) {
  const std::string_view given = arguments[0].text();
  const bool range = which == 'C' || which == 'c';
  std::string bytes;
  const bool good = range ? parse_range(given, bytes) : parse_address(given, bytes);
  if (which == 'i' || which == 'c') return boolean(good);
  if (!good)
    return evaluation.fail({range ? "network address" : "IP Address", " parse error during ",
                            "conversion from string: \"", given, "\""});
  const Value made = evaluation.keep(bytes, range ? Type::kCidr : Type::kIp);
  return which == 'k' ? boolean(address_text(made) == given) : made;
}

Value ask_address(Evaluation&, const Value* arguments, char which) {
  const std::string_view bytes = arguments[0].text();
  const Ip ip = *Ip::of(bytes);
  const auto at = [&](size_t i) { return static_cast<unsigned char>(bytes[i]); };
  const bool four = !ip.is_ip6();
  const bool multicast = four ? at(0) >> 4 == 14 : at(0) == 0xFF;
  switch (which) {
    case 'f':
      return integer(four ? 4 : 6);
    case 'u':
      return boolean(ip.is_any());
    case 'l':
      return boolean(is_loopback(ip));
    case 'm':
      return boolean(four ? at(0) == 224 && at(1) == 0 && at(2) == 0
                          : multicast && (at(1) & 15) == 2);
    case 'k':
      return boolean(is_link_local(ip));
    default:
      return boolean(!ip.is_any() && !is_loopback(ip) && !multicast && !is_link_local(ip) &&
                     !(four && bytes == "\xFF\xFF\xFF\xFF"));
  }
}

Value ask_range(Evaluation& evaluation, const Value* arguments, char which) {
  const std::string_view bytes = arguments[0].text();
  const Cidr range = range_of(bytes);
  if (which == 'p') return integer(range.prefix);
  if (which == 'a') return evaluation.keep(std::string(range.address.bytes()), Type::kIp);
  if (which == 'm')
    return evaluation.keep(join({range.network().bytes(), bytes.substr(bytes.size() - 1)}),
                           Type::kCidr);
  Value other = arguments[1];
  if (other.type == Type::kString)
    other = make_address(evaluation, arguments + 1, which == 'i' ? 'I' : 'C');
  if (other.failed()) return other;
  if (which == 'c') return boolean(range.contains(range_of(other.text())));
  return boolean(range.contains(*Ip::of(other.text())));
}

}  // namespace coracle::cel
