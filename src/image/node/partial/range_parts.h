// SPDX-License-Identifier: GPL-2.0-or-later
// The body of a 206 response: one range, or several as multipart/byteranges (RFC 9110).
#pragma once

#include <string>
#include <string_view>

#include "archive/source.h"

namespace coracle::node {

// Ranges that lie closer are requested as one, and a server may join them too.
inline constexpr uint64_t kRangeGapMax = 1024;

class RangeParts {
 public:
  // `content_range` is the response's header, which a multipart response lacks.
  RangeParts(ByteSource& body, std::string_view content_range);
  // Reads from this offset of the blob; offsets ascend. 0: the response does not go on with it.
  Result<size_t> read_at(uint64_t offset, char* out, size_t bytes);
  // Reads a short rest. False: more would follow.
  bool finish();
  bool is_multipart() const { return is_multipart_; }

 private:
  Result<> next_part();
  Result<size_t> read_part(char* out, uint64_t bytes);

  ByteSource& body_;
  const bool is_multipart_;
  port::Extent part_;  // what is left of it
};

}  // namespace coracle::node
