// SPDX-License-Identifier: GPL-2.0-or-later
// A condition of this daemon's Node that is True while a problem lasts, with a gauge of the same
// meaning. A Node that never had the problem has no such condition.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "api/client.h"
#include "api/writer.h"
#include "port/clock.h"

namespace coracle::cluster {

class NodeCondition final {
 public:
  // `type` must be a constant. Nothing is written before the first call of set().
  NodeCondition(api::Client& client, port::Clock& clock, std::string node, std::string_view type);
  NodeCondition(const NodeCondition&) = delete;
  NodeCondition& operator=(const NodeCondition&) = delete;

  void set(std::string problem);  // empty: there is none

 private:
  void on_change(const api::Change& change);
  void reconcile();

  api::Client& client_;
  port::Clock& clock_;
  const std::string node_;
  const std::string_view type_;
  std::optional<std::string> problem_;
  api::Writer writer_{
      client_, clock_, {{seconds(1), minutes(1)}}, {this, &NodeCondition::reconcile}};
  Handle subscription_;
};

}  // namespace coracle::cluster
