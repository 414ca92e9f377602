// SPDX-License-Identifier: GPL-2.0-or-later
// A server or an agent, as the life cycle drives it.
#pragma once

#include "daemon/lifecycle.h"

namespace coracle::daemon {

// Inputs take effect at the end of the turn, so posting one never destroys its sender.
class LifecycleInputs {
 public:
  virtual void post(Input input, Error error) = 0;
  void post(Result<Input> result) {
    result ? post(*result, {}) : post(Input::kFailed, std::move(result).error());
  }

 protected:
  ~LifecycleInputs() = default;
};

class Role {
 public:
  virtual ~Role() = default;

  // Returns the result of the effect, or Input::kNone if that is posted.
  virtual Result<Input> perform(Effect effect) = 0;
  virtual void on_links_changed() = 0;  // only after its services have started
};

}  // namespace coracle::daemon
