// SPDX-License-Identifier: GPL-2.0-or-later
// Admission webhooks: the configurations in order of their names, and the rounds in which their
// webhooks are asked about a request, one after the other. While somebody is asked the request
// waits (Exchange::pending); a write that lost a race asks again.
#pragma once

#include <memory>
#include <vector>

#include "api/client.h"
#include "apiserver/exchange.h"

namespace coracle::apiserver {

class Webhooks final {
 public:
  explicit Webhooks(store::Store& store) : store_(store) {}
  ~Webhooks();
  Webhooks(const Webhooks&) = delete;
  Webhooks& operator=(const Webhooks&) = delete;

  void start();
  bool any_mutates() const { return !mutating_.empty(); }
  bool any_validates() const { return !validating_.empty(); }
  Result<> check_usable();  // An error names a configuration that is damaged.
  // kDone: somebody is being asked, and the pipeline goes on by itself.
  Result<Next> mutate(Parts& parts, Exchange& exchange);
  // Once more those that want to hear of what was changed after them.
  Result<Next> repeat(Parts& parts, Exchange& exchange);
  Result<Next> validate(Parts& parts, Exchange& exchange);

 private:
  class Round;
  struct Configuration;  // It is parsed once, and shared with the requests that wait.
  using Configurations = std::vector<std::shared_ptr<const Configuration>>;
  struct Terms {
    const Configurations& configurations;
    std::string_view operation;
    bool mutating = false;
    bool repeating = false;
  };
  static Result<Next> begin(Parts& parts, Exchange& exchange, const Terms& terms);
  void on_change(const api::Change& change);
  void read_all();
  Result<> read(const api::Kind& kind, Configurations& all);

  store::Store& store_;
  Configurations mutating_;
  Configurations validating_;
  Result<> usable_;
  Handle subscription_;
};

}  // namespace coracle::apiserver
