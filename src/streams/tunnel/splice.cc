// SPDX-License-Identifier: GPL-2.0-or-later
#include "streams/tunnel/splice.h"

#include <utility>

namespace coracle::streams {
namespace {

constexpr Duration kSpliceLinger = seconds(60);  // for the last bytes of a side that has closed

}  // namespace

Splice::Splice(Multiplexer& multiplexer, uint32_t id, std::unique_ptr<TunnelStream> stream)
    : multiplexer_(multiplexer),
      id_(id),
      tunneled_(std::move(stream)) {
  inner_.stream = tunneled_.get();
  tunneled_->listen_to(inner_);
}

bool Splice::dial(TunnelDialer& dialer, const TunnelTarget& target) {
  Result<std::unique_ptr<port::Stream>> dialed = dialer.dial(target, outer_);
  if (!dialed) {
    tunneled_->close(dialed.error().message);
    return false;
  }
  target_ = std::move(*dialed);
  outer_.stream = target_.get();
  return true;
}

void Splice::Side::on_connected() {
  splice.is_connected_ = true;
  splice.tunneled_->confirm();
}

void Splice::Side::on_bytes(std::string_view bytes) {
  other->stream->send(std::string(bytes));
  if (other->stream->queued() > 0) stream->pause_reading(true);
}

void Splice::on_closed(Side& side, std::string_view why) {
  side.is_closed = true;
  if (!is_connected_) tunneled_->close(why);
  if (!is_connected_ || side.other->is_closed) return remove();
  side.other->stream->finish();
  linger_ = multiplexer_.clock_.timer(*this);
  linger_->arm(multiplexer_.clock_.now() + kSpliceLinger);
}

void Splice::remove() {
  const uint32_t id = id_;
  multiplexer_.splices_.erase(id);
}

}  // namespace coracle::streams
