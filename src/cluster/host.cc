// SPDX-License-Identifier: GPL-2.0-or-later
#include "cluster/host.h"

namespace coracle::cluster {

void pause(Host host, Duration length) {
  struct Stop final : port::Alarm {
    explicit Stop(Host stopped) : host(stopped) {}
    void on_alarm(port::Timer&) override { host.stop(); }
    Host host;
  };
  Stop stop(host);
  const auto timer = host.clock().timer(stop);
  timer->arm(host.clock().now() + length);
  host.run();
}

}  // namespace coracle::cluster
