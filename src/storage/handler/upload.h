// SPDX-License-Identifier: GPL-2.0-or-later
// The upgraded connection on which the archive of an import arrives. It is read only as fast as
// take() is called.
#pragma once

#include <string>
#include <utility>

#include "api/pod/volume_transfer.h"
#include "http/server.h"

namespace coracle::nodeapi {

class Upload final : http::Upgraded {
 public:
  bool has_begun() const { return has_begun_; }
  Result<> begin(http::Response& response) {
    const http::Header headers[] = {{"connection", "Upgrade"},
                                    {"upgrade", std::string(api::kUploadProtocol)}};
    if (!response.upgrade(headers, *this)) return fail(Code::kBadRequest, "HTTP/1.1 is required");
    response_ = &response;
    has_begun_ = true;
    return {};
  }
  Result<std::string> take() {
    if (response_ == nullptr && buffer_.empty())
      return fail(Code::kUnavailable, "the command was interrupted");
    std::string taken = std::exchange(buffer_, {});
    if (response_ != nullptr) response_->pause(false);
    return taken;
  }
  void on_gone(http::Response& response) {
    if (response_ == &response) response_ = nullptr;
  }
  void close() {
    if (response_ != nullptr) response_->pause(false);
    if (response_ != nullptr) std::exchange(response_, nullptr)->finish();
    std::string().swap(buffer_);
    has_begun_ = false;
  }

 private:
  static constexpr size_t kBufferBytes = 256 * 1024;
  void on_bytes(std::string_view bytes) override {
    buffer_ += bytes;
    if (buffer_.size() >= kBufferBytes) response_->pause(true);
  }

  http::Response* response_ = nullptr;
  std::string buffer_;
  bool has_begun_ = false;
};

}  // namespace coracle::nodeapi
