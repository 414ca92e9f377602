// SPDX-License-Identifier: GPL-2.0-or-later
#include "apiserver/rest/write.h"

#include "apiserver/admission/large_pods.h"
#include "apiserver/admission/memory_shortage.h"
#include "apiserver/admission/resident_objects.h"
#include "apiserver/auth/authorizer.h"
#include "apiserver/charges.h"
#include "apiserver/pipeline.h"
#include "apiserver/request_memory.h"
#include "apiserver/resources/subresources.h"
#include "apiserver/rest/deletion.h"
#include "apiserver/rest/object_limits.h"
#include "apiserver/status.h"
#include "base/bytes.h"

namespace coracle::apiserver {
namespace {

constexpr uint32_t kContendedAfter = 2;  // races lost

Error already_exists(const Request& request) {
  return fail(Code::kAlreadyExists, join({qualified_resource(request.group, request.resource),
                                          " \"", request.name, "\" already exists"}));
}

// Nobody looks at them while the store works, and hundreds of requests may wait: memory that is
// used again at once is still in the caches. That there was an old object is remembered.
void forget_trees(Request& request) {
  const bool creating = request.creating();
  request.body = request.object = request.sent = request.old = {};
  for (json::Tree* tree : {&request.body_tree, &request.object_tree, &request.old_tree})
    tree->clear();
  request.managed.clear();
  request.translated.clear();
  request.owners = Arena();
  if (!creating) request.old = request.old_tree.make_object();
}

Result<Next> answer_dry(Parts& parts, Exchange& exchange) {
  Request& request = exchange.request;
  if (request.effect.what != Effect::What::kPut) {
    answer_write(parts, exchange, request.stored);
    return Next::kDone;
  }
  const uint64_t version = request.stored ? request.stored->version() : 0;
  answer_write(parts, exchange,
               TRY(api::make_object(*request.kind, std::move(request.effect.text), version)));
  return Next::kDone;
}

Result<Next> answer_without_entry(Parts& parts, Exchange& exchange) {
  Request& request = exchange.request;
  // Who writes a node's Lease as it is says that the node lives, and no more.
  const bool heartbeat =
      request.kind == &api::kLease && request.ns == "kube-node-lease" && !request.options.dry_run;
  const bool own_heartbeat = heartbeat && request.http.path.empty();
  if (!own_heartbeat && !parts.pipeline.reach(exchange, Freshness::kQuorum)) return Next::kDone;
  if (request.options.dry_run) return answer_dry(parts, exchange);
  if (heartbeat && !parts.store.vouch(request.name))
    return fail(Code::kUnavailable,
                "the leader did not accept the heartbeat; update the Lease instead");
  answer_write(parts, exchange, request.stored);
  return Next::kDone;
}

// The order of members does not count. Texts that differ only in that have the same bytes.
// Without the memory to compare them they count as different, which only costs a write.
bool is_same_content(const Parts& parts, const Request& request) {
  const std::string_view a = request.effect.text;
  const std::string_view b = request.stored->text();
  if (a.size() != b.size()) return false;
  if (a == b) return true;
  const auto sum = [](std::string_view text) {
    uint32_t total = 0;
    for (const char c : text)
      total += uint32_t{static_cast<uint8_t>(c)} * static_cast<uint8_t>(c);
    return total;
  };
  json::Tree one;
  json::Tree other;
  return sum(a) == sum(b) && check_free_memory(parts, request, 2 * estimated_tree_bytes(a)) &&
         one.parse(a) && other.parse(b) && json::equal(one.root(), other.root());
}

void warn_if_nearly_full(Parts& parts, Request& request) {
  const store::Store::Figures figures = parts.store.figures();
  if (!figures.nearly_full()) return;
  request.warnings.push_back(
      join({"the cluster's database uses ", std::to_string(figures.database_bytes >> 20), " of ",
            std::to_string(figures.database_capacity >> 20),
            " MiB: delete objects, or free disk space on the server that answered; if its disk has "
            "room, raise the cluster setting max-store-size"}));
}

}  // namespace

Result<Next> propose(Parts& parts, Exchange& exchange) {
  Request& request = exchange.request;
  const Consistency& consistency = exchange.consistency;
  // A right may have been revoked while the request waited for a webhook, or lost a race.
  if (!request.http.path.empty() && consistency.judged_at != parts.store.delivered_version())
    TRY(parts.authorizer.authorize(request));
  if (request.options.dry_run || request.effect.what == Effect::What::kNothing)
    return answer_without_entry(parts, exchange);
  if (request.creating()) warn_if_nearly_full(parts, request);
  store::Proposal proposal;
  const bool put = request.effect.what == Effect::What::kPut;
  proposal.operation = put ? store::Operation::kPut : store::Operation::kDelete;
  proposal.kind = request.kind;
  proposal.ns = request.ns;
  proposal.name = request.name;
  proposal.text = std::move(request.effect.text);
  proposal.expected = request.stored ? request.stored->version() : 0;
  proposal.for_leader = request.for_leader;
  proposal.claims = std::move(request.claims);
  if (consistency.reached == Freshness::kLeader) proposal.leader_term = consistency.leader_term;
  proposal.contended = request.attempts >= kContendedAfter;
  proposal.deadline = consistency.deadline;
  proposal.background = put && request.kind == &api::kEvent &&
                        (request.http.path.empty() || !request.user.node().empty());

  forget_trees(request);
  if (Charges* charges = exchange.charges()) charges->hold_proposal(proposal.text.size());
  exchange.propose(parts.store, std::move(proposal));
  return Next::kDone;
}

Result<Next> plan_write(Parts& parts, Exchange& exchange) {
  Request& request = exchange.request;
  if (request.creating() && request.creates_with_version)
    return fail(Code::kBadRequest, "resourceVersion should not be set on objects to be created");
  // A generated name that is taken is found by the store and drawn again.
  if (request.creating() && !request.generated_name && !request.replaces &&
      parts.store.get(*request.kind, request.ns, request.name)) {
    return already_exists(request);
  }
  if (completes_deletion(request)) {
    request.effect.what = Effect::What::kDelete;
    return Next::kGoOn;
  }
  TRY(check_free_memory(parts, request, 0));
  request.effect.what = Effect::What::kPut;
  request.effect.text = api::normal_text(*request.kind, request.object);
  // As upstream: an object that is too large with its managers is stored without them.
  if (request.object["metadata"]["managedFields"] &&
      !fits_with_managed_fields(request.effect.text, request.object)) {
    request.object["metadata"].remove("managedFields");
    std::string().swap(request.effect.text);  // or both texts would be in memory
    request.effect.text = api::normal_text(*request.kind, request.object);
  }
  TRY(check_object_limits(request));
  TRY(check_deletable(parts, request));
  TRY(admit_large_pod(parts, request));
  TRY(parts.shortage.admit_update(request));
  TRY(parts.resident.admit(parts, request));
  if (request.stored && is_same_content(parts, request)) {
    request.effect.what = Effect::What::kNothing;
  }
  return Next::kGoOn;
}

void answer_write(Parts& parts, Exchange& exchange, api::ObjectRef object) {
  Request& request = exchange.request;
  if (const auto show = subresource_row(request.subresource).show; show != nullptr) {
    return exchange.reply(show(parts, request, std::move(object)));
  }
  const bool gone = request.effect.what == Effect::What::kDelete;
  const bool in_process = exchange.response() == nullptr;
  if (request.verb == Verb::kDelete && gone && !shows_deleted(*request.kind) && !in_process) {
    return exchange.reply({200, {}, success_status(request, object->uid(), 200)});
  }
  exchange.reply({request.success_code, std::move(object), {}});
}

Error race_error(const Request& request) {
  if (request.creating()) return already_exists(request);
  return conflict(qualified_resource(request.group, request.resource), request.name,
                  kObjectModified);
}

}  // namespace coracle::apiserver
