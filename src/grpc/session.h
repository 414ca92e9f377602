// SPDX-License-Identifier: GPL-2.0-or-later
// One cleartext HTTP/2 connection that carries gRPC messages: what the client and the server share.
// nghttp2's callbacks only record what arrived. The subclass acts on it afterwards, in
// on_progress(), so that its user may call back into the session.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <string_view>

#include <nghttp2/nghttp2.h>

#include "base/owned.h"
#include "grpc/status.h"
#include "port/net.h"

namespace coracle::grpc {

// One HTTP/2 stream.
struct Rpc {
  std::string path;
  std::string http_status;
  bool is_grpc = false;          // by its content-type
  std::optional<Status> status;  // the peer's grpc-status
  std::string status_message;
  std::optional<Status> failure;  // found on this side
  std::string received;
  bool ended = false;  // the peer sends no more
  bool closed = false;

  std::string unsent;
  size_t sent = 0;
  bool answered = false;  // server only

  // Takes the first whole message from `received`.
  std::optional<std::string> take_message();
  bool has_second_message() const;
};

nghttp2_nv header_field(std::string_view name, std::string_view value);  // borrows both
std::string frame_message(std::string_view message);
std::string encode_status_message(std::string_view text);

class Session : public port::StreamEvents {
 public:
  enum class Role : uint8_t { kClient, kServer };
  Session(Role role, size_t message_bytes_max);
  virtual ~Session() = default;
  Session(const Session&) = delete;
  Session& operator=(const Session&) = delete;

  void on_connected() override;
  void on_bytes(std::string_view bytes) override;
  void on_closed(std::string_view why) override;

 protected:
  // Both may destroy the session.
  virtual void on_progress() = 0;
  virtual void on_lost(const std::string& why) = 0;

  void flush();
  nghttp2_data_provider body_provider() { return {{0}, read_body}; }  // sends Rpc::unsent
  Rpc* find(int32_t id);

  Owned<nghttp2_session, nghttp2_session_del> http2_;
  std::unique_ptr<port::Stream> stream_;  // null after on_lost()
  std::map<int32_t, Rpc> rpcs_;
  bool connected_ = false;

 private:
  static ssize_t read_body(nghttp2_session* http2,
                           int32_t id,
                           uint8_t* out,
                           size_t capacity,
                           uint32_t* flags,
                           nghttp2_data_source*,
                           void* self);
  static void set_callbacks(nghttp2_session_callbacks* callbacks);
  void add_header(int32_t id, std::string_view name, std::string_view value);
  void add_data(int32_t id, std::string_view bytes);

  const Role role_;
  const size_t message_bytes_max_;
};

}  // namespace coracle::grpc
