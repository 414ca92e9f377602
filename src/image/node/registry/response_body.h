// SPDX-License-Identifier: GPL-2.0-or-later
// The body of a client's last response, without its Content-Encoding. No request asks for one, but
// some caches and storage services compress anyway.
#pragma once

#include <optional>
#include <string>

#include "archive/decompress.h"
#include "http/blocking_client.h"

namespace coracle::node {

bool has_content_encoding(const http::ResponseHead& head);

class ResponseBody final : public ByteSource {
 public:
  ResponseBody(http::BlockingClient& client, port::JobContext& worker, bool is_encoded);
  ResponseBody(const ResponseBody&) = delete;
  ResponseBody& operator=(const ResponseBody&) = delete;

  Result<size_t> read(char* out, size_t bytes) override;

 private:
  class Received final : public ByteSource {
   public:
    explicit Received(http::BlockingClient& client) : client_(client) {}
    Result<size_t> read(char* out, size_t bytes) override { return client_.read(out, bytes); }

   private:
    http::BlockingClient& client_;
  };

  Received received_;
  std::optional<DecompressedSource> decoded_;
};

// A JSON document. Its parsed form is charged to the worker.
Result<std::string> read_document(ByteSource& body, port::JobContext& worker, size_t bytes_max);

}  // namespace coracle::node
