// SPDX-License-Identifier: GPL-2.0-or-later
// Response bodies that jobs read from blocking sources, as fast as their clients take them.
#pragma once

#include <map>
#include <memory>

#include "archive/source.h"
#include "http/server.h"
#include "port/jobs.h"

namespace coracle::nodeapi {

class Transfers {
 public:
  explicit Transfers(port::JobQueue& job_queue) : job_queue_(job_queue) {}

  // The response has started. It is finished at the end of the source, and aborted if that fails.
  void begin(http::Response& response, std::unique_ptr<node::ByteSource> source);
  void on_drained(http::Response& response);
  void on_gone(http::Response& response) { transfers_.erase(&response); }
  const std::string& last_error() const { return last_error_; }
  size_t size() const { return transfers_.size(); }

 private:
  class ReadJob;
  struct Transfer {
    std::unique_ptr<node::ByteSource> source;  // null while a job has it
    port::JobHandle jobs;
  };

  port::JobQueue& job_queue_;
  std::map<http::Response*, Transfer> transfers_;
  std::string last_error_;
};

}  // namespace coracle::nodeapi
