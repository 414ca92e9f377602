// SPDX-License-Identifier: GPL-2.0-or-later
// A cluster that costs next to nothing: objects in a map, writes carried out at the end of the
// turn. What is measured beside it is the scheduler alone.
#pragma once

#include <deque>
#include <map>
#include <string>
#include <vector>

#include "api/client.h"
#include "base/subscribers.h"
#include "port/clock.h"

namespace coracle::bench {

class Town final : public api::State, public api::Client, port::TurnEnd {
 public:
  explicit Town(port::Clock& clock) : clock_(clock) {}

  // --- api::State
  api::ObjectRef get(const api::Kind& kind,
                     std::string_view ns,
                     std::string_view name) const override;
  void list(const api::Kind& kind, std::string_view ns, api::Visitor& visitor) const override;
  void list_related_keys(api::Related group,
                         const api::Key* after,
                         api::KeyVisitor& visitor) const override;
  uint64_t version() const override { return version_; }

  // --- api::Client
  const api::State& state() const override { return *this; }
  Handle subscribe(api::ChangeCallback on_change) override {
    return feeds_.add(std::move(on_change));
  }
  Handle submit(api::Call call, api::AnswerCallback done) override;

  // JSON that starts with kind, apiVersion and metadata.
  void put(const api::Kind& kind, std::string text);
  size_t bound() const { return bound_; }
  size_t ended() const { return ended_; }

 private:
  struct Waiting {
    api::Call call;
    api::AnswerCallback done;
  };
  using Objects = std::map<std::string, api::ObjectRef, std::less<>>;  // by "ns/name"
  void on_turn_end() override;
  Result<api::ObjectRef> carry_out(const api::Call& call);
  Result<api::ObjectRef> bind(const api::Call& call, api::ObjectRef& pod);

  port::Clock& clock_;
  Subscribers<const api::Change&> feeds_;
  std::map<const api::Kind*, Objects> objects_;
  std::deque<Waiting> waiting_;
  uint64_t version_ = 1;
  size_t bound_ = 0;
  size_t ended_ = 0;
};

}  // namespace coracle::bench
