// SPDX-License-Identifier: GPL-2.0-or-later
// A client end that speaks HTTP/2 with nghttp2.
#pragma once

#include <map>

#include <nghttp2/nghttp2.h>

#include "base/owned.h"
#include "tests/unit/http/world.h"

namespace coracle::http {

struct Answer {
  std::string status;
  std::map<std::string, std::string> headers;
  std::string body;
  bool closed = false;
  uint32_t error = 0;
};

class Http2Peer final : public SecureEvents {
 public:
  explicit Http2Peer(World& world, Identity identity = {})
      : stream(world.clock,
               std::make_unique<TlsSession>(
                   world.client_tls(identity), world.clock.wall(), TlsTicket()),
               *this) {
    nghttp2_session_callbacks* callbacks = nullptr;
    nghttp2_session_callbacks_new(&callbacks);
    nghttp2_session_callbacks_set_on_header_callback(callbacks, on_header);
    nghttp2_session_callbacks_set_on_data_chunk_recv_callback(callbacks, on_data);
    nghttp2_session_callbacks_set_on_stream_close_callback(callbacks, on_close);
    nghttp2_session_callbacks_set_on_frame_recv_callback(callbacks, on_frame);
    nghttp2_session* session = nullptr;
    nghttp2_session_client_new(&session, callbacks, this);
    nghttp2_session_callbacks_del(callbacks);
    h2.reset(session);
    nghttp2_submit_settings(session, 0, nullptr, 0);
    stream.connect(world.network, {"127.0.0.1", kPort});
  }
  void on_open() override {
    chose_http2 = stream.tls().chose_http2();
    stream.wake();
  }
  void on_plain(std::string_view bytes) override {
    const auto* data = reinterpret_cast<const uint8_t*>(bytes.data());
    if (nghttp2_session_mem_recv(h2.get(), data, bytes.size()) < 0) broken = true;
    stream.wake();
  }
  void on_turn() override { pump(); }
  void on_sent() override {}
  void on_ended(std::string_view) override { ended = true; }

  void pump() {
    const uint8_t* bytes = nullptr;
    for (;;) {
      const ssize_t count = nghttp2_session_mem_send(h2.get(), &bytes);
      if (count <= 0) return;
      stream.write({reinterpret_cast<const char*>(bytes), static_cast<size_t>(count)});
    }
  }
  int32_t send(const std::string& method,
               const std::string& path,
               std::string body = "",
               std::vector<Header> more = {}) {
    std::vector<Header> all = {
        {":method", method}, {":scheme", "https"}, {":authority", "a"}, {":path", path}};
    all.insert(all.end(), more.begin(), more.end());
    return send_fields(std::move(all), std::move(body));
  }
  int32_t send_fields(std::vector<Header> all, std::string body) {
    std::vector<nghttp2_nv> fields;
    fields.reserve(all.size());
    for (Header& each : all) {
      fields.push_back({reinterpret_cast<uint8_t*>(each.name.data()),
                        reinterpret_cast<uint8_t*>(each.value.data()), each.name.size(),
                        each.value.size(), NGHTTP2_NV_FLAG_NONE});
    }
    bodies.push_back(std::make_unique<std::string>(std::move(body)));
    nghttp2_data_provider provider;
    provider.source.ptr = bodies.back().get();
    provider.read_callback = [](nghttp2_session*, int32_t, uint8_t* out, size_t room,
                                uint32_t* flags, nghttp2_data_source* source, void*) -> ssize_t {
      auto& rest = *static_cast<std::string*>(source->ptr);
      const size_t count = rest.copy(reinterpret_cast<char*>(out), room);
      rest.erase(0, count);
      if (rest.empty()) *flags |= NGHTTP2_DATA_FLAG_EOF;
      return static_cast<ssize_t>(count);
    };
    const int32_t id =
        nghttp2_submit_request(h2.get(), nullptr, fields.data(), fields.size(),
                               bodies.back()->empty() ? nullptr : &provider, nullptr);
    stream.wake();
    return id;
  }
  void reset(int32_t id) {
    nghttp2_submit_rst_stream(h2.get(), 0, id, NGHTTP2_CANCEL);
    stream.wake();
  }

  static Http2Peer& of(void* self) { return *static_cast<Http2Peer*>(self); }
  static int on_header(nghttp2_session*,
                       const nghttp2_frame* frame,
                       const uint8_t* name,
                       size_t name_bytes,
                       const uint8_t* value,
                       size_t value_bytes,
                       uint8_t,
                       void* self) {
    Answer& answer = of(self).answers[frame->hd.stream_id];
    const std::string key(reinterpret_cast<const char*>(name), name_bytes);
    const std::string text(reinterpret_cast<const char*>(value), value_bytes);
    if (key == ":status") {
      answer.status += text;
    } else {
      answer.headers[key] = text;
    }
    return 0;
  }
  static int on_data(
      nghttp2_session*, uint8_t, int32_t id, const uint8_t* data, size_t bytes, void* self) {
    of(self).answers[id].body.append(reinterpret_cast<const char*>(data), bytes);
    return 0;
  }
  static int on_close(nghttp2_session*, int32_t id, uint32_t error, void* self) {
    of(self).answers[id].closed = true;
    of(self).answers[id].error = error;
    return 0;
  }
  static int on_frame(nghttp2_session*, const nghttp2_frame* frame, void* self) {
    if (frame->hd.type == NGHTTP2_GOAWAY) {
      of(self).goaways++;
      of(self).goaway_error = frame->goaway.error_code;
    }
    return 0;
  }

  SecureStream stream;
  Owned<nghttp2_session, nghttp2_session_del> h2;
  std::vector<std::unique_ptr<std::string>> bodies;
  std::map<int32_t, Answer> answers;
  int goaways = 0;
  uint32_t goaway_error = 0;
  bool chose_http2 = false;
  bool broken = false;
  bool ended = false;
};

inline constexpr bool kHttp2 = true;

}  // namespace coracle::http
