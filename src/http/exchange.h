// SPDX-License-Identifier: GPL-2.0-or-later
// One stream of an HTTP/2 connection: a request on its way in, then its answer on the way out.
// Lives until nghttp2 closes the stream, which may be long after the Site finished the answer.
#pragma once

#include <optional>
#include <string>

#include <nghttp2/nghttp2.h>

#include "http/connection.h"
#include "http/head.h"
#include "http/request_memory.h"

namespace coracle::http {

// What a client may send on a stream before memory is reserved for the body.
constexpr uint32_t kInitialWindowBytes = 16 * 1024;

class Exchange final : public Response, private RequestMemory::Listener {
 public:
  Exchange(Connection& connection, nghttp2_session* session, int32_t id);
  Exchange(const Exchange&) = delete;
  Exchange& operator=(const Exchange&) = delete;

  int32_t id() const { return id_; }
  Mono began() const { return began_; }
  bool is_receiving() const { return phase_ == Phase::kReceiving || receiving_refused_; }

  void add_header(std::string_view name, std::string_view value);
  void end_head(bool no_body_follows);
  void add_body(std::string_view bytes);
  void end_body();
  void tell_drained();
  void tell_gone();
  void move_body_to(SecureStream& stream, size_t bytes);

  void start(int status, std::span<const Header> headers) override;
  void write(std::string_view bytes) override;
  void add_trailer(const Header& trailer) override { trailers_.push_back(trailer); }
  void finish() override;
  void abort() override;
  bool is_started() const override { return started_; }
  size_t backlog() const override { return body_.size() - moved_; }
  Result<> vouch(const budget::Owner& owner) override { return memory_.vouch(owner); }
  bool reserve(size_t bytes) override { return memory_.reserve(bytes, started_); }
  void hold(size_t bytes) override { memory_.hold(bytes); }
  void limit_silence(Duration limit) override;
  void release_head() override { static_cast<void>(memory_.hold_head(0, 0)); }
  bool upgrade(std::span<const Header> headers, Upgraded& to) override;  // duplex.h

 private:
  enum class Phase : uint8_t { kReceiving, kWaiting, kAnswering, kFinished };
  static ssize_t read_body(nghttp2_session*,
                           int32_t,
                           uint8_t*,
                           size_t room,
                           uint32_t* flags,
                           nghttp2_data_source* source,
                           void*);
  void refuse(int status, std::string_view why);
  void refuse(const Error& why) { refuse(status_of(why), why.message); }
  Result<> reserve_body(size_t arrived);
  void open_window();
  void dispatch();
  void on_body_reserved() override;
  void on_answer_reserved() override { connection_.site().on_drained(*this); }
  void on_memory_refused(const Error& why) override;
  Refusal check_head();
  void resume();
  void submit_trailers();

  Connection& connection_;
  nghttp2_session* session_;
  const int32_t id_;
  const Mono began_;
  RequestMemory memory_;
  Phase phase_ = Phase::kReceiving;
  bool receiving_refused_ = false;  // answered although the request goes on
  Request request_;
  std::string target_;
  Refusal refusal_;
  std::optional<Error> memory_refusal_;  // of the head
  Framing framing_;
  size_t unconsumed_ = 0;  // of the stream's window
  size_t header_bytes_ = 0;
  std::string body_;  // of the answer
  size_t moved_ = 0;  // of body_
  std::vector<Header> trailers_;
  Upgraded* upgraded_ = nullptr;
  bool is_duplex_ = false;
  bool awaits_memory_ = false;  // for the body
  bool started_ = false;
  bool has_body_ = true;
  bool head_only_ = false;
  bool deferred_ = false;
  bool above_ = false;
};

}  // namespace coracle::http
