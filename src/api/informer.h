// SPDX-License-Identifier: GPL-2.0-or-later
// How a reactor gets to know a cluster that is there already: of every object it hears once, a few
// a turn, so that the loop stays free for others; from then on of every change. What changes before
// its turn has come is told once, as it is by then. (client-go has the same word for the same
// thing.)
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "api/client.h"
#include "port/clock.h"

namespace coracle::api {

class Informed {
 public:
  virtual void on_change(const Change& change) = 0;
  virtual void on_found(const ObjectRef& object) = 0;  // it was there already
  virtual void on_synced() = 0;                        // so much for that

 protected:
  ~Informed() = default;
};

class Informer final : port::TurnEnd {
 public:
  Informer(Client& client, port::Clock& clock, Informed& listener)
      : client_(client),
        clock_(clock),
        listener_(listener) {}

  Informer(const Informer&) = delete;
  Informer& operator=(const Informer&) = delete;

  // Objects of these kinds, one kind after the other; changes of all kinds.
  void start(std::vector<const Kind*> kinds);
  void stop();
  bool synced() const { return told_.first == kinds_.size(); }

 private:
  using Place = std::pair<size_t, std::string>;  // in kinds_, storage key
  void on_change(const Change& change);
  void on_turn_end() override;

  Client& client_;
  port::Clock& clock_;
  Informed& listener_;
  std::vector<const Kind*> kinds_;
  Place told_;                      // all up to here
  std::map<Place, uint64_t> read_;  // where each turn came to, and the version of the state then
  Handle subscription_;
};

}  // namespace coracle::api
