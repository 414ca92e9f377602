// SPDX-License-Identifier: GPL-2.0-or-later
// Reads from the API for the status page, which never gets the user's credentials.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "cli/remote/api_session.h"

namespace coracle::cli {

struct RelayedRead {
  std::string path;
  std::string query;
};

// What the page's request `get/PATH` or `watch` stands for. Empty: the page may not read that.
std::vector<RelayedRead> reads_for_page(std::string_view path, std::string_view query);

class ApiRelay final : http::ClientEvents {
 public:
  class Listener {
   public:
    virtual void on_relay_status(int status) = 0;
    virtual void on_relay_bytes(std::string_view bytes) = 0;  // whole lines, except for the last
    virtual void on_relay_end() = 0;

   protected:
    ~Listener() = default;
  };

  ApiRelay(ApiSession& session, const RelayedRead& read, Listener& listener);
  void pause(bool paused);

 private:
  void on_head(int status, const std::vector<http::Header>& headers) override;
  void on_body(std::string_view bytes) override;
  void on_end() override;
  void on_failed(std::string_view why) override;

  Listener& listener_;
  const std::unique_ptr<http::Client> client_;
  std::string line_;
  size_t bytes_left_;
  bool is_reading_ = false;
};

}  // namespace coracle::cli
