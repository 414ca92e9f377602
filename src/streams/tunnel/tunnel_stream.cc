// SPDX-License-Identifier: GPL-2.0-or-later
#include "streams/tunnel/tunnel_stream.h"

#include <algorithm>
#include <utility>

#include "base/bytes.h"
#include "port/close_reasons.h"

namespace coracle::streams {
namespace {

constexpr size_t kCloseReasonBytesMax = 256;
// Small steps also show the sender on a slow link that the connection is alive.
constexpr size_t kCreditStepBytes = 8 * 1024;

}  // namespace

TunnelStream::TunnelStream(Multiplexer& multiplexer, uint32_t id, port::Endpoint peer)
    : clock_(multiplexer.clock_),
      multiplexer_(&multiplexer),
      id_(id),
      peer_(std::move(peer)) {}

TunnelStream::~TunnelStream() {
  if (finishing_ && queued() > 0) leave_rest_to_multiplexer();
  close(port::kClosedByPeer);
}

// Owners count on a kernel that goes on sending after they have closed a socket.
void TunnelStream::leave_rest_to_multiplexer() {
  auto rest = std::make_unique<TunnelStream>(*multiplexer_, id_, peer_);
  rest->output_ = output_.substr(sent_);
  rest->credit_ = credit_;
  rest->is_open_ = is_open_;
  rest->finishing_ = true;
  multiplexer_->streams_[id_] = rest.get();
  std::exchange(multiplexer_, nullptr)->orphans_.push_back(std::move(rest));
}

void TunnelStream::listen_to(port::StreamEvents& events) {
  events_ = &events;
  schedule();
}

void TunnelStream::confirm() {
  is_open_ = true;
  if (multiplexer_ != nullptr) multiplexer_->write_frame(TunnelFrame::kOpened, id_);
}

void TunnelStream::send(std::string bytes) {
  if (multiplexer_ == nullptr || finishing_) return;
  output_.erase(0, std::exchange(sent_, 0));
  output_ += bytes;
  flush();
  had_backlog_ = had_backlog_ || queued() > 0;
}

void TunnelStream::pause_reading(bool paused) {
  paused_ = paused;
  schedule();
}

void TunnelStream::finish() {
  finishing_ = true;
  if (queued() == 0) close(port::kClosedByPeer);
  schedule();
}

void TunnelStream::close(std::string_view why) {
  if (multiplexer_ == nullptr) return;
  multiplexer_->write_frame(TunnelFrame::kClose, id_, why.substr(0, kCloseReasonBytesMax));
  detach(port::kFinished);
}

void TunnelStream::detach(std::string_view why) {
  multiplexer_->streams_.erase(id_);
  multiplexer_ = nullptr;
  closed_ = why;
  std::string().swap(output_);
  sent_ = 0;
  had_backlog_ = false;
  schedule();
}

void TunnelStream::flush() {
  while (send_frame()) {
  }
}

bool TunnelStream::send_frame() {
  const size_t bytes = std::min({queued(), credit_, kTunnelFrameBytesMax});
  if (bytes == 0 || !is_open_ || !multiplexer_->has_room()) return false;
  multiplexer_->write_frame(TunnelFrame::kData, id_,
                            std::string_view(output_).substr(sent_, bytes));
  credit_ -= bytes;
  sent_ += bytes;
  if (queued() > 0) return true;
  std::string().swap(output_);
  sent_ = 0;
  if (finishing_) close(port::kClosedByPeer);
  schedule();
  return true;
}

bool TunnelStream::take_frame(TunnelFrame type, std::string_view payload) {
  if (type == TunnelFrame::kOpened) {
    if (is_open_ || multiplexer_->dialer_ != nullptr) return false;
    is_open_ = reports_connected_ = true;
  } else if (type == TunnelFrame::kData) {
    if (!is_open_ || input_.size() + consumed_ + payload.size() > kTunnelWindowBytes) return false;
    input_ += payload;
  } else if (type == TunnelFrame::kCredit) {
    if (payload.size() != 4 || get_u32(payload.data()) > kTunnelWindowBytes - credit_) return false;
    credit_ += get_u32(payload.data());
  } else if (type == TunnelFrame::kClose) {
    detach(payload.substr(0, kCloseReasonBytesMax));
  }
  flush();
  schedule();
  return true;
}

bool TunnelStream::has_event() const {
  if (events_ == nullptr) return false;
  if (reports_connected_ || (had_backlog_ && queued() == 0)) return true;
  return input_.empty() ? closed_.has_value() : !paused_ || finishing_;
}

void TunnelStream::schedule() {
  if (has_event()) clock_.at_turn_end(*this);
}

// The event is the last thing that happens here.
void TunnelStream::on_turn_end() {
  if (!has_event()) return;
  if (std::exchange(reports_connected_, false)) {
    schedule();
    return events_->on_connected();
  }
  if (had_backlog_ && queued() == 0) {
    had_backlog_ = false;
    schedule();
    return events_->on_drained();
  }
  if (input_.empty()) {
    const std::string why = *std::exchange(closed_, std::nullopt);
    return events_->on_closed(why);
  }
  const std::string bytes = std::exchange(input_, {});
  consumed_ += bytes.size();
  if (consumed_ >= kCreditStepBytes && multiplexer_ != nullptr) {
    std::string credit;
    put_u32(credit, static_cast<uint32_t>(std::exchange(consumed_, 0)));
    multiplexer_->write_frame(TunnelFrame::kCredit, id_, credit);
  }
  schedule();
  if (!finishing_) events_->on_bytes(bytes);
}

}  // namespace coracle::streams
