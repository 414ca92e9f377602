// SPDX-License-Identifier: GPL-2.0-or-later
// The ConfigMaps and Secrets that one container's variables, or one Pod's volumes, are made from.
// A small Pod can name a large object thousands of times, so parsed objects are kept for a while
// and all reading has one budget.
#pragma once

#include <map>
#include <string>
#include <string_view>
#include <utility>

#include "api/client.h"
#include "base/result.h"
#include "json/tree.h"

namespace coracle::node {

class SourceObjects {
 public:
  SourceObjects(const api::State& state, std::string_view ns) : state_(state), ns_(ns) {}

  // A null Node if there is no such object. The result is valid until the next call.
  Result<json::Node> find(const api::Kind& kind, std::string_view name);
  Result<> charge(size_t bytes);  // for reading from another source
  std::string_view ns() const { return ns_; }

 private:
  const api::State& state_;
  const std::string_view ns_;
  std::map<std::pair<const api::Kind*, std::string>, json::Tree> parsed_;
  size_t parsed_bytes_ = 0;
  size_t read_bytes_ = 0;
};

}  // namespace coracle::node
