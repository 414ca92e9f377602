// SPDX-License-Identifier: GPL-2.0-or-later
#include "apiserver/pipeline.h"

#include <memory>
#include <utility>

#include "api/crd/custom_kinds.h"
#include "api/metadata.h"
#include "api/monitoring/component_status.h"
#include "api/schema/errors.h"
#include "api/schema/processing.h"
#include "apiserver/admission/admission.h"
#include "apiserver/admission/admission_policies.h"
#include "apiserver/admission/connect_options.h"
#include "apiserver/admission/quotas.h"
#include "apiserver/admission/reviewed_object.h"
#include "apiserver/admission/webhooks.h"
#include "apiserver/auth/authenticator.h"
#include "apiserver/auth/authorizer.h"
#include "apiserver/auth/impersonation.h"
#include "apiserver/auth/reviews.h"
#include "apiserver/auth/token_request.h"
#include "apiserver/charges.h"
#include "apiserver/extension/aggregation.h"
#include "apiserver/extension/conversion.h"
#include "apiserver/extension/proxy.h"
#include "apiserver/format.h"
#include "apiserver/index_wait.h"
#include "apiserver/monitoring/component_statuses.h"
#include "apiserver/monitoring/server_metrics.h"
#include "apiserver/options.h"
#include "apiserver/pages.h"
#include "apiserver/request_memory.h"
#include "apiserver/resources/commands.h"
#include "apiserver/resources/service_addresses.h"
#include "apiserver/resources/subresources.h"
#include "apiserver/resources/usage_answer.h"
#include "apiserver/rest/decode.h"
#include "apiserver/rest/deletion.h"
#include "apiserver/rest/list.h"
#include "apiserver/rest/managed_fields.h"
#include "apiserver/rest/managed_versions.h"
#include "apiserver/rest/metadata.h"
#include "apiserver/rest/object_limits.h"
#include "apiserver/rest/watch.h"
#include "apiserver/rest/write.h"
#include "apiserver/route.h"
#include "base/bytes.h"
#include "base/limits.h"
#include "base/metrics.h"
#include "base/search.h"
#include "budget/request_scope.h"

namespace coracle::apiserver {
namespace {

Result<Next> route_stage(Parts& parts, Exchange& exchange) {
  Request& request = exchange.request;
  exchange.consistency.judged_at = parts.store.delivered_version();
  Result<> options = read_options(request);
  route(request);
  request.foreign =
      request.target != Target::kCommand && parts.aggregation.serves(request.http.path);
  // Told only to who may know.
  if (!options) request.bad_options = std::move(options).error();
  return Next::kGoOn;
}

Result<Next> authenticate_stage(Parts& parts, Exchange& exchange) {
  if (Result<> known = parts.authenticator.authenticate(exchange.request); !known) {
    const std::string_view token = Authenticator::token_of(exchange.request.http);
    if (known.error().code == Code::kUnauthorized &&
        parts.authenticator.await_keys(token, parts.pipeline, exchange))
      return Next::kDone;
    return std::move(known).error();
  }
  Charges* charges = exchange.charges();
  return charges != nullptr ? charges->admit() : Next::kGoOn;
}

Result<Next> authorize_stage(Parts& parts, Exchange& exchange) {
  Request& request = exchange.request;
  TRY(impersonate(parts, request));
  if (!is_relayed_command(request)) TRY(parts.authorizer.authorize(request));
  return Next::kGoOn;
}

Result<Next> confirm_stage(Parts& parts, Exchange& exchange) {
  const bool fresh = parts.pipeline.reach(exchange, freshness_to_run(parts, exchange.request));
  return fresh ? Next::kGoOn : Next::kDone;
}

Result<Next> check_stage(Parts&, Exchange& exchange) {
  Request& request = exchange.request;
  if (request.http.path.empty()) return Next::kGoOn;  // in process: well-formed by construction
  if (request.foreign) return Next::kGoOn;
  if (request.target == Target::kNowhere) {
    exchange.reply({404, {}, "404 page not found\n", "text/plain; charset=utf-8"});
    return Next::kDone;
  }
  TRY(check_method(request));
  if (request.bad_options) return std::move(*request.bad_options);
  TRY(check_timeout(request));
  return Next::kGoOn;
}

Result<Next> reserve_stage(Parts&, Exchange& exchange) {
  Charges* charges = exchange.charges();
  return charges != nullptr ? charges->reserve() : Next::kGoOn;
}

// Any answer but the stored JSON is made from a parsed copy.
size_t answer_bytes(const Request& request, std::string_view text) {
  const std::string_view accepted = request.http.header("accept");
  const bool is_parsed =
      request.twin != nullptr || contains(accepted, "as=") || contains(accepted, "protobuf");
  return text.size() + (is_parsed ? estimated_tree_bytes(text) : 0);
}

Result<Next> read_object(Parts& parts, Exchange& exchange) {
  Request& request = exchange.request;
  if (const std::string& wanted = request.options.resource_version; !wanted.empty()) {
    const std::optional<uint64_t> version = parse_unsigned(wanted);
    if (!version)
      return fail(Code::kBadRequest, join({"invalid resource version \"", wanted, "\""}));
    TRY(check_not_in_future(*version, parts.store.version()));
  }
  api::ObjectRef object = request.recalled;
  if (!object) object = TRY(parts.store.find(*request.kind, request.ns, request.name));
  if (!object) {
    return not_found(qualified_resource(request.group, request.resource), request.name);
  }
  http::Response* response = exchange.response();
  if (response != nullptr && !response->reserve(answer_bytes(request, object->text())))
    return Next::kDone;
  exchange.reply({200, std::move(object), {}});
  return Next::kDone;
}

// Whoever speaks an old version or kind is told, whatever they ask.
void start_warnings(Request& request) {
  request.warnings.clear();
  if (request.kind == nullptr) return;
  std::string_view old;
  if (const api::CustomKind* own = api::custom(*request.kind)) old = own->deprecation;
  if (request.kind == &api::kEndpoints)
    old = "v1 Endpoints is deprecated in v1.33+; use discovery.k8s.io/v1 EndpointSlice";
  if (!old.empty()) request.warnings.emplace_back(old);
}

Result<Next> read_stage(Parts& parts, Exchange& exchange) {
  Request& request = exchange.request;
  start_warnings(request);
  if (request.target == Target::kCommand) return run_command(parts, exchange);
  if (request.foreign) return parts.aggregation.forward(parts, exchange);
  if (request.http.path == "/metrics") {
    exchange.reply({200, {}, server_metrics(parts), metrics::kContentType});
    return Next::kDone;
  }
  if (request.target == Target::kPage) return parts.pages.answer(exchange);
  if (request.target == Target::kProxy || request.target == Target::kReview) return Next::kGoOn;
  if (request.kind == &api::kComponentStatus) return answer_component_statuses(parts, exchange);
  if (request.target == Target::kUsage) return answer_usage(parts, exchange);
  const Subresource& row = subresource_row(request.subresource);
  if (request.subresource != api::Subresource::kNone) {
    TRY(check_subresource_verb(request));
    if (request.connects()) return Next::kGoOn;
    if (request.verb == Verb::kGet && row.read != nullptr) return row.read(parts, exchange);
  }
  switch (request.verb) {
    case Verb::kGet:
      return read_object(parts, exchange);
    case Verb::kList:
      return list_objects(parts, exchange);
    case Verb::kWatch:
      return parts.watches.open(parts, exchange);
    default:
      break;
  }
  // Nothing is written whose answer the client could not take.
  if (row.show != nullptr || row.act != nullptr) {
    TRY(accept_json(request));
  } else {
    TRY(negotiate(request));
  }
  return Next::kGoOn;
}

bool deletes(const Request& request) {
  if (request.target == Target::kProxy) return false;
  return request.verb == Verb::kDelete || request.verb == Verb::kDeleteCollection ||
         request.evicting;
}

// Stages that look at an object to be written; the others pass them by.
bool writes_object(const Request& request) {
  return request.target == Target::kObjects && static_cast<bool>(request.object) &&
         !deletes(request);
}

Result<Next> decode_stage(Parts& parts, Exchange& exchange) {
  Request& request = exchange.request;
  request.object = {};
  request.sent = {};
  request.old = {};
  request.evicting = false;
  request.stored = {};
  request.about.reset();
  start_warnings(request);
  request.annotations.clear();
  request.patched = false;
  request.hearers.clear();
  request.claims.clear();
  // The defaults or the validation of many empty items take twice as much as their tree.
  if (!request.connects())
    TRY(check_free_memory(parts, request, 3 * estimated_tree_bytes(request.http.body)));
  const Subresource& row = subresource_row(request.subresource);
  if (request.connects()) {
    decode_connect_options(request);
  } else if (request.target == Target::kReview) {
    TRY(decode_review(request));
  } else if (deletes(request)) {
    TRY(decode_delete(parts, request));
  } else {
    TRY(row.decode(parts, request));
    if (row.narrow != nullptr) row.narrow(request);
  }
  return Next::kGoOn;
}

Result<Next> admit_stage(Parts& parts, Exchange& exchange) {
  Request& request = exchange.request;
  if (writes_object(request)) TRY(admit(parts, request));
  if (deletes(request) && request.verb != Verb::kDeleteCollection) {
    TRY(admit_delete(parts, request));
    TRY(load_stored(parts, request));
  }
  return Next::kGoOn;
}

// Controllers, manifests and nodes may copy what an earlier release has accepted.
bool is_validated_strictly(const Request& request) {
  return !request.http.path.empty() && request.user.node().empty();
}

// What a write through /status carries along had its defaults when it was written.
Result<Next> default_stage(Parts& parts, Exchange& exchange) {
  Request& request = exchange.request;
  if (!writes_object(request)) return Next::kGoOn;
  const api::Kind& kind = *request.kind;
  if (is_validated_strictly(request))
    TRY(api::validate_empty_choices(kind, request.object, request.old));
  // Defaults that are newer than an object must not keep its finalizers from being removed.
  const bool finalizes =
      request.stored && request.stored->deleting() && changes_only_metadata(request);
  const api::Field* status = kind.is_custom ? nullptr : kind.message->find("status");
  if (status == nullptr || !request.writes_status()) {
    api::apply_defaults(kind, request.object);
  } else {
    api::apply_defaults(*status->message, request.object["status"]);
    if (kind.fill_defaults != nullptr) kind.fill_defaults(request.object);
  }
  settle_zero_values(request, request.object);
  if (finalizes || held_bytes(request) < limits::kObjectBytesMax) return Next::kGoOn;
  TRY(check_defaulted_size(request, request.object));
  TRY(check_memory(parts, request, {}));
  return Next::kGoOn;
}

Result<Next> track_stage(Parts& parts, Exchange& exchange) {
  Request& request = exchange.request;
  if (writes_object(request)) {
    // A new object and its managed fields are within the fixed limit. A change adds to what the old
    // one had.
    if (request.creating()) TRY(check_free_memory(parts, request, request.object_tree.bytes()));
    const bool adds = !request.applied && request.old["metadata"]["managedFields"];
    const Result<> fits = adds ? check_memory(parts, request, {.object = 1, .old = 1}) : Result<>();
    // An object that is being deleted loses its managedFields instead, or its finalizers would
    // stay.
    if (!fits && !request.stored->deleting()) return fits.error();
    if (fits) track_update(parts, request);
  } else if (request.verb == Verb::kCreate && !request.connects() && has_reviewers(parts)) {
    track_body(parts, request, reviewed_type(request, requested_resource(request)));
  }
  return Next::kGoOn;
}

// Nothing can be said about a damaged object, and an administrator must be able to delete it.
bool is_judged(const Request& request) {
  const bool deletes_damaged = request.verb == Verb::kDelete && request.stored &&
                               request.stored->version() == 0 && request.user.in("system:masters");
  return request.verb != Verb::kDeleteCollection && !deletes_damaged;
}

Result<Next> mutate_stage(Parts& parts, Exchange& exchange) {
  if (!is_judged(exchange.request)) return Next::kGoOn;
  TRY(require_usable_guards(parts, exchange.request));
  if (!deletes(exchange.request)) TRY(parts.policies.mutate(parts, exchange.request, false));
  return parts.webhooks.mutate(parts, exchange);
}

// What others added gets what the rules add to all, such as the mounts of tokens. Then policies and
// webhooks that want to are asked about the changes, once, in the order of the first time.
Result<Next> repeat_stage(Parts& parts, Exchange& exchange) {
  Request& request = exchange.request;
  if (!request.patched) return Next::kGoOn;
  json::Tree trees[2];
  const json::Node before = reviewed_object(request, true, trees[0]);
  if (writes_object(request)) TRY(admit(parts, request));
  TRY(parts.policies.mutate(parts, request, true));
  if (!json::equal(reviewed_object(request, true, trees[1]), before)) outdate(request);
  return parts.webhooks.repeat(parts, exchange);
}

Result<Next> prepare_stage(Parts& parts, Exchange& exchange) {
  Request& request = exchange.request;
  if (const auto check = subresource_row(request.subresource).check_body; check != nullptr)
    TRY(check(parts, request));
  if (!writes_object(request)) return Next::kGoOn;
  if (request.patched && is_reviewed_as_sent(request)) TRY(admit(parts, request));
  if (request.creating()) identify_created(parts, request);
  if (request.kind == &api::kSecret) TRY(admit_account_secret(parts, request));  // needs the uid
  if (request.kind->prepare != nullptr && !request.writes_status()) {
    request.kind->prepare(request.object, request.old);
  }
  settle_job_labels(request);
  settle_generation(request);
  return Next::kGoOn;
}

// apiextensions-apiserver pkg/registry/customresource/strategy.go
void warn_of_finalizers(Request& request) {
  const json::Node finalizers = request.object["metadata"]["finalizers"];
  if (json::equal(finalizers, request.old["metadata"]["finalizers"])) return;
  for (const json::Node each : finalizers) {
    if (api::has_owner(each.string())) continue;
    request.warnings.push_back(
        join({"metadata.finalizers: ", json::write(each),
              ": prefer a domain-qualified finalizer name including a path (/) to avoid accidental "
              "conflicts with other finalizer writers"}));
  }
}

void warn(Request& request) {
  if (request.kind->is_custom) warn_of_finalizers(request);
  if (request.kind->warn == nullptr || request.writes_status()) return;
  if (request.kind == &api::kPod && !request.creating()) return;  // it was told
  std::string text;
  request.kind->warn(request.object, text);
  for (const std::string_view line : split(text, '\n')) {
    if (!line.empty()) request.warnings.emplace_back(line);
  }
}

// What only one version of a kind demands of new objects.
Result<> validate_twin(const Request& request) {
  if (request.twin == nullptr || request.twin->validate == nullptr) return {};
  api::Errors errors;
  request.twin->validate(request.object, errors);
  if (errors.empty()) return {};
  return errors.to_error(api::group_kind(*request.twin), request.name);
}

Result<Next> validate_stage(Parts& parts, Exchange& exchange) {
  Request& request = exchange.request;
  if (!writes_object(request)) return Next::kGoOn;
  TRY(check_free_memory(parts, request, 0));
  const api::Kind& kind = *request.kind;
  if (request.creating()) {
    TRY(validate_twin(request));
    TRY(api::validate_create(kind, request.object));
  } else if (const auto rules = subresource_row(request.subresource).validate; rules != nullptr) {
    TRY(rules(request));
  } else if (request.writes_status()) {
    TRY(api::validate_status_update(kind, request.object, request.old));
  } else if (!request.reassigns) {
    TRY(api::validate_update(kind, request.object, request.old));
  }
  if (is_validated_strictly(request))
    TRY(api::validate_strictly(kind, request.object, request.old));
  warn(request);
  settle_managed(parts, request);
  // Whoever judges the object sees it whole; what the server gives out belongs to no manager.
  const bool stays = request.subresource == api::Subresource::kNone && !completes_deletion(request);
  if (&kind == &api::kService && stays)
    TRY(parts.addresses.fill(request.object, request.old, request.claims));
  return Next::kGoOn;
}

Result<Next> judge_stage(Parts& parts, Exchange& exchange) {
  if (!is_judged(exchange.request)) return Next::kGoOn;
  TRY(parts.policies.judge(parts, exchange.request));
  return parts.policies.judge_converted(parts, exchange);
}

Result<Next> review_stage(Parts& parts, Exchange& exchange) {
  if (!is_judged(exchange.request)) return Next::kGoOn;
  return parts.webhooks.validate(parts, exchange);
}

Result<Next> accept_stage(Parts& parts, Exchange& exchange) {
  Request& request = exchange.request;
  if (const auto use = subresource_row(request.subresource).use_body; use != nullptr)
    TRY(use(parts, request));
  if (writes_object(request)) TRY(admit_whole(parts, request));
  return Next::kGoOn;
}

Result<Next> plan_stage(Parts& parts, Exchange& exchange) {
  Request& request = exchange.request;
  if (request.target == Target::kProxy) return proxy(parts, exchange);
  if (request.target == Target::kReview) return answer_review(parts, exchange);
  if (request.verb == Verb::kDeleteCollection) return delete_collection(parts, exchange);
  if (const auto act = subresource_row(request.subresource).act; act != nullptr) {
    return act(parts, exchange);
  }
  if (!deletes(request)) return plan_write(parts, exchange);
  TRY(plan_delete(parts, request));
  return Next::kGoOn;
}

struct Stage {
  std::string_view name;
  Result<Next> (*run)(Parts& parts, Exchange& exchange);
};
constexpr Stage kStages[] = {
    {"route", route_stage},       {"authenticate", authenticate_stage},
    {"index", await_index},       {"authorize", authorize_stage},
    {"confirm", confirm_stage},   {"check", check_stage},
    {"reserve", reserve_stage},   {"recall", recall},
    {"read", read_stage},         {"owners", translate_owners},
    {"decode", decode_stage},     {"default", default_stage},
    {"track", track_stage},       {"admit", admit_stage},
    {"mutate", mutate_stage},     {"repeat", repeat_stage},
    {"prepare", prepare_stage},   {"validate", validate_stage},
    {"judge", judge_stage},       {"review", review_stage},
    {"accept", accept_stage},     {"plan", plan_stage},
    {"convert", convert_written}, {"propose", propose},
};

consteval size_t stage(std::string_view name) {
  size_t at = 0;
  while (kStages[at].name != name)
    ++at;
  return at;
}

}  // namespace

void Pipeline::start(Exchange& exchange) {
  begin(exchange);
  run(exchange, stage("route"));
}
void Pipeline::start_trusted(Exchange& exchange) {
  begin(exchange);
  // The leader's reactors plan on the newest state, and are stopped when another server leads.
  if (exchange.request.for_leader) exchange.consistency.reached = Freshness::kQuorum;
  run(exchange, stage("authorize"));
}
void Pipeline::start_allowed(Exchange& exchange) {
  begin(exchange);
  exchange.consistency.reached = Freshness::kQuorum;  // by the request that it is a part of
  run(exchange, stage("recall"));
}

void Pipeline::run(Exchange& exchange, size_t at) {
  std::optional<budget::RequestScope> scope;
  if (exchange.charges() != nullptr)
    scope.emplace(parts_.budget.memory, exchange.request.http.path);
  for (; at < std::size(kStages); ++at) {
    exchange.stage = at;
    Result<Next> next = kStages[at].run(parts_, exchange);
    if (next && *next == Next::kDone) return;
    if (scope && at >= stage("decode")) exchange.charges()->hold_trees();
    if (!next) return refuse(exchange, std::move(next).error());
  }
}

// The leadership that the request relied on may have ended.
void Pipeline::run_again(Exchange& exchange) {
  exchange.stage = stage("reserve");
  if (reach(exchange, freshness_to_run(parts_, exchange.request))) run(exchange, exchange.stage);
}

// Which kinds exist, who the client is and what it may do are all decided again.
void Pipeline::restart(Exchange& exchange) {
  Request& request = exchange.request;
  if (request.http.path.empty()) return run(exchange, stage("authorize"));
  http::Request http = std::move(request.http);
  const uint32_t attempts = request.attempts;
  std::destroy_at(&request);
  std::construct_at(&request);
  request.http = std::move(http);
  request.attempts = attempts;
  run(exchange, stage("route"));
}

}  // namespace coracle::apiserver
