// SPDX-License-Identifier: GPL-2.0-or-later
// Reading objects that restrict something, such as policies and limits. One that is damaged must
// refuse what it might have refused, so it may never pass for absent.
#pragma once

#include <string>
#include <string_view>

#include "api/client.h"

namespace coracle::api {

// These name the object and the remedy. `key` is as in Visitor::on_unreadable().
Error damaged_guard(const Kind& kind, std::string_view key);
Error quarantined_guard(const Object& object);

// Visits the readable objects. The error is that of the first one that is not.
template <class F>
Result<> for_each_guard(const State& state, const Kind& kind, std::string_view ns, F&& f) {
  struct Each final : Visitor {
    Each(const Kind& kind, F& visit) : kind_(kind), visit_(visit) {}
    bool visit(const ObjectRef& object) override {
      visit_(object);
      return true;
    }
    void on_unreadable(std::string_view key) override {
      if (outcome) outcome = damaged_guard(kind_, key);
    }
    const Kind& kind_;
    F& visit_;
    Result<> outcome;
  };
  Each each(kind, f);
  state.list(kind, ns, each);
  return std::move(each.outcome);
}

// Null if there is none.
Result<ObjectRef> find_guard(const State& state,
                             const Kind& kind,
                             std::string_view ns,
                             std::string_view name);

}  // namespace coracle::api
