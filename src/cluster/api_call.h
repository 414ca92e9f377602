// SPDX-License-Identifier: GPL-2.0-or-later
// One HTTPS request at a time to an API server, with a time limit and the whole response in memory.
#pragma once

#include <memory>
#include <string>

#include "base/callback.h"
#include "base/result.h"
#include "cluster/host.h"
#include "http/client.h"

namespace coracle::cluster {

struct ApiResponse {
  int status = 0;  // 0: there was no response
  bool has_retry_after = false;
  Result<std::string> body = std::string();  // of a 2xx; otherwise kUnavailable with the cause

  // Busy, throttling and leaderless servers are asked again.
  bool is_final() const { return status != 0 && status != 429 && status < 500; }
};

// Completions are called from a timer, so they may use this object again.
class ApiCall final : http::ClientEvents, port::Alarm {
 public:
  explicit ApiCall(Host host, size_t body_bytes_max = size_t{4} << 20);
  ApiCall(const ApiCall&) = delete;
  ApiCall& operator=(const ApiCall&) = delete;

  // The dates of the server's certificate are ignored: this device's clock may be wrong.
  Result<> connect(const port::Endpoint& server, http::TlsClientOptions tls);
  void send(const http::Request& request, Callback<ApiResponse> done);
  // Both at once.
  void send_to(const port::Endpoint& server,
               http::TlsClientOptions tls,
               const http::Request& request,
               Callback<ApiResponse> done);
  // Closes the connection, and pauses before a retry.
  void wait(Duration pause, Callback<> done);

 private:
  void on_head(int status, const std::vector<http::Header>& headers) override;
  void on_body(std::string_view bytes) override;
  void on_end() override;
  void on_failed(std::string_view why) override;
  void on_alarm(port::Timer& timer) override;
  void begin(Callback<ApiResponse> done);

  Host host_;
  const size_t body_bytes_max_;
  std::unique_ptr<port::Timer> timer_;
  std::string server_;
  std::unique_ptr<http::Client> client_;
  ApiResponse response_;
  bool has_ended_ = false;
  Callback<ApiResponse> on_response_;
  Callback<> on_pause_over_;
};

}  // namespace coracle::cluster
