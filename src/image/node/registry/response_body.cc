// SPDX-License-Identifier: GPL-2.0-or-later
#include "image/node/registry/response_body.h"

#include <algorithm>
#include <array>

#include "base/bytes.h"
#include "http/syntax.h"

namespace coracle::node {

bool has_content_encoding(const http::ResponseHead& head) {
  const std::string_view encoding = head.header("content-encoding");
  return http::lists(encoding, "gzip") || http::lists(encoding, "zstd");
}

ResponseBody::ResponseBody(http::BlockingClient& client, port::JobContext& worker, bool is_encoded)
    : received_(client) {
  if (is_encoded) decoded_.emplace(received_, &worker);
}

Result<size_t> ResponseBody::read(char* out, size_t bytes) {
  return decoded_ ? decoded_->read(out, bytes) : received_.read(out, bytes);
}

Result<std::string> read_document(ByteSource& body, port::JobContext& worker, size_t bytes_max) {
  constexpr size_t kUnchargedLength = 32 * 1024;
  constexpr size_t kParsedBytesPerByte = 8;
  constexpr size_t kParsedBytesMax = size_t{8} << 20;
  std::string text;
  size_t charged_length = kUnchargedLength;
  std::array<char, 4096> buffer;
  while (const size_t got = TRY(body.read(buffer.data(), buffer.size()))) {
    if (got > bytes_max - text.size())
      return fail(Code::kTooLarge,
                  join({"the response is larger than ", std::to_string(bytes_max), " bytes"}));
    if (text.size() + got > charged_length) {
      charged_length *= 2;
      TRY(worker.reserve_memory(std::min(charged_length * kParsedBytesPerByte, kParsedBytesMax)));
    }
    text.append(buffer.data(), got);
  }
  return text;
}

}  // namespace coracle::node
