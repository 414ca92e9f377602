// SPDX-License-Identifier: GPL-2.0-or-later
// A container's log as a paced stream: a job reads one chunk at a time, then, when followed, a look
// every 200 ms while the container lives.
#pragma once

#include <cstdint>
#include <memory>
#include <string>

#include "api/pod/pod_logs.h"
#include "node/logs/log_reader.h"
#include "port/clock.h"
#include "port/disk.h"
#include "port/jobs.h"

namespace coracle::node {

struct LogInstance {  // one run of one container
  std::string uid;
  std::string container;
  int64_t attempt = 0;
};

class LogLife {
 public:
  virtual bool may_still_write(const LogInstance& instance) const = 0;

 protected:
  ~LogLife() = default;
};

class LogTail final : public api::LogStream, port::Alarm {
 public:
  struct Ports {
    port::Clock& clock;
    port::JobQueue& job_queue;
  };
  LogTail(Ports ports,
          LogReader reader,
          LogInstance instance,
          const LogLife& life,
          bool follow,
          api::LogSink& sink);
  void pause(bool paused) override;

 private:
  void on_alarm(port::Timer& timer) override;
  struct Chunk {
    std::string text;
    Result<bool> has_more = false;
  };
  void deliver(const Chunk& chunk, bool was_alive);

  port::Clock& clock_;
  port::JobQueue& job_queue_;
  std::shared_ptr<LogReader> reader_;  // with the job that reads
  bool is_open_ = false;
  LogInstance instance_;
  const LogLife& life_;
  bool follow_;
  api::LogSink& sink_;
  bool paused_ = false;
  bool over_ = false;
  std::unique_ptr<port::Timer> timer_;
  port::JobHandle reading_;
};

}  // namespace coracle::node
