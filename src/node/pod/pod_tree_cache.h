// SPDX-License-Identifier: GPL-2.0-or-later
// The tree of the Pod that the node has looked at last. Each container's start takes a dozen looks
// at its Pod, which would each cost the size of the whole Pod.
#pragma once

#include <memory>

#include "api/object.h"
#include "port/clock.h"

namespace coracle::node {

// `root` is absent for a Pod that is not known. It is shared, so nobody may change it.
struct PodTree {
  api::ObjectRef object;
  json::Tree tree;
  json::Node root;
};

class PodTreeCache final : port::Alarm {
 public:
  explicit PodTreeCache(port::Clock& clock) : clock_(clock), timer_(clock.timer(*this)) {}
  std::shared_ptr<const PodTree> get(const api::ObjectRef& pod);

 private:
  void on_alarm(port::Timer&) override { last_.reset(); }

  port::Clock& clock_;
  std::unique_ptr<port::Timer> timer_;
  std::shared_ptr<const PodTree> last_;
};

}  // namespace coracle::node
