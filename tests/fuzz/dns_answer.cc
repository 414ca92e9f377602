// SPDX-License-Identifier: GPL-2.0-or-later
// Any flags, counts and records as an upstream server's answer to our question. What is passed on
// to a Pod fits its buffer, answers its question, and is kept no longer than the original.
#include <cstddef>
#include <cstdint>

#include "base/assert.h"
#include "network/node/dns/dns_message.h"

namespace coracle {
namespace {

constexpr size_t kFlagsAndCountsBytes = 8;
constexpr uint32_t kAgeSeconds = 10;

void check(std::string_view input) {
  if (input.size() < kFlagsAndCountsBytes) return;
  proxy::DnsQuery query;
  query.question = {proxy::wire_name("example.org"), proxy::dns_type::kA, 1};
  std::string message = proxy::encode_question(query, 1);
  message.resize(proxy::kDnsHeaderBytes + query.question.name.size() + 4);
  message.replace(2, 2, input.substr(0, 2));
  message.replace(6, 6, input.substr(2, 6));
  message += input.substr(kFlagsAndCountsBytes);
  if (!proxy::answers_question(message, query.question, 1)) return;

  query.id = 2;
  query.question.name = proxy::wire_name("eXample.ORG");
  const std::optional<uint32_t> life = proxy::seconds_to_keep(message);
  for (const size_t bytes_max : {proxy::kDnsPlainBytesMax, size_t{UINT16_MAX}}) {
    const std::string passed = proxy::readdress(message, query, kAgeSeconds, bytes_max);
    if (passed.empty()) continue;
    ASSERT(passed.size() <= bytes_max && proxy::answers_question(passed, query.question, query.id));
    ASSERT(proxy::rcode_of(passed) == proxy::rcode_of(message));
    ASSERT(!life || proxy::seconds_to_keep(passed).value_or(0) <= *life);
  }

  // The records of an ExternalName's target become part of an answer of our own.
  proxy::DnsAnswer answer;
  answer.answers = proxy::addresses_in(message);
  const std::string own = proxy::encode_answer(query, answer, UINT16_MAX);
  ASSERT(proxy::is_truncated(own) || proxy::addresses_in(own).size() == answer.answers.size());
}

}  // namespace
}  // namespace coracle

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  coracle::check(std::string_view(reinterpret_cast<const char*>(data), size));
  return 0;
}
