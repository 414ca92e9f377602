// SPDX-License-Identifier: GPL-2.0-or-later
// A client of the control socket on a simulated machine.
#pragma once

#include <memory>
#include <string>

#include "control/control.h"
#include "port/sim/world.h"

namespace coracle::control {

inline constexpr const char* kSocketPath = "/run/coracle.sock";

struct ControlClient final : port::StreamEvents {
  ControlClient(port_sim::World& world, std::string bytes)
      : stream(world.machine().network().connect_local(kSocketPath, *this)) {
    stream->send(std::move(bytes));
    world.run_for(seconds(1));
  }
  void on_bytes(std::string_view bytes) override { received += bytes; }
  void on_closed(std::string_view) override { is_closed = true; }

  std::string received;
  bool is_closed = false;
  std::unique_ptr<port::Stream> stream;
};

}  // namespace coracle::control
