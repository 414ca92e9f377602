// SPDX-License-Identifier: GPL-2.0-or-later
// What remains of an Exchange once its watch is open. A server has thousands of watches, and a
// Request takes kilobytes.
#pragma once

#include <memory>

#include "apiserver/exchange.h"
#include "base/list.h"
#include "budget/pool.h"

namespace coracle::apiserver {

// What http::Response::context points to.
class ResponseHandler {
 public:
  virtual void on_drained() = 0;
  virtual void on_gone() = 0;

 protected:
  ~ResponseHandler() = default;
};

// It owns itself, and ends with its response.
class WatchResponse final : public ResponseHandler, public Link<WatchResponse> {
 public:
  explicit WatchResponse(http::Response& answer) : response(answer) {}

  void on_drained() override { stream->on_drained(); }
  void on_gone() override { delete this; }
  void finish() {
    response.finish();
    delete this;
  }

  http::Response& response;
  std::shared_ptr<const http::Request> credential;  // shared by watches that were opened together
  budget::Reservation place;
  budget::Reservation memory;
  std::unique_ptr<Stream> stream;
};

}  // namespace coracle::apiserver
