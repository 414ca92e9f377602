// SPDX-License-Identifier: GPL-2.0-or-later
#include "node/logs/logs.h"

#include <utility>

#include "base/limits.h"
#include "base/log.h"

namespace coracle::node {

namespace {
constexpr Duration kLookEvery = milliseconds(200);
}  // namespace

LogTail::LogTail(Ports ports,
                 LogReader reader,
                 LogInstance instance,
                 const LogLife& life,
                 bool follow,
                 api::LogSink& sink)
    : clock_(ports.clock),
      job_queue_(ports.job_queue),
      reader_(std::make_shared<LogReader>(std::move(reader))),
      instance_(std::move(instance)),
      life_(life),
      follow_(follow),
      sink_(sink),
      timer_(clock_.timer(*this)) {
  timer_->arm(clock_.now());
}

void LogTail::pause(bool paused) {
  paused_ = paused;
  if (paused)
    timer_->disarm();
  else
    timer_->arm(clock_.now());
}

void LogTail::on_alarm(port::Timer&) {
  if (over_) return sink_.on_log_end();
  if (reading_.is_pending()) return;
  const auto read = [reader = reader_, is_open = std::exchange(is_open_, true)] {
    Chunk chunk;
    const Result<> opened = is_open ? Result<>() : reader->open();
    chunk.has_more = opened ? reader->read(chunk.text, limits::kListChunkBytes) : opened.error();
    return chunk;
  };
  // Asked before reading: what was written until then is in the chunk.
  const bool is_alive = life_.may_still_write(instance_);
  job_queue_.submit(
      reading_, port::make_job(port::IfCancelled::kSkip, read,
                               [this, is_alive](const Chunk& chunk) { deliver(chunk, is_alive); }));
}

// The sink may pause or destroy this stream from inside on_log, so the end comes in a turn of its
// own.
void LogTail::deliver(const Chunk& chunk, bool was_alive) {
  const Result<bool>& more = chunk.has_more;
  if (!more) LOG(kWarn, "node: cannot read a container log", kv("error", more.error().message));
  over_ = !more || reader_->limit_reached() || !(*more || (follow_ && was_alive));
  if (!paused_) timer_->arm(clock_.now() + (over_ || *more ? Duration{} : kLookEvery));
  if (!chunk.text.empty()) sink_.on_log(chunk.text);
}

}  // namespace coracle::node
