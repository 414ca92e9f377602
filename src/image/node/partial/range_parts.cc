// SPDX-License-Identifier: GPL-2.0-or-later
#include "image/node/partial/range_parts.h"

#include <algorithm>

#include "base/bytes.h"

namespace coracle::node {
namespace {

constexpr size_t kPartHeadBytesMax = 2048;

// "bytes 100-199/200". Anything else gives an empty extent.
port::Extent parse_content_range(std::string_view text) {
  text = text.substr(0, text.find('/'));
  text.remove_prefix(text.rfind(' ') + 1);
  const size_t dash = text.find('-');
  const std::optional<uint64_t> first = parse_unsigned(text.substr(0, dash));
  const std::optional<uint64_t> last = parse_unsigned(text.substr(dash + 1));
  if (dash == std::string_view::npos || !first || !last || *last < *first) return {};
  return {*first, *last - *first + 1};
}

}  // namespace

RangeParts::RangeParts(ByteSource& body, std::string_view content_range)
    : body_(body),
      is_multipart_(content_range.empty()),
      part_(parse_content_range(content_range)) {}

// Each part states its length, so the boundary is not needed.
Result<> RangeParts::next_part() {
  std::string line;
  port::Extent stated;
  char next = 0;
  for (size_t count = 0; count < kPartHeadBytesMax && TRY(body_.read(&next, 1)) > 0; ++count) {
    if (next != '\n') {
      if (next != '\r') line += next;
      continue;
    }
    if (line.empty() && stated.size > 0) {
      part_ = stated;
      break;
    }
    if (lower_case(line).starts_with("content-range:")) stated = parse_content_range(line);
    line.clear();
  }
  return {};
}

Result<size_t> RangeParts::read_part(char* out, uint64_t bytes) {
  const size_t got = TRY(body_.read(out, static_cast<size_t>(std::min(bytes, part_.size))));
  if (got == 0) return fail(Code::kUnavailable, "the response is truncated");
  part_.offset += got;
  part_.size -= got;
  return got;
}

Result<size_t> RangeParts::read_at(uint64_t offset, char* out, size_t bytes) {
  if (part_.size == 0 && is_multipart_) TRY(next_part());
  if (offset < part_.offset || offset - part_.offset >= std::min(part_.size, kRangeGapMax + 1))
    return size_t{0};
  while (part_.offset < offset)
    TRY(read_part(out, std::min<uint64_t>(bytes, offset - part_.offset)));
  return read_part(out, bytes);
}

bool RangeParts::finish() {
  return part_.size == 0 && read_whole(body_, kPartHeadBytesMax);
}

}  // namespace coracle::node
