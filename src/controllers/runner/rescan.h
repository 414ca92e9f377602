// SPDX-License-Identifier: GPL-2.0-or-later
// A queue that overflows becomes this cursor. It reads all objects that a controller watches, as a
// new leader does, and so finds the keys that were dropped.
#pragma once

#include <optional>
#include <set>
#include <string>
#include <vector>

#include "controllers/controller.h"

namespace coracle::controllers {

class Rescan final {
 public:
  class Listener {
   public:
    virtual void on_rescan_begun(const Controller& controller) = 0;
    virtual void on_rescanned(const Controller& controller, const api::ObjectRef& object) = 0;

   protected:
    ~Listener() = default;
  };

  explicit Rescan(Listener& listener) : listener_(listener) {}

  // A key of the controller that was due at `at` is dropped.
  void request(const Controller& controller, Mono at);
  void clear();
  bool is_running() const { return !scanning_.empty(); }
  std::optional<Mono> due_at() const;                  // of the next pass
  void read_slice(const api::State& state, Mono now);  // does nothing unless one runs or is due

 private:
  void on_object(const api::ObjectRef& object);
  void begin();

  Listener& listener_;
  std::set<const Controller*> requested_;
  Mono requested_at_;
  Mono not_before_;
  std::set<const Controller*> scanning_;
  std::vector<const api::Kind*> kinds_;  // that remain; the last is being read
  std::string after_;
};

}  // namespace coracle::controllers
