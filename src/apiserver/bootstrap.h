// SPDX-License-Identifier: GPL-2.0-or-later
// The objects that every cluster has: four namespaces, the Service by which Pods find the API
// server, roles and bindings, two priority classes. Made at first start; the endpoints follow the
// server's address, and roles get their missing rules, at every start. What Pods, nodes and clients
// cannot do without comes back when somebody deletes it with all others.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "apiserver/exchange.h"
#include "base/backoff.h"
#include "base/list.h"
#include "port/clock.h"

namespace coracle::apiserver {

class Bootstrap final : port::Alarm {
 public:
  explicit Bootstrap(Parts& parts);
  ~Bootstrap();
  Bootstrap(const Bootstrap&) = delete;
  Bootstrap& operator=(const Bootstrap&) = delete;

  // Sets pages.ready when all is stored that admission allows. Failed writes are repeated.
  void start();

 private:
  class Write;
  struct Step {
    const api::Kind* kind;
    std::string ns;
    std::string name;
    std::string body;
    bool update;                  // replace what is there; else leave it
    std::string reconciled = {};  // of a role or binding that is there and lacks something
    std::string logged_error = {};
    bool is_refused = false;  // at the last attempt, and not for lack of a quorum
  };
  void add_steps();
  void add_extension_steps();
  void next();
  void on_change(const api::Change& change);
  void submit(Write& write);
  void on_alarm(port::Timer&) override { next(); }
  void written(Write& write, bool good);

  Parts& parts_;
  std::unique_ptr<port::Timer> timer_;
  std::vector<Step> steps_;
  // On their way together: one flush of the log serves them all.
  std::vector<std::unique_ptr<Write>> writes_;
  size_t running_ = 0;
  bool failed_ = false;
  Backoff refusal_backoff_{seconds(1), minutes(10)};
  Handle subscription_;
};

}  // namespace coracle::apiserver
