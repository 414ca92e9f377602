// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include "port/frames.h"
#include "port/linux/loop.h"

namespace coracle::port_linux {

class LoopFrameNetwork final : public port::FrameNetwork {
 public:
  explicit LoopFrameNetwork(Loop& loop) : loop_(loop) {}
  Result<std::unique_ptr<port::Frames>> open(const std::string& link,
                                             port::EtherType type,
                                             port::FrameEvents& events) override;

 private:
  Loop& loop_;
};

}  // namespace coracle::port_linux
