// SPDX-License-Identifier: GPL-2.0-or-later
// How a request goes on after it has waited: for a quorum, for others, or for its log entry.
#include <utility>

#include "apiserver/extension/conversion.h"
#include "apiserver/pipeline.h"
#include "apiserver/rest/write.h"
#include "base/limits.h"
#include "base/tooth.h"
#include "budget/request_scope.h"

namespace coracle::apiserver {
namespace {

constexpr uint32_t kGeneratedNamesMax = 8;
// Only a bound against a conflict that never resolves: the request's time runs out long before.
constexpr uint32_t kAttemptsMax = 100'000;

// The sender did not say which version it meant, or that is checked again.
bool accepts_newer_object(const Request& request) {
  if (request.verb == Verb::kDelete || request.evicting || request.verb == Verb::kPatch ||
      request.subresource == api::Subresource::kBinding)
    return true;
  if (!request.creating()) return request.unconditional;
  return request.verb == Verb::kUpdate ||
         (request.generated_name && request.attempts < kGeneratedNamesMax);
}

// A conflict may also be about a claim or the leadership. Admission then gives the real answer.
bool may_run_again(const Parts& parts, const Request& request, Code code) {
  if (accepts_newer_object(request)) return true;
  if (code == Code::kAlreadyExists) return false;
  if (!request.stored) return true;
  const api::ObjectRef now = parts.store.get(*request.kind, request.ns, request.name);
  return now && now->version() == request.stored->version();
}

}  // namespace

Exchange::Exchange(Pipeline& pipeline) : pipeline_(pipeline) {}

bool Exchange::confirm(store::Store& store, const store::ReadOptions& options) {
  confirmation_ = store.confirm(
      [this](Result<> outcome) { pipeline_.on_confirmed(*this, std::move(outcome)); }, options);
  return !confirmation_.is_pending();
}

void Exchange::propose(store::Store& store, store::Proposal proposal) {
  proposal_ = store.propose(std::move(proposal), [this](Result<api::Change> outcome) {
    pipeline_.on_outcome(*this, std::move(outcome));
  });
}

void Pipeline::begin(Exchange& exchange) {
  Consistency& state = exchange.consistency;
  state.began = parts_.clock.now();
  state.judged_at = parts_.store.delivered_version();
  if (const auto timeout = request_timeout(exchange.request))
    state.deadline = state.began + *timeout;
}

bool Pipeline::reach(Exchange& exchange, Freshness needed) {
  Consistency& state = exchange.consistency;
  const raft::Term term = parts_.store.leading_term();
  if (state.reached == Freshness::kLeader && state.leader_term != term)
    state.reached = Freshness::kCached;
  if (state.reached >= needed) return true;
  if (state.reached == Freshness::kLeader && bites(Tooth::kAnswerWithoutReadIndex)) return true;
  const bool as_leader = needed == Freshness::kLeader;
  if (as_leader) state.leader_term = term;
  state.awaited = needed;
  if (!exchange.confirm(parts_.store, {as_leader, state.deadline})) return false;
  state.reached = needed;
  return true;
}

void Pipeline::refuse(Exchange& exchange, Error error) {
  if (reach(exchange, freshness_to_refuse(parts_, exchange.request, error)))
    return exchange.fail(error);
  exchange.consistency.refusal = std::move(error);
}

// A quorum has followed this leader since the request arrived, so no other server can have
// acknowledged anything: what was decided at kLeader stands, and no webhook is asked twice.
void Pipeline::on_confirmed(Exchange& exchange, Result<> outcome) {
  if (!outcome) return exchange.fail(outcome.error());
  Consistency& state = exchange.consistency;
  const bool kept_leadership =
      state.reached == Freshness::kLeader && state.leader_term == parts_.store.leading_term();
  const bool stands = kept_leadership || state.judged_at == parts_.store.version();
  const std::optional<Error> refusal = std::exchange(state.refusal, std::nullopt);
  state.reached = state.awaited;
  if (!stands) return restart(exchange);
  refusal ? exchange.fail(*refusal) : run(exchange, exchange.stage);
}

void Pipeline::go_on(Exchange& exchange, Result<> outcome) {
  exchange.pending.reset();
  if (!outcome) return refuse(exchange, std::move(outcome).error());
  run(exchange, exchange.stage + 1);
}

void Pipeline::on_outcome(Exchange& exchange, Result<api::Change> outcome) {
  Request& request = exchange.request;
  std::optional<budget::RequestScope> scope;
  if (exchange.charges() != nullptr) scope.emplace(parts_.budget.memory, "the answer to a write");
  if (outcome) return answer_write(parts_, exchange, as_spoken(request, outcome->after));
  const Code code = outcome.error().code;
  if (code != Code::kConflict && code != Code::kAlreadyExists)
    return exchange.fail(outcome.error());
  if (!may_run_again(parts_, request, code)) return exchange.fail(race_error(request));
  const Consistency& state = exchange.consistency;
  const Mono deadline = state.deadline.value_or(state.began + limits::kRequestTimeout);
  if (parts_.clock.now() >= deadline || ++request.attempts > kAttemptsMax) {
    return exchange.fail(fail(Code::kTimeout,
                              "the object kept changing until the request timed out; it was not "
                              "written"));
  }
  run_again(exchange);
}

}  // namespace coracle::apiserver
