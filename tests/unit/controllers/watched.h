// SPDX-License-Identifier: GPL-2.0-or-later
#pragma once

#include <string>

#include "base/bytes.h"
#include "tests/unit/controllers/cluster.h"

namespace coracle::testing {

// Records which names were read.
class Watched final : public api::State {
 public:
  explicit Watched(const Cluster& cluster) : cluster_(cluster) {}
  api::ObjectRef get(const api::Kind& kind,
                     std::string_view ns,
                     std::string_view name) const override {
    read += join({name, " "});
    return cluster_.get(kind, ns, name);
  }
  void list(const api::Kind& kind, std::string_view ns, api::Visitor& visitor) const override {
    read += join({"every ", kind.name, " "});
    cluster_.list(kind, ns, visitor);
  }
  void list_related_keys(api::Related group,
                         const api::Key* after,
                         api::KeyVisitor& visitor) const override {
    cluster_.list_related_keys(group, after, visitor);
  }
  uint64_t version() const override { return cluster_.version(); }
  mutable std::string read;

 private:
  const Cluster& cluster_;
};

}  // namespace coracle::testing
