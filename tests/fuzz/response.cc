// SPDX-License-Identifier: GPL-2.0-or-later
// The responses on one connection read the same however they are cut into pieces, and a body has
// the length that its head has announced.
#include <cstddef>
#include <cstdint>

#include "base/assert.h"
#include "base/bytes.h"
#include "http/response_parser.h"

namespace coracle {
namespace {

using Step = http::ResponseParser::Step;

struct Transcript {
  // False when the connection is of no further use.
  bool take(Step step, std::string_view data) {
    if (step == Step::kHead) {
      ASSERT(parser.status() >= 100 && parser.status() <= 999);
      text += std::to_string(parser.status());
      for (const http::Header& header : parser.headers()) {
        ASSERT((header.name + header.value).find_first_of("\r\n") == std::string::npos);
        text += join({"\n", header.name, ": ", header.value});
      }
      left = parser.length();
    } else if (step == Step::kData) {
      ASSERT(!left || data.size() <= *left);
      if (left) *left -= data.size();
      text += data;
    } else if (step == Step::kEnd) {
      ASSERT(left.value_or(0) == 0);
      text += "<end>";
      if (!parser.keeps_alive()) return false;
      parser.restart(false);
    }
    return step != Step::kBad;
  }

  http::ResponseParser parser;
  std::string text;
  std::optional<uint64_t> left;
};

std::string read(std::string_view input, size_t piece, bool head_only) {
  Transcript transcript;
  transcript.parser.restart(head_only);
  while (!input.empty()) {
    std::string_view part = input.substr(0, piece);
    input.remove_prefix(part.size());
    for (Step step = Step::kHead; step != Step::kMore;) {
      std::string_view data;
      step = transcript.parser.next(part, data);
      if (!transcript.take(step, data)) return transcript.text;
    }
    ASSERT(part.empty());
  }
  transcript.take(transcript.parser.end_of_input(), {});
  return transcript.text;
}

void check(std::string_view input) {
  for (const bool head_only : {false, true})
    ASSERT(read(input, SIZE_MAX, head_only) == read(input, 1 + input.size() % 3, head_only));
}

}  // namespace
}  // namespace coracle

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  coracle::check(std::string_view(reinterpret_cast<const char*>(data), size));
  return 0;
}
