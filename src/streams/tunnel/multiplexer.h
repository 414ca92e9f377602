// SPDX-License-Identifier: GPL-2.0-or-later
// Carries many connections over one byte stream. One end opens them; the other dials their targets.
//
// A frame is a type (1 byte), a stream ID and a payload length (4 bytes each, little-endian), and
// the payload. Frames of an unknown type are skipped. Each stream has its own window in each
// direction, so a reader that stalls holds up only its own writer.
#pragma once

#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "port/clock.h"
#include "port/net.h"

namespace coracle::streams {

inline constexpr size_t kTunnelWindowBytes = 64 * 1024;
inline constexpr size_t kTunnelStreamsMax = 512;  // more are closed at once

enum class TunnelFrame : uint8_t { kOpen = 1, kOpened, kData, kCredit, kClose, kPing, kPong };

struct TunnelTarget {
  std::string node;
  port::Endpoint endpoint;  // without a host: the kubelet port
};

class TunnelDialer {
 public:
  virtual Result<std::unique_ptr<port::Stream>> dial(const TunnelTarget& target,
                                                     port::StreamEvents& events) = 0;
  // Who takes the stream itself, if the target is in this process.
  virtual port::Acceptor* acceptor_for(const TunnelTarget&) { return nullptr; }

 protected:
  ~TunnelDialer() = default;
};

class TunnelTransport {
 public:
  virtual void write(std::string_view bytes) = 0;
  virtual size_t backlog() const = 0;
  // The peer broke the protocol or is silent. The Multiplexer may be destroyed from inside.
  virtual void on_broken(std::string_view why) = 0;

 protected:
  ~TunnelTransport() = default;
};

class Splice;
class TunnelStream;

class Multiplexer final : port::Alarm {
 public:
  // `dialer` is null at the end that opens streams.
  Multiplexer(port::Clock& clock, TunnelTransport& transport, TunnelDialer* dialer);
  ~Multiplexer();
  Multiplexer(const Multiplexer&) = delete;
  Multiplexer& operator=(const Multiplexer&) = delete;

  // The stream may outlive this. on_connected() tells that the other end has reached the target.
  std::unique_ptr<port::Stream> open(const TunnelTarget& target, port::StreamEvents& events);
  void receive(std::string_view bytes);
  void on_drained();                 // of the transport
  void close(std::string_view why);  // ends all streams; nothing is written any more
  size_t streams() const { return streams_.size(); }

 private:
  friend class Splice;
  friend class TunnelStream;
  void write_frame(TunnelFrame type, uint32_t id, std::string_view payload = {});
  bool has_room() const;
  bool take_frame(TunnelFrame type, uint32_t id, std::string_view payload);
  bool accept(uint32_t id, std::string_view payload);
  void add(uint32_t id, TunnelStream& stream);
  void break_off(std::string_view why);
  void on_alarm(port::Timer& timer) override;

  port::Clock& clock_;
  TunnelTransport& transport_;
  TunnelDialer* const dialer_;
  std::unique_ptr<port::Timer> timer_;  // armed only while there are streams
  std::map<uint32_t, TunnelStream*> streams_;
  std::map<uint32_t, std::unique_ptr<Splice>> splices_;
  std::vector<std::unique_ptr<TunnelStream>> orphans_;  // finished and destroyed, but not all sent
  std::string input_;                                   // the start of a frame
  std::string failure_;                                 // not empty: closed
  uint32_t last_id_ = 0;
  uint32_t last_served_ = 0;  // by on_drained()
  uint32_t silent_periods_ = 0;
};

}  // namespace coracle::streams
