// SPDX-License-Identifier: GPL-2.0-or-later
// A cluster in a map: what reactors see as State, with just enough of the API's write rules
// (versions, preconditions, subresources, finalizers, graceful deletion) to carry out their plans.
// Answers at once through apply(); as a Client it answers at the end of the turn.
#pragma once

#include <deque>
#include <map>
#include <set>
#include <string>
#include <tuple>
#include <vector>

#include "api/client.h"
#include "base/subscribers.h"
#include "port/clock.h"

namespace coracle::testing {

class Cluster final : public api::State {
 public:
  explicit Cluster(Wall start) : now(start) {}

  // --- api::State
  api::ObjectRef get(const api::Kind& kind,
                     std::string_view ns,
                     std::string_view name) const override;
  void list(const api::Kind& kind, std::string_view ns, api::Visitor& visitor) const override;
  void list_related_keys(api::Related group,
                         const api::Key* after,
                         api::KeyVisitor& visitor) const override;
  void list_after(const api::Kind& kind,
                  const std::string& after,
                  api::Visitor& visitor) const override;
  bool lacks(const api::Kind& kind, std::string_view ns, std::string_view name) const override {
    return !unreadable.contains(std::string(name)) && !get(kind, ns, name);
  }
  uint64_t version() const override { return version_; }

  Result<api::ObjectRef> apply(const api::Call& call);
  // Stores the object as it is, complete with uid and times where they are missing.
  void put(const api::Kind& kind, json::Node object);
  void remove(const api::Object& object);
  std::vector<api::ObjectRef> all() const;
  // Changes since the last call.
  std::vector<api::Change> take_changes() { return std::exchange(changes_, {}); }

  Wall now;
  std::set<std::string> unreadable;  // names that lists leave out and lacks() denies, as if damaged
  mutable size_t pods_read = 0;
  // Creates of this kind are refused with this error.
  const api::Kind* refused_kind = nullptr;
  std::string refused_with;
  const api::Kind* unpatchable = nullptr;  // strategic merge patches of it fail
  size_t body_bytes_max = SIZE_MAX;        // of a change

 private:
  using Place = std::tuple<std::string_view, std::string, std::string>;  // plural, ns, name
  bool show(const api::ObjectRef& object, api::Visitor& visitor) const;
  Result<api::ObjectRef> create(const api::Call& call);
  Result<api::ObjectRef> change(const api::Call& call, const api::ObjectRef& stored);
  Result<api::ObjectRef> end(const api::Call& call, const api::ObjectRef& stored);
  api::ObjectRef store(const api::Kind& kind, json::Node object);

  void index(const api::ObjectRef& before, const api::ObjectRef& after);

  std::map<Place, api::ObjectRef> objects_;
  std::map<std::pair<api::Related, std::string>, api::Key> related_;  // by group and storage key
  std::vector<api::Change> changes_;
  uint64_t version_ = 100;
  uint64_t uids_ = 0;
};

// The in-process Client over a Cluster: calls are carried out at the end of the turn, one log entry
// each, then subscribers hear of the changes and callers get their answers.
class ClusterClient final : public api::Client, port::TurnEnd {
 public:
  ClusterClient(Cluster& cluster, port::Clock& clock) : cluster_(cluster), clock_(clock) {}
  const api::State& state() const override { return cluster_; }
  Handle subscribe(api::ChangeCallback on_change) override {
    return feeds_.add(std::move(on_change));
  }
  Handle submit(api::Call call, api::AnswerCallback done) override;

  void tell();                       // subscribers of changes that a test made itself
  bool hold = false;                 // keep calls unanswered
  bool delays_changes = false;       // Calls are answered, but their changes wait for tell().
  void release();                    // answer those kept
  std::vector<api::Call> submitted;  // all but events, in order
  std::vector<size_t> rounds;        // calls that arrived together, without events
  std::vector<std::string> events;   // "Warning FailedCreate d/web: message"
  std::set<std::string> sources;     // of events
  size_t waiting() const { return waiting_.size(); }

 private:
  struct Waiting {
    api::Call call;
    api::AnswerCallback done;
  };
  void on_turn_end() override;
  Cluster& cluster_;
  port::Clock& clock_;
  Subscribers<const api::Change&> feeds_;
  std::deque<Waiting> waiting_;
};

}  // namespace coracle::testing
