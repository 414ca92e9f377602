// SPDX-License-Identifier: GPL-2.0-or-later
// Records the HTTP response of one call, and derives its status.
#pragma once

#include <optional>
#include <string>

#include "grpc/framing.h"
#include "http/client.h"

namespace coracle::grpc {

class Response final : public http::ClientEvents {
 public:
  explicit Response(size_t message_bytes_max) : messages_(message_bytes_max) {}
  MessageReader& messages() { return messages_; }
  bool has_ended() const { return has_ended_ || messages_.failure(); }
  Status status() const;  // once it has ended

 private:
  void on_head(int status, const std::vector<http::Header>& headers) override;
  void on_body(std::string_view bytes) override;
  void on_trailers(const std::vector<http::Header>& trailers) override;
  void on_end() override { has_ended_ = true; }
  void on_failed(std::string_view why) override;
  void on_stream_refused() override;

  MessageReader messages_;
  int http_status_ = 0;
  bool is_grpc_ = false;  // by its content-type
  bool has_ended_ = false;
  std::optional<StatusCode> code_;
  std::string status_message_;
};

}  // namespace coracle::grpc
