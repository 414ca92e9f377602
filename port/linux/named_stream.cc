// SPDX-License-Identifier: GPL-2.0-or-later
#include "port/linux/named_stream.h"

#include <algorithm>
#include <utility>

#include "port/close_reasons.h"

namespace coracle::port_linux {
namespace {

constexpr Duration kAttemptDelay = milliseconds(250);  // RFC 8305 5

}  // namespace

class NamedStream::Candidate final : public port::StreamEvents {
 public:
  explicit Candidate(NamedStream& owner) : owner_(owner) {}
  std::unique_ptr<port::Stream> stream;

 private:
  void on_connected() override { owner_.on_connected(*this); }
  void on_bytes(std::string_view) override {}
  void on_closed(std::string_view why) override { owner_.on_failed(*this, why); }

  NamedStream& owner_;
};

NamedStream::NamedStream(port::Network& network,
                         port::Clock& clock,
                         port::Endpoint to,
                         port::StreamEvents& events)
    : network_(network),
      clock_(clock),
      to_(std::move(to)),
      events_(&events),
      timer_(clock.timer(*this)) {}

NamedStream::~NamedStream() = default;

void NamedStream::fail_later(std::string why) {
  why_ = std::move(why);
  timer_->arm(clock_.now());
}

void NamedStream::on_resolved(const Result<Addresses>& addresses) {
  if (addresses) untried_ = *addresses;
  why_ = addresses ? "the name has no address" : addresses.error().message;
  try_next();
}

// The listener may destroy this, so on_closed() comes last.
void NamedStream::try_next() {
  timer_->disarm();
  if (untried_.empty()) {
    if (candidates_.empty()) events_->on_closed(std::exchange(why_, {}));
    return;
  }
  Candidate& candidate = *candidates_.emplace_back(std::make_unique<Candidate>(*this));
  candidate.stream = network_.connect({untried_.front(), to_.port}, candidate);
  untried_.erase(untried_.begin());
  if (!untried_.empty()) timer_->arm(clock_.now() + kAttemptDelay);
}

// A family that this machine cannot reach says less than the answer of a host.
void NamedStream::on_failed(Candidate& candidate, std::string_view why) {
  if (why_ != port::kConnectionRefused) why_ = why;
  std::erase_if(candidates_, [&](const auto& each) { return each.get() == &candidate; });
  try_next();
}

void NamedStream::on_connected(Candidate& candidate) {
  stream_ = std::move(candidate.stream);
  timer_->disarm();
  candidates_.clear();
  stream_->listen_to(*events_);
  stream_->pause_reading(is_paused_);
  stream_->send(std::exchange(early_, {}));
  if (is_half_closed_) stream_->end_sending();
  if (is_finishing_) return stream_->finish();
  events_->on_connected();
}

void NamedStream::listen_to(port::StreamEvents& events) {
  events_ = &events;
  if (stream_) stream_->listen_to(events);
}

void NamedStream::send(std::string bytes) {
  if (stream_) return stream_->send(std::move(bytes));
  if (!is_half_closed_ && !is_finishing_) early_ += bytes;
}

void NamedStream::pause_reading(bool paused) {
  is_paused_ = paused;
  if (stream_) stream_->pause_reading(paused);
}

void NamedStream::end_sending() {
  is_half_closed_ = true;
  if (stream_) stream_->end_sending();
}

void NamedStream::finish() {
  is_finishing_ = true;
  if (stream_) stream_->finish();
}

}  // namespace coracle::port_linux
