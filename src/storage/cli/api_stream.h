// SPDX-License-Identifier: GPL-2.0-or-later
// One request to the API server with a long body in either direction. Its calls run the event loop
// until they are done, and fail if nothing moves for two minutes.
#pragma once

#include <memory>
#include <string>

#include "http/client.h"
#include "storage/cli/volume_api.h"

namespace coracle::cli {

class ApiStream final : http::DuplexEvents, port::Alarm {
 public:
  explicit ApiStream(VolumeApi& api) : api_(api), timer_(api.machine().clock().timer(*this)) {}

  // A GET, or with `upgrade` a POST that switches to that protocol.
  Result<> open(const std::string& path, std::string_view upgrade = {});
  int status() const { return status_; }
  Result<std::string> read();  // empty: the response is complete
  Result<> write(std::string_view bytes);

 private:
  Result<> wait();
  void on_head(int status, const std::vector<http::Header>& headers) override;
  void on_body(std::string_view bytes) override;
  void on_end() override;
  void on_failed(std::string_view why) override;
  void on_sent() override { wake(); }
  void on_alarm(port::Timer&) override;
  void wake();

  VolumeApi& api_;
  const std::unique_ptr<port::Timer> timer_;
  std::unique_ptr<http::Client> client_;
  int status_ = 0;
  std::string received_;
  std::string failure_;
  bool has_ended_ = false;
  bool is_waiting_ = false;
  int silent_periods_ = 0;
};

}  // namespace coracle::cli
