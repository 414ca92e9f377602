// SPDX-License-Identifier: GPL-2.0-or-later
#include "streams/channels.h"

#include <algorithm>
#include <utility>

#include "base/bytes.h"

namespace coracle::streams {
namespace {

constexpr uint8_t kEndOfChannel = 255;  // v5: the message names the channel that has ended
constexpr size_t kBase64Group = 4;
constexpr std::array<std::string_view, kChannels> kStreamTypes = {"stdin", "stdout", "stderr",
                                                                  "error", "resize"};

// Until 2025 client-go began to read before it had created its streams, and discarded what arrived
// for them (kubernetes/kubernetes#131203). A client that was not scheduled for a moment lost
// output. Clients of v5 therefore get nothing until they have answered a ping, which shows that
// they run, and a little longer. A message of their own shows at once that the streams exist.
constexpr Duration kStreamCreationTime = milliseconds(25);
constexpr Duration kPongTimeout = seconds(5);

class WebSocketChannels final : public Channels, http::WebSocketEvents, port::Alarm {
 public:
  WebSocketChannels(std::string_view protocol,
                    const ChannelSet& wanted,
                    http::Response& response,
                    port::Clock& clock,
                    ChannelEvents& events)
      : is_v5_(protocol.starts_with("v5.")),
        is_base64_(protocol.ends_with("base64.channel.k8s.io")),
        wanted_(wanted),
        response_(response),
        clock_(clock),
        events_(events) {}

  void open() override {
    if (!is_v5_) return become_ready();
    std::string out;
    http::append_frame(out, http::Opcode::kPing, {});
    response_.write(out);
    timer_ = clock_.timer(*this);
    timer_->arm(clock_.now() + kPongTimeout);
  }
  void on_bytes(std::string_view bytes) override {
    if (!reader_.receive(bytes, *this)) break_off();
  }
  void send(Channel channel, std::string_view bytes) override {
    if (!bytes.empty()) frame(channel, bytes);
  }
  void finish() override { close(http::kNormalClosure); }

 private:
  void close(uint16_t code) {
    reader_.stop();
    is_ready_ = true;  // Nothing may be sent later.
    if (!std::exchange(is_closed_, true)) response_.write(http::close_frame(code, {}));
  }
  // Upstream says with an empty message that the connection stands.
  void become_ready() {
    if (std::exchange(is_ready_, true)) return;
    if (timer_) timer_->disarm();
    Channel first = Channel::kStatus;
    if (wanted_[2]) first = Channel::kError;
    if (wanted_[1]) first = Channel::kOutput;
    frame(first, {});
    events_.on_channels_ready();
  }
  void on_alarm(port::Timer&) override { become_ready(); }
  void on_pong() override {
    if (!is_ready_ && !std::exchange(has_pong_, true))
      timer_->arm(clock_.now() + kStreamCreationTime);
  }
  void frame(Channel channel, std::string_view bytes) {
    const char number = static_cast<char>(channel);
    std::string out;
    if (is_base64_)
      http::append_frame(out, http::Opcode::kText, {std::to_string(number), base64(bytes)});
    else
      http::append_frame(out, http::Opcode::kBinary, {{&number, 1}, bytes});
    response_.write(out);
  }
  void on_message(std::string_view part, bool ends) override {
    become_ready();
    if (!part.empty() && !in_message_) {
      in_message_ = true;
      number_ = static_cast<uint8_t>(part.front() - (is_base64_ ? '0' : 0));
      part.remove_prefix(1);
    }
    if (!part.empty()) is_base64_ ? take_base64(part) : take(part);
    if (!ends) return;
    in_message_ = false;
    if (!encoded_.empty()) break_off();
  }
  void take_base64(std::string_view part) {
    encoded_ += part;
    std::erase_if(encoded_, [](char c) { return c == '\r' || c == '\n'; });
    const size_t whole = encoded_.size() - encoded_.size() % kBase64Group;
    const std::optional<std::string> bytes = from_base64(encoded_.substr(0, whole));
    encoded_.erase(0, whole);
    if (!bytes) return break_off();
    if (!bytes->empty()) take(*bytes);
  }
  void break_off() {
    close(http::kProtocolError);
    events_.on_channels_broken();
  }
  void take(std::string_view part) {
    if (number_ == kEndOfChannel && is_v5_) {
      if (part.front() == 0) events_.on_channel_end(Channel::kInput);
    } else if (number_ == 0 || number_ == 4) {
      events_.on_channel(static_cast<Channel>(number_), part);
    }
  }
  void on_ping(std::string_view payload) override {
    std::string out;
    http::append_frame(out, http::Opcode::kPong, {payload});
    response_.write(out);
  }
  void on_close() override {
    become_ready();
    close(http::kNormalClosure);  // RFC 6455 5.5.1
    events_.on_channels_broken();
  }

  const bool is_v5_;
  const bool is_base64_;  // text messages, which begin with a digit
  const ChannelSet wanted_;
  http::Response& response_;
  port::Clock& clock_;
  ChannelEvents& events_;
  http::WebSocketReader reader_;
  std::unique_ptr<port::Timer> timer_;
  std::string encoded_;  // less than a group of base64
  bool is_closed_ = false;
  bool has_pong_ = false;
  bool is_ready_ = false;
  bool in_message_ = false;
  uint8_t number_ = 0;
};

class SpdyChannels final : public Channels, http::SpdyEvents {
 public:
  SpdyChannels(const ChannelSet& wanted, http::Response& response, ChannelEvents& events)
      : wanted_(wanted),
        response_(response),
        events_(events) {}

  void open() override { spdy_.open(); }
  void on_bytes(std::string_view bytes) override {
    if (spdy_.receive(bytes)) return;
    events_.on_channels_broken();
  }
  void send(Channel channel, std::string_view bytes) override {
    const uint32_t stream = streams_[static_cast<size_t>(channel)];
    if (stream != 0) spdy_.send(stream, bytes);
  }
  void finish() override {
    spdy_.stop();
    for (uint32_t& stream : streams_) {
      if (stream != 0) spdy_.end(stream);
      stream = 0;
    }
    spdy_.say_goodbye();
  }

 private:
  size_t find(uint32_t stream) const {
    const auto found = std::ranges::find(streams_, stream);
    return static_cast<size_t>(found - streams_.begin());
  }
  bool on_stream(uint32_t stream, const std::vector<http::Header>& headers) override {
    size_t which = kChannels;
    for (const http::Header& header : headers) {
      if (header.name != "streamtype") continue;
      const auto type = std::ranges::find(kStreamTypes, header.value);
      which = static_cast<size_t>(type - kStreamTypes.begin());
    }
    if (which == kChannels || !wanted_[which] || streams_[which] != 0) return false;
    streams_[which] = stream;
    bool complete = !ready_;
    for (size_t i = 0; i < kChannels; i++)
      complete = complete && (!wanted_[i] || streams_[i] != 0);
    if (complete) {
      ready_ = true;
      events_.on_channels_ready();
    }
    return true;
  }
  void on_stream_data(uint32_t stream, std::string_view bytes) override {
    const size_t which = find(stream);
    if (which < kChannels) events_.on_channel(static_cast<Channel>(which), bytes);
  }
  void on_stream_end(uint32_t stream) override {
    const size_t which = find(stream);
    if (which < kChannels) events_.on_channel_end(static_cast<Channel>(which));
  }
  void on_stream_reset(uint32_t stream) override {
    const size_t which = find(stream);
    if (which == kChannels) return;
    streams_[which] = 0;
    events_.on_channel_end(static_cast<Channel>(which));
  }
  void on_goaway() override {}
  void on_spdy_out(std::string_view frames) override { response_.write(frames); }

  const ChannelSet wanted_;
  http::Response& response_;
  ChannelEvents& events_;
  http::Spdy spdy_{*this};
  std::array<uint32_t, kChannels> streams_{};
  bool ready_ = false;
};

}  // namespace

std::unique_ptr<Channels> make_channels(const Upgrade& upgrade,
                                        const ChannelSet& wanted,
                                        http::Response& response,
                                        port::Clock& clock,
                                        ChannelEvents& events) {
  if (upgrade.way == Way::kSpdy) return std::make_unique<SpdyChannels>(wanted, response, events);
  return std::make_unique<WebSocketChannels>(upgrade.protocol, wanted, response, clock, events);
}

}  // namespace coracle::streams
