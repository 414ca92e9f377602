// SPDX-License-Identifier: GPL-2.0-or-later
// HTTP/1.1 answers out of a byte stream, as tolerant as Go's client. Bodies
// are handed on in pieces, never gathered.
#pragma once

#include <optional>
#include <string_view>
#include <vector>

#include "http/chunked.h"
#include "http/head.h"

namespace coracle::http {

class ResponseParser {
 public:
  enum class Step : uint8_t {
    kMore,  // all input taken
    kHead,  // status() and headers() are known
    kData,  // `data` is a piece of the body
    kEnd,   // the answer is complete
    kBad,
  };
  void restart(bool head_only);  // before each answer; head_only: it answers a HEAD
  // After restart(): a 101 is accepted, and all that follows it counts as its body.
  void allow_upgrade() { allows_upgrade_ = true; }
  Step next(std::string_view& input, std::string_view& data);
  // The connection ended: kEnd if that is how this body is delimited, else kBad.
  Step end_of_input();

  bool started() const { return phase_ != Phase::kHead || !head_.empty(); }
  int status() const { return status_; }
  const std::vector<Header>& headers() const { return headers_; }
  size_t head_bytes() const { return head_.size() + head_bytes_; }
  // Of the body, right after kHead, if the head has announced it.
  std::optional<uint64_t> length() const {
    return phase_ == Phase::kLength ? std::optional(left_) : std::nullopt;
  }
  bool keeps_alive() const { return keeps_alive_; }

 private:
  enum class Phase : uint8_t { kHead, kLength, kChunks, kUntilClose, kEnd };
  bool read_head();
  bool read_status_line(std::string_view line);

  Phase phase_ = Phase::kHead;
  HeadBuffer head_{HeadBuffer::LineEnds::kLenient};
  ChunkedDecoder chunks_{ChunkedDecoder::Syntax::kLenient};
  std::vector<Header> headers_;
  size_t head_bytes_ = 0;  // of the head that is in headers_
  uint64_t left_ = 0;
  int status_ = 0;
  bool head_only_ = false;
  bool allows_upgrade_ = false;
  bool keeps_alive_ = true;
  bool is_http10_ = false;
};

}  // namespace coracle::http
