// SPDX-License-Identifier: GPL-2.0-or-later
// A TCP connection that comes about.
#include "base/bytes.h"
#include "base/ip.h"
#include "node/probe/late_attempt.h"

namespace coracle::node {

namespace {

class ConnectAttempt final : public LateAttempt, port::StreamEvents {
 public:
  ConnectAttempt(const AttemptPlace& place, const Deed& deed, Duration timeout, Done done)
      : LateAttempt(place.clock, timeout, std::move(done)),
        deed_(deed) {
    port::StreamEvents& events = *this;
    stream_ = place.network.connect(deed_.endpoint, events);
  }

 private:
  void on_connected() override { finish(true, {}); }
  void on_bytes(std::string_view) override {}
  void on_closed(std::string_view why) override { finish(false, dial_error(deed_, why)); }
  void on_alarm(port::Timer&) override {
    finish(false, join({"dial tcp ", host_and_port(deed_.endpoint.host, deed_.endpoint.port),
                        ": i/o timeout"}));
  }

  const Deed deed_;
  std::unique_ptr<port::Stream> stream_;
};

}  // namespace

std::string dial_error(const Deed& deed, std::string_view why) {
  return join(
      {"dial tcp ", host_and_port(deed.endpoint.host, deed.endpoint.port), ": connect: ", why});
}

std::unique_ptr<Attempt> connect_attempt(const AttemptPlace& place,
                                         const Deed& deed,
                                         Duration timeout,
                                         Attempt::Done done) {
  return std::make_unique<ConnectAttempt>(place, deed, timeout, std::move(done));
}

}  // namespace coracle::node
