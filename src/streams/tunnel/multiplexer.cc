// SPDX-License-Identifier: GPL-2.0-or-later
#include "streams/tunnel/multiplexer.h"

#include <algorithm>
#include <utility>

#include "base/bytes.h"
#include "base/limits.h"
#include "streams/tunnel/splice.h"
#include "streams/tunnel/tunnel_stream.h"

namespace coracle::streams {
namespace {

constexpr size_t kFrameHeadBytes = 9;
// Data frames wait for room, so only a peer that provokes answers and reads none gets this far.
constexpr size_t kTunnelBacklogMax = 1024 * 1024;
constexpr Duration kPingPeriod = seconds(5);
constexpr uint32_t kSilentPeriodsMax = 4;

}  // namespace

Multiplexer::Multiplexer(port::Clock& clock, TunnelTransport& transport, TunnelDialer* dialer)
    : clock_(clock),
      transport_(transport),
      dialer_(dialer),
      timer_(clock.timer(*this)) {}

Multiplexer::~Multiplexer() {
  close("the tunnel was closed");
}

void Multiplexer::close(std::string_view why) {
  if (failure_.empty()) failure_ = why;
  timer_->disarm();
  for (const auto& [id, stream] : std::exchange(streams_, {}))
    stream->detach(failure_);
  splices_.clear();
  orphans_.clear();
}

void Multiplexer::break_off(std::string_view why) {
  if (!failure_.empty()) return;
  failure_ = why;
  timer_->arm(clock_.now());
}

void Multiplexer::on_alarm(port::Timer&) {
  std::erase_if(orphans_, [](const auto& each) { return each->queued() == 0; });
  if (failure_.empty()) {
    if (streams_.empty()) return;
    if (++silent_periods_ <= kSilentPeriodsMax) {
      timer_->arm(clock_.now() + kPingPeriod);
      if (silent_periods_ == 2) write_frame(TunnelFrame::kPing, 0);
      return;
    }
  }
  close("the other end of the tunnel does not respond");
  const std::string why = failure_;
  transport_.on_broken(why);
}

void Multiplexer::add(uint32_t id, TunnelStream& stream) {
  streams_[id] = &stream;
  if (timer_->armed()) return;
  silent_periods_ = 0;
  timer_->arm(clock_.now() + kPingPeriod);
}

std::unique_ptr<port::Stream> Multiplexer::open(const TunnelTarget& target,
                                                port::StreamEvents& events) {
  if (last_id_ == UINT32_MAX) break_off("the tunnel has used all stream IDs");
  auto stream = std::make_unique<TunnelStream>(*this, ++last_id_, target.endpoint);
  stream->listen_to(events);
  if (!failure_.empty() || streams_.size() >= kTunnelStreamsMax) {
    stream->detach(failure_.empty() ? "too many connections through the tunnel" : failure_);
    return stream;
  }
  add(last_id_, *stream);
  write_frame(
      TunnelFrame::kOpen, last_id_,
      join({target.node, " ", target.endpoint.host, " ", std::to_string(target.endpoint.port)}));
  return stream;
}

void Multiplexer::write_frame(TunnelFrame type, uint32_t id, std::string_view payload) {
  if (!failure_.empty()) return;
  if (transport_.backlog() > kTunnelBacklogMax)
    return break_off("the other end of the tunnel does not read");
  std::string head(1, static_cast<char>(type));
  put_u32(head, id);
  put_u32(head, static_cast<uint32_t>(payload.size()));
  transport_.write(head);
  transport_.write(payload);
}

bool Multiplexer::has_room() const {
  return failure_.empty() && transport_.backlog() < limits::kSendBufferBytesMax;
}

// The streams take turns, one frame each.
void Multiplexer::on_drained() {
  for (size_t idle = 0; idle < streams_.size() && has_room();) {
    auto next = streams_.upper_bound(last_served_);
    if (next == streams_.end()) next = streams_.begin();
    last_served_ = next->first;
    idle = next->second->send_frame() ? 0 : idle + 1;
  }
}

void Multiplexer::receive(std::string_view bytes) {
  if (!failure_.empty()) return;
  silent_periods_ = 0;
  input_ += bytes;
  std::string_view rest = input_;
  while (rest.size() >= kFrameHeadBytes && failure_.empty()) {
    const size_t length = get_u32(rest.data() + 5);
    if (length > kTunnelFrameBytesMax) return break_off("oversized frame in the tunnel");
    if (rest.size() < kFrameHeadBytes + length) break;
    if (!take_frame(static_cast<TunnelFrame>(rest[0]), get_u32(rest.data() + 1),
                    rest.substr(kFrameHeadBytes, length)))
      return break_off("invalid frame in the tunnel");
    rest.remove_prefix(kFrameHeadBytes + length);
  }
  std::string(rest).swap(input_);
}

bool Multiplexer::take_frame(TunnelFrame type, uint32_t id, std::string_view payload) {
  if (type == TunnelFrame::kOpen) return accept(id, payload);
  if (type == TunnelFrame::kPing) write_frame(TunnelFrame::kPong, 0);
  const auto found = streams_.find(id);  // none: it was closed here meanwhile
  return found == streams_.end() || found->second->take_frame(type, payload);
}

bool Multiplexer::accept(uint32_t id, std::string_view payload) {
  const std::vector<std::string_view> words = split(payload, ' ');
  if (dialer_ == nullptr || id <= last_id_ || words.size() != 3) return false;
  const std::optional<uint64_t> number = parse_unsigned(words[2]);
  if (!number || *number > UINT16_MAX) return false;
  last_id_ = id;
  if (std::max(streams_.size(), splices_.size()) >= kTunnelStreamsMax) {
    write_frame(TunnelFrame::kClose, id, "too many connections through the tunnel");
    return true;
  }
  const TunnelTarget target{std::string(words[0]),
                            {std::string(words[1]), static_cast<uint16_t>(*number)}};
  auto stream = std::make_unique<TunnelStream>(*this, id, target.endpoint);
  add(id, *stream);
  if (port::Acceptor* acceptor = dialer_->acceptor_for(target)) {
    stream->confirm();
    acceptor->on_accept(std::move(stream));
    return true;
  }
  auto splice = std::make_unique<Splice>(*this, id, std::move(stream));
  if (splice->dial(*dialer_, target)) splices_[id] = std::move(splice);
  return true;
}

}  // namespace coracle::streams
