// SPDX-License-Identifier: GPL-2.0-or-later
#include "grpc/session.h"

#include <algorithm>

#include "base/bytes.h"

namespace coracle::grpc {

namespace {

constexpr size_t kPrefixBytes = 5;  // a compression flag, and the length in network order
constexpr uint32_t kServerStreamsMax = 16;
// A peer that sends requests or pings and does not read the answers is dropped beyond this.
constexpr size_t kQueuedBytesMax = size_t{32} << 20;

size_t message_length(std::string_view framed) {
  size_t length = 0;
  for (size_t i = 1; i < kPrefixBytes; ++i)
    length = length << 8 | static_cast<uint8_t>(framed[i]);
  return length;
}

std::string_view text_of(const uint8_t* bytes, size_t size) {
  return {reinterpret_cast<const char*>(bytes), size};
}

// The protocol asks that a malformed escape be kept as it is.
std::string decode_status_message(std::string_view text) {
  std::string out;
  for (size_t i = 0; i < text.size(); ++i) {
    const std::optional<std::string> byte = text[i] == '%' && i + 2 < text.size()
                                                ? from_hex(lower_case(text.substr(i + 1, 2)))
                                                : std::nullopt;
    out += byte ? (*byte)[0] : text[i];
    if (byte) i += 2;
  }
  return out;
}

}  // namespace

nghttp2_nv header_field(std::string_view name, std::string_view value) {
  // nghttp2 copies both; its struct only lacks the const.
  const auto bytes = [](std::string_view text) {
    return reinterpret_cast<uint8_t*>(const_cast<char*>(text.empty() ? "" : text.data()));
  };
  return {bytes(name), bytes(value), name.size(), value.size(), NGHTTP2_NV_FLAG_NONE};
}

std::string frame_message(std::string_view message) {
  std::string out(1, '\0');
  for (int shift = 24; shift >= 0; shift -= 8)
    out += static_cast<char>(message.size() >> shift);
  return out.append(message);
}

std::string encode_status_message(std::string_view text) {
  std::string out;
  for (const char& c : text) {
    if (c > ' ' && c <= '~' && c != '%')
      out += c;
    else
      out.append("%").append(hex({&c, 1}));
  }
  return out;
}

std::optional<std::string> Rpc::take_message() {
  if (failure || received.size() < kPrefixBytes) return std::nullopt;
  if (received[0] != 0) {
    failure = {StatusCode::kInternal, "received a compressed message, which was not negotiated"};
    return std::nullopt;
  }
  const size_t length = message_length(received);
  if (received.size() - kPrefixBytes < length) return std::nullopt;
  std::string message = received.substr(kPrefixBytes, length);
  received = received.substr(kPrefixBytes + length);
  if (received.empty()) std::string().swap(received);
  return message;
}

bool Rpc::has_second_message() const {
  return received.size() > kPrefixBytes &&
         received.size() - kPrefixBytes > message_length(received);
}

Session::Session(Role role, size_t message_bytes_max)
    : role_(role),
      message_bytes_max_(message_bytes_max) {
  nghttp2_session_callbacks* callbacks = nullptr;
  nghttp2_session_callbacks_new(&callbacks);
  const Owned<nghttp2_session_callbacks, nghttp2_session_callbacks_del> owned(callbacks);
  set_callbacks(callbacks);
  nghttp2_session* made = nullptr;
  if (role == Role::kClient)
    nghttp2_session_client_new(&made, callbacks, this);
  else
    nghttp2_session_server_new(&made, callbacks, this);
  ASSERT(made != nullptr);
  http2_.reset(made);
  nghttp2_settings_entry setting{NGHTTP2_SETTINGS_ENABLE_PUSH, 0};
  if (role == Role::kServer) setting = {NGHTTP2_SETTINGS_MAX_CONCURRENT_STREAMS, kServerStreamsMax};
  nghttp2_submit_settings(made, NGHTTP2_FLAG_NONE, &setting, 1);
}

void Session::set_callbacks(nghttp2_session_callbacks* callbacks) {
  nghttp2_session_callbacks_set_on_begin_headers_callback(
      callbacks, [](nghttp2_session*, const nghttp2_frame* frame, void* self) {
        if (frame->headers.cat == NGHTTP2_HCAT_REQUEST)
          static_cast<Session*>(self)->rpcs_.try_emplace(frame->hd.stream_id);
        return 0;
      });
  nghttp2_session_callbacks_set_on_header_callback(
      callbacks, [](nghttp2_session*, const nghttp2_frame* frame, const uint8_t* name,
                    size_t name_size, const uint8_t* value, size_t size, uint8_t, void* self) {
        static_cast<Session*>(self)->add_header(frame->hd.stream_id, text_of(name, name_size),
                                                text_of(value, size));
        return 0;
      });
  nghttp2_session_callbacks_set_on_data_chunk_recv_callback(
      callbacks,
      [](nghttp2_session*, uint8_t, int32_t id, const uint8_t* data, size_t size, void* self) {
        static_cast<Session*>(self)->add_data(id, text_of(data, size));
        return 0;
      });
  nghttp2_session_callbacks_set_on_frame_recv_callback(
      callbacks, [](nghttp2_session*, const nghttp2_frame* frame, void* self) {
        Rpc* rpc = static_cast<Session*>(self)->find(frame->hd.stream_id);
        const bool can_end = frame->hd.type == NGHTTP2_DATA || frame->hd.type == NGHTTP2_HEADERS;
        if (rpc != nullptr && can_end && (frame->hd.flags & NGHTTP2_FLAG_END_STREAM) != 0)
          rpc->ended = true;
        return 0;
      });
  nghttp2_session_callbacks_set_on_stream_close_callback(
      callbacks, [](nghttp2_session*, int32_t id, uint32_t error, void* self) {
        Rpc* rpc = static_cast<Session*>(self)->find(id);
        if (rpc == nullptr) return 0;
        rpc->closed = true;
        if (rpc->ended || rpc->failure) return 0;
        rpc->failure = {
            error == NGHTTP2_REFUSED_STREAM ? StatusCode::kUnavailable : StatusCode::kInternal,
            join({"the stream was reset: ", nghttp2_http2_strerror(error)})};
        return 0;
      });
}

Rpc* Session::find(int32_t id) {
  const auto found = rpcs_.find(id);
  return found == rpcs_.end() ? nullptr : &found->second;
}

void Session::add_header(int32_t id, std::string_view name, std::string_view value) {
  Rpc* rpc = find(id);
  if (rpc == nullptr) return;
  if (name == ":path") rpc->path = value;
  if (name == ":status") rpc->http_status = value;
  if (name == "content-type") rpc->is_grpc = value.starts_with("application/grpc");
  if (name == "grpc-message") rpc->status_message = decode_status_message(value);
  if (name != "grpc-status") return;
  const std::optional<uint64_t> code = parse_unsigned(value);
  const bool is_known = code && *code <= static_cast<uint64_t>(StatusCode::kUnauthenticated);
  rpc->status = {is_known ? static_cast<StatusCode>(*code) : StatusCode::kUnknown};
}

void Session::add_data(int32_t id, std::string_view bytes) {
  Rpc* rpc = find(id);
  if (rpc == nullptr || rpc->failure || rpc->answered || !rpc->is_grpc) return;
  rpc->received += bytes;
  if (rpc->received.size() < kPrefixBytes) return;
  // A client takes whole messages after each read. A server gets only one.
  const size_t length = role_ == Role::kClient ? message_length(rpc->received)
                                               : std::max(message_length(rpc->received),
                                                          rpc->received.size() - kPrefixBytes);
  if (length <= message_bytes_max_) return;
  rpc->failure = {StatusCode::kResourceExhausted,
                  join({"received message larger than max (", std::to_string(length), " vs. ",
                        std::to_string(message_bytes_max_), ")"})};
  std::string().swap(rpc->received);
}

// NOLINTNEXTLINE(readability-function-size): the library defines the parameters.
ssize_t Session::read_body(nghttp2_session* http2,
                           int32_t id,
                           uint8_t* out,
                           size_t capacity,
                           uint32_t* flags,
                           nghttp2_data_source*,
                           void* self) {
  Session& session = *static_cast<Session*>(self);
  Rpc* rpc = session.find(id);
  if (rpc == nullptr) return NGHTTP2_ERR_TEMPORAL_CALLBACK_FAILURE;
  const size_t size = std::min(capacity, rpc->unsent.size() - rpc->sent);
  std::copy_n(rpc->unsent.data() + rpc->sent, size, out);
  rpc->sent += size;
  if (rpc->sent < rpc->unsent.size()) return static_cast<ssize_t>(size);
  std::string().swap(rpc->unsent);
  *flags |= NGHTTP2_DATA_FLAG_EOF;
  if (session.role_ == Role::kServer) {
    *flags |= NGHTTP2_DATA_FLAG_NO_END_STREAM;
    const nghttp2_nv ok = header_field("grpc-status", "0");
    nghttp2_submit_trailer(http2, id, &ok, 1);
  }
  return static_cast<ssize_t>(size);
}

void Session::flush() {
  if (!connected_ || stream_ == nullptr) return;
  std::string out;
  const uint8_t* bytes = nullptr;
  for (ssize_t size = 0; (size = nghttp2_session_mem_send(http2_.get(), &bytes)) > 0;)
    out += text_of(bytes, static_cast<size_t>(size));
  if (!out.empty()) stream_->send(std::move(out));
}

void Session::on_connected() {
  connected_ = true;
  flush();
}

void Session::on_bytes(std::string_view bytes) {
  const ssize_t taken = nghttp2_session_mem_recv(
      http2_.get(), reinterpret_cast<const uint8_t*>(bytes.data()), bytes.size());
  if (taken < 0)
    return on_closed(join({"HTTP/2 error: ", nghttp2_strerror(static_cast<int>(taken))}));
  flush();
  if (stream_->queued() > kQueuedBytesMax) return on_closed("the peer does not read");
  if (nghttp2_session_want_read(http2_.get()) == 0 && nghttp2_session_want_write(http2_.get()) == 0)
    return on_closed("the peer ended the session or does not speak HTTP/2");
  on_progress();
}

void Session::on_closed(std::string_view why) {
  const std::string cause(why);  // the stream may own the text
  stream_.reset();
  on_lost(cause);
}

}  // namespace coracle::grpc
