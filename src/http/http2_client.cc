// SPDX-License-Identifier: GPL-2.0-or-later
#include "http/http2_client.h"

#include <algorithm>
#include <utility>

#include "base/bytes.h"
#include "base/owned.h"
#include "http/duplex.h"
#include "http/http2_field.h"

namespace coracle::http {

namespace {

Error session_error(ssize_t code) {
  return fail(Code::kUnavailable,
              join({"HTTP/2 error: ", nghttp2_strerror(static_cast<int>(code))}));
}

}  // namespace

struct Http2Client::Stream final : Cancellable {
  void on_cancel() override;
  ssize_t read_body(uint8_t* out, size_t capacity, uint32_t* flags);
  bool add_header(std::string_view name, std::string_view value);
  void end_headers();
  void close(uint32_t error) const;

  Session* session = nullptr;
  int32_t id = 0;
  ClientEvents* events = nullptr;  // null: cancelled
  DuplexEvents* duplex = nullptr;  // Its body has no end.
  std::string body;
  size_t sent = 0;
  bool has_written = false;  // since the last on_sent
  int status = 0;
  std::vector<Header> headers;
  size_t header_bytes = 0;
  bool has_head = false;
  bool is_complete = false;
};

ssize_t Http2Client::Stream::read_body(uint8_t* out, size_t capacity, uint32_t* flags) {
  const size_t bytes = body.copy(reinterpret_cast<char*>(out), capacity, sent);
  if (bytes == 0 && duplex != nullptr) return NGHTTP2_ERR_DEFERRED;
  sent += bytes;
  if (sent == body.size()) {
    if (duplex == nullptr) *flags |= NGHTTP2_DATA_FLAG_EOF;
    std::string().swap(body);
    sent = 0;
  }
  return static_cast<ssize_t>(bytes);
}

bool Http2Client::Stream::add_header(std::string_view name, std::string_view value) {
  header_bytes += name.size() + value.size() + kFieldOverheadBytes;
  if (header_bytes > kHeaderBytesMax) return false;
  if (name == ":status")
    status = static_cast<int>(parse_unsigned(value).value_or(0));
  else
    headers.push_back({std::string(name), std::string(value)});
  return true;
}

void Http2Client::Stream::end_headers() {
  const std::vector<Header> block = std::exchange(headers, {});
  if (events == nullptr || status < 200) return;
  if (std::exchange(has_head, true)) return events->on_trailers(block);
  events->on_head(status, block);
}

void Http2Client::Stream::close(uint32_t error) const {
  if (events == nullptr) return;
  // A server that answers before it read the whole body resets without an error (RFC 9113 8.1).
  if (is_complete && has_head) return events->on_end();
  if (header_bytes > kHeaderBytesMax)
    return events->on_failed("the header of the response exceeds 64 KiB");
  if (error == NGHTTP2_REFUSED_STREAM) return events->on_stream_refused();
  events->on_failed(join(
      {"the response was truncated: the stream was reset with ", nghttp2_http2_strerror(error)}));
}

struct Http2Client::Session {
  static Stream* find(nghttp2_session* http2, int32_t id) {
    return static_cast<Stream*>(nghttp2_session_get_stream_user_data(http2, id));
  }
  static void set_callbacks(nghttp2_session_callbacks* callbacks);
  static int on_frame(nghttp2_session* session, const nghttp2_frame* frame, void*);
  static int on_stream_close(nghttp2_session*, int32_t id, uint32_t error, void* self);
  Handle submit(std::unique_ptr<Stream> stream,
                std::vector<nghttp2_nv> fields,
                const std::vector<Header>& headers);

  Owned<nghttp2_session, nghttp2_session_del> http2;
  std::vector<std::unique_ptr<Stream>> streams;
  Callback<> on_cancel;
};

void Http2Client::Stream::on_cancel() {
  events = nullptr;
  std::string().swap(body);
  sent = 0;
  nghttp2_submit_rst_stream(session->http2.get(), NGHTTP2_FLAG_NONE, id, NGHTTP2_CANCEL);
  session->on_cancel();
}

void Http2Client::Session::set_callbacks(nghttp2_session_callbacks* callbacks) {
  nghttp2_session_callbacks_set_on_header_callback(
      callbacks,
      [](nghttp2_session* session, const nghttp2_frame* frame, const uint8_t* name,
         size_t name_size, const uint8_t* value, size_t size, uint8_t, void*) -> int {
        Stream* stream = find(session, frame->hd.stream_id);
        if (stream == nullptr ||
            stream->add_header(http2_text(name, name_size), http2_text(value, size)))
          return 0;
        return NGHTTP2_ERR_TEMPORAL_CALLBACK_FAILURE;  // It resets the stream.
      });
  nghttp2_session_callbacks_set_on_data_chunk_recv_callback(
      callbacks,
      [](nghttp2_session* session, uint8_t, int32_t id, const uint8_t* data, size_t size, void*) {
        const Stream* stream = find(session, id);
        if (stream != nullptr && stream->events != nullptr)
          stream->events->on_body(http2_text(data, size));
        return 0;
      });
  nghttp2_session_callbacks_set_on_frame_recv_callback(callbacks, on_frame);
  nghttp2_session_callbacks_set_on_stream_close_callback(callbacks, on_stream_close);
}

int Http2Client::Session::on_frame(nghttp2_session* session, const nghttp2_frame* frame, void*) {
  if (frame->hd.type != NGHTTP2_HEADERS && frame->hd.type != NGHTTP2_DATA) return 0;
  Stream* stream = find(session, frame->hd.stream_id);
  if (stream == nullptr) return 0;
  if (frame->hd.type == NGHTTP2_HEADERS) stream->end_headers();
  if ((frame->hd.flags & NGHTTP2_FLAG_END_STREAM) == 0) return 0;
  stream->is_complete = true;
  // The server may never read the rest of the request.
  if (nghttp2_session_get_stream_local_close(session, stream->id) == 0)
    nghttp2_submit_rst_stream(session, NGHTTP2_FLAG_NONE, stream->id, NGHTTP2_CANCEL);
  return 0;
}

int Http2Client::Session::on_stream_close(nghttp2_session*,
                                          int32_t id,
                                          uint32_t error,
                                          void* self) {
  auto& all = static_cast<Session*>(self)->streams;
  const auto found = std::ranges::find_if(all, [id](const auto& each) { return each->id == id; });
  if (found == all.end()) return 0;
  const std::unique_ptr<Stream> closed = std::move(*found);
  all.erase(found);
  closed->unlink();
  closed->close(error);
  return 0;
}

Handle Http2Client::Session::submit(std::unique_ptr<Stream> stream,
                                    std::vector<nghttp2_nv> fields,
                                    const std::vector<Header>& headers) {
  for (const Header& each : headers)
    fields.push_back(http2_field(each.name, each.value));
  nghttp2_data_provider body{};
  body.source.ptr = stream.get();
  body.read_callback = [](nghttp2_session*, int32_t, uint8_t* out, size_t capacity, uint32_t* flags,
                          nghttp2_data_source* source, void*) {
    return static_cast<Stream*>(source->ptr)->read_body(out, capacity, flags);
  };
  const bool has_body = stream->duplex != nullptr || !stream->body.empty();
  stream->id = nghttp2_submit_request(http2.get(), nullptr, fields.data(), fields.size(),
                                      has_body ? &body : nullptr, stream.get());
  ASSERT(stream->id > 0);  // IDs last for 2^30 requests; a connection does not live as long.
  stream->session = this;
  return streams.emplace_back(std::move(stream))->handle();
}

Http2Client::Http2Client(std::string scheme, std::string authority, Callback<> on_cancel)
    : scheme_(std::move(scheme)),
      authority_(std::move(authority)),
      session_(std::make_unique<Session>()) {
  constexpr int32_t kWindowBytes = 1024 * 1024;
  nghttp2_session_callbacks* callbacks = nullptr;
  ASSERT(nghttp2_session_callbacks_new(&callbacks) == 0);
  const Owned<nghttp2_session_callbacks, nghttp2_session_callbacks_del> owned(callbacks);
  Session::set_callbacks(callbacks);
  nghttp2_session* http2 = nullptr;
  ASSERT(nghttp2_session_client_new(&http2, callbacks, session_.get()) == 0);
  session_->http2.reset(http2);
  session_->on_cancel = std::move(on_cancel);
  const nghttp2_settings_entry no_push{NGHTTP2_SETTINGS_ENABLE_PUSH, 0};
  nghttp2_submit_settings(http2, NGHTTP2_FLAG_NONE, &no_push, 1);
  nghttp2_session_set_local_window_size(http2, NGHTTP2_FLAG_NONE, 0, kWindowBytes);
}

Http2Client::~Http2Client() = default;

bool Http2Client::accepts_requests() const {
  return nghttp2_session_check_request_allowed(session_->http2.get()) != 0;
}

Handle Http2Client::send(Request request, ClientEvents& events) {
  auto stream = std::make_unique<Stream>();
  stream->events = &events;
  stream->body = std::move(request.body);
  if (!request.query.empty()) request.path += "?" + request.query;
  return session_->submit(
      std::move(stream),
      {http2_field(":method", request.method), http2_field(":scheme", scheme_),
       http2_field(":authority", authority_), http2_field(":path", request.path)},
      request.headers);
}

Handle Http2Client::open_duplex(const std::vector<Header>& headers, DuplexEvents& events) {
  auto stream = std::make_unique<Stream>();
  stream->events = stream->duplex = &events;
  return session_->submit(
      std::move(stream),
      {http2_field(":method", "CONNECT"), http2_field(":authority", kDuplexAuthority)}, headers);
}

Http2Client::Stream* Http2Client::stream_of(const ClientEvents& events) const {
  for (const auto& each : session_->streams) {
    if (each->events == &events) return each.get();
  }
  return nullptr;
}

void Http2Client::write(const DuplexEvents& events, std::string_view bytes) {
  Stream* stream = stream_of(events);
  if (stream == nullptr) return;
  stream->body.erase(0, std::exchange(stream->sent, 0));
  stream->body += bytes;
  stream->has_written = true;
  nghttp2_session_resume_data(session_->http2.get(), stream->id);
}

size_t Http2Client::backlog(const DuplexEvents& events) const {
  const Stream* stream = stream_of(events);
  return stream == nullptr ? 0 : stream->body.size() - stream->sent;
}

bool Http2Client::awaits_response() const {
  return std::ranges::any_of(session_->streams, [](const auto& each) {
    return !each->has_head && each->events != nullptr;
  });
}

void Http2Client::ping() {
  nghttp2_submit_ping(session_->http2.get(), NGHTTP2_FLAG_NONE, nullptr);
}

Result<> Http2Client::receive(std::string_view bytes) {
  const ssize_t taken = nghttp2_session_mem_recv(
      session_->http2.get(), reinterpret_cast<const uint8_t*>(bytes.data()), bytes.size());
  if (taken < 0) return session_error(taken);
  return {};
}

Result<std::string_view> Http2Client::next_output() {
  const uint8_t* bytes = nullptr;
  const ssize_t size = nghttp2_session_mem_send(session_->http2.get(), &bytes);
  if (size < 0) return session_error(size);
  return http2_text(bytes, static_cast<size_t>(size));
}

void Http2Client::report_sent() {
  for (size_t i = 0; i < session_->streams.size(); ++i) {  // An event may add a stream.
    Stream& stream = *session_->streams[i];
    if (stream.events != nullptr && stream.body.empty() && std::exchange(stream.has_written, false))
      stream.duplex->on_sent();
  }
}

bool Http2Client::has_ended() const {
  return nghttp2_session_want_read(session_->http2.get()) == 0 &&
         nghttp2_session_want_write(session_->http2.get()) == 0;
}

// The streams stay, since nghttp2 has pointers to them.
void Http2Client::fail_all(std::string_view why) {
  for (size_t i = session_->streams.size(); i-- > 0;) {
    if (ClientEvents* events = std::exchange(session_->streams[i]->events, nullptr))
      events->on_failed(why);
  }
}

}  // namespace coracle::http
