// SPDX-License-Identifier: GPL-2.0-or-later
#include "peer/hello.h"

#include <algorithm>

#include "base/bytes.h"
#include "base/unsupported_release.h"

namespace coracle::peer {
namespace {

constexpr std::string_view kMagic = "crcl";
constexpr size_t kVersionsBytes = 6;
constexpr size_t kFixedBytes = kVersionsBytes + 4 * 8 + 4;
constexpr size_t kBuildBytesMax = 64;

bool speaks(const Hello& hello, const Hello& own) {
  return hello.oldest <= own.newest && own.oldest <= hello.newest;
}

std::string id(uint64_t value) {
  return std::to_string(value);
}

std::string versions(const Hello& hello) {
  return join({std::to_string(hello.oldest), " to ", std::to_string(hello.newest)});
}

bool is_printable(std::string_view text) {
  return std::ranges::all_of(text, [](char c) { return c > 0x20 && c < 0x7f; });
}

}  // namespace

std::string encode(const Hello& hello) {
  std::string out(kMagic);
  out.push_back(static_cast<char>(hello.oldest));
  out.push_back(static_cast<char>(hello.newest));
  for (const uint64_t number : {hello.cluster, hello.from, hello.to, hello.instance})
    put_u64(out, number);
  put_u32(out, hello.port);
  return out.append(std::string_view(hello.build).substr(0, kBuildBytesMax));
}

Result<Hello> decode_hello(std::string_view bytes) {
  if (!bytes.starts_with(kMagic) || bytes.size() < kVersionsBytes) {
    return fail(Code::kCorrupt, "peer protocol error: missing handshake");
  }
  Hello hello;
  hello.oldest = static_cast<uint8_t>(bytes[4]);
  hello.newest = static_cast<uint8_t>(bytes[5]);
  if (!speaks(hello, {})) return hello;
  if (bytes.size() < kFixedBytes || bytes.size() > kFixedBytes + kBuildBytesMax) {
    return fail(Code::kCorrupt, "peer protocol error: truncated handshake");
  }
  const char* at = bytes.data() + kVersionsBytes;
  for (uint64_t* number : {&hello.cluster, &hello.from, &hello.to, &hello.instance}) {
    *number = get_u64(at);
    at += sizeof *number;
  }
  const uint32_t port = get_u32(at);
  hello.build = bytes.substr(kFixedBytes);
  if (port > UINT16_MAX || !is_printable(hello.build)) {
    return fail(Code::kCorrupt, "peer protocol error: malformed handshake");
  }
  hello.port = static_cast<uint16_t>(port);
  return hello;
}

std::string objection(const Hello& hello, const pki::MemberName& certified, const Hello& own) {
  if (hello.newest < own.oldest) return unsupported_release("a server");
  if (!speaks(hello, own)) {
    return join({"the peer supports protocol versions ", versions(hello), " and this member ",
                 versions(own), ": upgrade the older one"});
  }
  if (hello.cluster != certified.cluster || hello.from != certified.member) {
    return join({"the peer's certificate is for member ", id(certified.member),
                 " but it identifies as ", id(hello.from),
                 ": its data directory and certificate do not match; ",
                 "remove the member and join it again"});
  }
  if (hello.cluster != own.cluster) {
    return "the peer is a member of another cluster: empty its data directory and join it with a "
           "token of this one";
  }
  if (hello.from == own.from) {
    return join({"the peer has the same identity as this member (", id(own.from),
                 "), so one of the two is a copy: empty the data directory of the copy and join it "
                 "again"});
  }
  if (hello.to != own.from) {
    return join({"the peer dialed member ", id(hello.to), " but reached member ", id(own.from),
                 ": an address was reassigned; it reconnects when its member list is updated"});
  }
  return {};
}

}  // namespace coracle::peer
