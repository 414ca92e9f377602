// SPDX-License-Identifier: GPL-2.0-or-later
#include "http/response_parser.h"

#include <algorithm>

#include "base/bytes.h"
#include "http/syntax.h"

namespace coracle::http {

void ResponseParser::restart(bool head_only) {
  *this = ResponseParser();
  head_only_ = head_only;
}

ResponseParser::Step ResponseParser::next(std::string_view& input, std::string_view& data) {
  while (phase_ == Phase::kHead) {  // a 1xx head only announces another one
    if (!head_.add(input)) return Step::kMore;
    if (head_.refusal() || !read_head()) return Step::kBad;
    if (phase_ != Phase::kHead) return Step::kHead;
  }
  if (phase_ == Phase::kEnd || (phase_ == Phase::kLength && left_ == 0)) {
    phase_ = Phase::kEnd;
    return Step::kEnd;
  }
  if (phase_ == Phase::kChunks) {
    switch (chunks_.next(input, data)) {
      case ChunkedDecoder::Step::kMore:
        return Step::kMore;
      case ChunkedDecoder::Step::kData:
        return Step::kData;
      case ChunkedDecoder::Step::kEnd:
        phase_ = Phase::kEnd;
        return Step::kEnd;
      case ChunkedDecoder::Step::kBad:
        return Step::kBad;
    }
  }
  if (input.empty()) return Step::kMore;
  data = phase_ == Phase::kLength
             ? input.substr(0, static_cast<size_t>(std::min<uint64_t>(left_, input.size())))
             : input;
  input.remove_prefix(data.size());
  left_ -= phase_ == Phase::kLength ? data.size() : 0;
  return Step::kData;
}

ResponseParser::Step ResponseParser::end_of_input() {
  return phase_ == Phase::kUntilClose || phase_ == Phase::kEnd ? Step::kEnd : Step::kBad;
}

bool ResponseParser::read_head() {
  if (!read_status_line(head_.start_line())) return false;
  headers_.clear();
  if (parse_response_fields(head_.field_lines(), headers_)) return false;
  head_bytes_ = head_.size();
  head_.clear();
  if (status_ == 101 && allows_upgrade_) {
    phase_ = Phase::kUntilClose;
    keeps_alive_ = false;
    return true;
  }
  if (status_ >= 100 && status_ < 200) return status_ != 101;
  for (const Header& each : headers_) {
    if (each.name == "connection" && lists(each.value, "close")) keeps_alive_ = false;
  }
  if (is_http10_)  // It has no transfer codings.
    std::erase_if(headers_, [](const Header& each) { return each.name == "transfer-encoding"; });
  const size_t fields = headers_.size();
  Framing framing;
  if (read_response_framing(headers_, framing)) return false;
  if (headers_.size() != fields) keeps_alive_ = false;  // RFC 9112 6.3
  left_ = framing.length;
  if (head_only_ || !has_body(status_)) {
    phase_ = Phase::kEnd;
  } else if (framing.chunked) {
    phase_ = Phase::kChunks;
  } else if (framing.has_length) {
    phase_ = Phase::kLength;
  } else {
    phase_ = Phase::kUntilClose;
    keeps_alive_ = false;
  }
  return true;
}

// HTTP-version SP status-code SP [ reason-phrase ]
bool ResponseParser::read_status_line(std::string_view line) {
  constexpr size_t kVersionBytes = 8;  // HTTP/1.1
  if (line.size() <= kVersionBytes || !line.starts_with("HTTP/") || line[6] != '.' ||
      line[kVersionBytes] != ' ' || !parse_unsigned(join({line.substr(5, 1), line.substr(7, 1)})))
    return false;
  is_http10_ = line.substr(5, 3) < "1.1";
  if (is_http10_) keeps_alive_ = false;
  line = trim(line.substr(kVersionBytes));
  const std::string_view code = line.substr(0, line.find(' '));
  const auto status = parse_unsigned(code);
  if (code.size() != 3 || !status || *status < 100) return false;
  status_ = static_cast<int>(*status);
  return true;
}

}  // namespace coracle::http
