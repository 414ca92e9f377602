// SPDX-License-Identifier: GPL-2.0-or-later
#include "apiserver/server.h"

#include "api/crd/custom_kinds.h"
#include "api/credential_records.h"
#include "apiserver/admission/admission_policies.h"
#include "apiserver/admission/memory_shortage.h"
#include "apiserver/admission/quotas.h"
#include "apiserver/admission/resident_objects.h"
#include "apiserver/admission/webhooks.h"
#include "apiserver/audit.h"
#include "apiserver/auth/authenticator.h"
#include "apiserver/auth/authorizer.h"
#include "apiserver/auth/node_pods.h"
#include "apiserver/auth/rbac.h"
#include "apiserver/auth/tokens.h"
#include "apiserver/bootstrap.h"
#include "apiserver/charges.h"
#include "apiserver/drawn_ahead.h"
#include "apiserver/exchange.h"
#include "apiserver/extension/aggregation.h"
#include "apiserver/extension/custom_resources.h"
#include "apiserver/extension/outbound.h"
#include "apiserver/format.h"
#include "apiserver/meter.h"
#include "apiserver/pages.h"
#include "apiserver/pipeline.h"
#include "apiserver/resources/duplicate_repair.h"
#include "apiserver/resources/event_expiry.h"
#include "apiserver/resources/heartbeat.h"
#include "apiserver/resources/node_ranges.h"
#include "apiserver/resources/service_addresses.h"
#include "apiserver/response.h"
#include "apiserver/rest/watch.h"
#include "apiserver/status.h"
#include "apiserver/watch_response.h"
#include "base/bytes.h"
#include "base/error_reason.h"
#include "base/list.h"
#include "base/log.h"
#include "cel/time_zones.h"
#include "port/disk.h"
#include "streams/detached_sessions.h"
#include "streams/relay.h"

namespace coracle::apiserver {
namespace {

Networks configured_ranges(std::string_view text) {
  const std::optional<Networks> ranges = parse_networks(text);
  ASSERT(ranges.has_value());  // checked with the configuration
  return *ranges;
}

// With Retry-After, client-go repeats a request ten times before it reports the error. Whoever
// evicts a Pod must hear at once that its budget is used up.
bool passes_soon(const Error& error) {
  if (!error.causes.empty() && error.causes.front().reason == "DisruptionBudget") return false;
  return error.code == Code::kTooManyRequests || error.code == Code::kUnavailable;
}

// Whether a log, exec, attach, port-forward or proxy stream ends at a node that is revoked.
bool leads_to_revoked_node(const api::State& state, const Request& request) {
  if (!request.connects() && request.subresource != api::Subresource::kLog) return false;
  std::string_view node = request.old["spec"]["nodeName"].string();
  if (request.kind == &api::kNode || request.target == Target::kCommand)
    node = std::string_view(request.name).substr(0, request.name.find(':'));
  if (node.empty()) return false;
  const Result<api::NodeRecord> record = api::find_node_record(state, node);
  return record && record->is_revoked();
}

}  // namespace

class ApiServer::State final : public port::TurnEnd, public TimeZones {
 public:
  State(port::Clock& clock,
        port::Random& random,
        budget::Budget& budget,
        store::Store& store,
        ServerOptions options);
  ~State();

  std::string read_zone_file(const std::string& path, size_t bytes_max) const override {
    Result<std::string> text = parts.disk->read_file(path, bytes_max);
    return text ? std::move(*text) : std::string();
  }

  class HttpExchange;
  void begin(http::Request&& request, http::Response& response);
  void end(HttpExchange& exchange);
  void note(HttpExchange& exchange);
  void abandon(HttpExchange& exchange);
  void stop();
  std::shared_ptr<const http::Request> credential_of(const http::Request& request);
  void cut(HttpExchange& exchange, const Error& why);
  void on_change(const api::Change& change);
  void on_turn_end() override;  // ends the streams whose credentials were revoked

  ServerOptions options;
  DrawnAhead drawn;
  Tokens tokens;
  Authenticator authenticator;
  NodePods node_pods;
  Rbac rbac;
  Authorizer authorizer;
  ServiceAddresses addresses;
  Outbound outbound;
  Watches watches;
  Quotas quotas;
  AdmissionPolicies policies;
  Pages pages;
  Webhooks webhooks;
  Aggregation aggregation;
  Meter meter;
  streams::DetachedSessions detached;
  ResidentObjects resident;
  MemoryShortage shortage;
  NodeRanges node_ranges;
  Parts parts;
  Pipeline pipeline;
  CustomResources custom_resources{parts.store, pages, parts.clock};
  std::unique_ptr<Bootstrap> bootstrap;
  EventExpiry event_expiry{parts};
  DuplicateRepair duplicates{parts};
  List<HttpExchange> running;
  List<WatchResponse> watching;
  std::weak_ptr<const http::Request> last_credential;
  AuditSink* audit = nullptr;
  Handle subscription_;
};

class ApiServer::State::HttpExchange final : public Exchange,
                                             public ResponseHandler,
                                             public Link<HttpExchange> {
 public:
  HttpExchange(State& state, http::Response& response)
      : Exchange(state.pipeline),
        state_(state),
        response_(response),
        charges_(state.parts, *this) {}

  void reply(Reply reply) override;
  void fail(const Error& why, std::string_view continue_token) override;
  http::Response* response() override { return gone ? nullptr : &response_; }
  void close() override { state_.end(*this); }
  void lasts() override;
  Result<WatchResponse*> become_watch() override;
  void on_drained() override;
  void on_gone() override { state_.abandon(*this); }
  // A request whose client has left is only seen through, and waits for nothing.
  Charges* charges() override { return gone ? nullptr : &charges_; }
  const Charges& own_charges() const { return charges_; }

  std::shared_ptr<const http::Request> credential;  // of a stream
  bool gone = false;                                // nobody is there to be answered
  bool noted = false;
  int code = 200;
  Mono began;

 private:
  void send(int status,
            std::string_view type,
            std::string_view body,
            std::vector<http::Header> headers);

  State& state_;
  http::Response& response_;
  Charges charges_;
};

std::shared_ptr<const http::Request> ApiServer::State::credential_of(const http::Request& request) {
  const std::string_view authorization = request.header("authorization");
  std::shared_ptr<const http::Request> last = last_credential.lock();
  if (last != nullptr && last->peer.fingerprint == request.peer.fingerprint &&
      last->peer.common_name == request.peer.common_name &&
      last->peer.serial == request.peer.serial && last->header("authorization") == authorization)
    return last;
  auto credential = std::make_shared<http::Request>();
  credential->peer = request.peer;
  credential->headers = {{"authorization", std::string(authorization)}};
  last_credential = credential;
  return credential;
}

Result<WatchResponse*> ApiServer::State::HttpExchange::become_watch() {
  budget::Budget& budget = state_.parts.budget;
  auto watch = std::make_unique<WatchResponse>(response_);
  TRY(watch->place.take(budget.watches, charges_.owner(), 1));
  watch->credential = state_.credential_of(request.http);
  watch->memory.open(budget.memory, charges_.owner());
  // The selectors are kept parsed.
  watch->memory.force(2 * request.http.query.size() + request.http.path.size() +
                      request.http.header("authorization").size());
  response_.release_head();
  response_.context = static_cast<ResponseHandler*>(watch.get());
  state_.watching.push_back(*watch);
  state_.end(*this);
  return watch.release();
}

void ApiServer::State::HttpExchange::on_drained() {
  if (stream) return stream->on_drained();
  // Nothing was written yet, so it has waited for the memory of its answer.
  if (!response_.is_started()) state_.pipeline.restart(*this);
}

void ApiServer::State::HttpExchange::lasts() {
  state_.note(*this);
  credential = state_.credential_of(request.http);
  if (request.old) {  // Of the Pod, only its node is looked at again.
    const std::string node(request.old["spec"]["nodeName"].string());
    std::destroy_at(&request.old_tree);
    request.old = std::construct_at(&request.old_tree)->make_object();
    request.old.object("spec").set("nodeName", std::string_view(node));
  }
  charges_.keep_for_stream();
}

void ApiServer::State::HttpExchange::send(int status,
                                          std::string_view type,
                                          std::string_view body,
                                          std::vector<http::Header> headers) {
  code = status;
  send_response(request, response_, status, type, body, std::move(headers));
  state_.end(*this);
}

void ApiServer::State::HttpExchange::reply(Reply reply) {
  if (gone) return state_.end(*this);
  if (!reply.object) {
    return send(reply.code, reply.content_type, reply.text, std::move(reply.headers));
  }
  if (wants_minimal_answer(request)) {
    response_.start(204, {});
    response_.finish();
    return state_.end(*this);
  }
  const Result<Format> format = negotiate(request);
  if (!format) return fail(format.error(), {});
  std::string body;
  const api::Kind& stored = reply.object->kind();
  const bool asked = request.kind != nullptr && api::same_resource(stored, *request.kind);
  const View view{asked ? &request.spoken() : &stored, reply.object->text(),
                  reply.object->version()};
  append_formatted(body, view, *format, state_.parts.clock.wall());
  body += '\n';
  send(reply.code, kJson, body, std::move(reply.headers));
}

void ApiServer::State::HttpExchange::fail(const Error& why, std::string_view continue_token) {
  if (gone) return state_.end(*this);
  Error error = why;
  const bool denied = request.denial && has_reason(why, kWebhookDenial);
  // An unreachable node or Pod must not be waited for eleven times.
  const bool was_relayed = stream && (request.connects() || request.foreign ||
                                      request.subresource == api::Subresource::kLog);
  if (!denied && !was_relayed && error.retry_after_s == 0 && passes_soon(error))
    error.retry_after_s = 1;
  std::vector<http::Header> headers;
  if (error.retry_after_s > 0) {
    headers.push_back({"retry-after", std::to_string(error.retry_after_s)});
  }
  if (denied) return send(request.denial->code, kJson, request.denial->status + "\n", headers);
  const std::string body = failure_status(request, error, continue_token) + "\n";
  send(http_code(error.code), kJson, body, std::move(headers));
}

ApiServer::State::State(port::Clock& clock,
                        port::Random& random,
                        budget::Budget& budget,
                        store::Store& store,
                        ServerOptions given)
    : options(std::move(given)),
      drawn(random),
      tokens(clock, random, store, options.token_key_pem),
      authenticator(tokens, store, clock),
      node_pods(store, budget.memory),
      rbac(store),
      authorizer(store, node_pods, rbac),
      addresses(store,
                random,
                configured_ranges(options.service_cidr),
                configured_ranges(options.pod_cidr)),
      outbound(clock, random, budget, options.ca_pem),
      watches(clock, random, store, budget),
      quotas(store, clock),
      policies(store),
      pages(options, store),
      webhooks(store),
      aggregation(store),
      resident(store),
      shortage(store),
      node_ranges(store),
      parts{clock,         drawn,       budget,    store,       nullptr, options,          tokens,
            authenticator, authorizer,  addresses, watches,     pages,   pipeline,         quotas,
            policies,      outbound,    webhooks,  aggregation, meter,   custom_resources, detached,
            resident,      node_ranges, shortage},
      pipeline(parts) {
  subscription_ += store.subscribe({this, &State::on_change});
}

ApiServer::State::~State() {
  if (parts.disk != nullptr) cel::use_time_zones(nullptr);
  while (WatchResponse* watch = watching.front())
    watch->on_gone();
  while (HttpExchange* exchange = running.front())
    end(*exchange);
}

void ApiServer::State::begin(http::Request&& request, http::Response& response) {
  expand_heartbeat(request);
  auto* exchange = new HttpExchange(*this, response);
  running.push_back(*exchange);
  exchange->began = parts.clock.now();
  exchange->request.http = std::move(request);
  response.context = static_cast<ResponseHandler*>(exchange);
  pipeline.start(*exchange);
}

// Once, when its answer is there or will go on for long.
void ApiServer::State::note(HttpExchange& exchange) {
  if (exchange.noted) return;
  exchange.noted = true;
  const Request& request = exchange.request;
  const Duration taken = parts.clock.now() - exchange.began;
  meter.count(request, exchange.code);
  if (request.verb != Verb::kWatch) meter.time(request, taken);
  if (audit == nullptr || !is_audited(request)) return;
  const Wall now = parts.clock.wall();
  ++meter.audited;
  const Charges& charges = exchange.own_charges();
  audit->on_audit(
      audit_line(request, {exchange.code, now + Duration{-taken.ns}, now}, parts.random),
      charges.owner().name.empty() ? budget::address_owner(request.http.peer_address)
                                   : charges.owner());
}

void ApiServer::State::end(HttpExchange& exchange) {
  note(exchange);
  delete &exchange;
}

// Its client has left. What was proposed is seen through, for the audit log.
void ApiServer::State::abandon(HttpExchange& exchange) {
  if (!exchange.has_proposal()) return end(exchange);
  exchange.charges()->leave_place();
  exchange.gone = true;
}

// A relay that still waits for its node has not begun its response.
void ApiServer::State::cut(HttpExchange& exchange, const Error& why) {
  if (!exchange.response()->is_started()) return exchange.fail(why, {});
  exchange.response()->finish();
  end(exchange);
}

void ApiServer::State::stop() {
  while (WatchResponse* watch = watching.front())
    watch->finish();
  for (HttpExchange* exchange = running.front(); exchange != nullptr;) {
    HttpExchange* next = running.next(exchange);
    if (exchange->credential && exchange->stream && !exchange->gone)
      cut(*exchange, fail(Code::kUnavailable, "the server is stopping"));
    exchange = next;
  }
}

void ApiServer::State::on_change(const api::Change& change) {
  if (api::may_revoke_credentials(change)) parts.clock.at_turn_end(*this);
}

void ApiServer::State::on_turn_end() {
  const http::Request* valid = nullptr;
  for (WatchResponse* watch = watching.front(); watch != nullptr;) {
    WatchResponse& each = *std::exchange(watch, watching.next(watch));
    if (each.credential.get() == valid || authenticator.is_still_valid(*each.credential))
      valid = each.credential.get();
    else
      each.finish();
  }
  for (HttpExchange* exchange = running.front(); exchange != nullptr;) {
    HttpExchange* next = running.next(exchange);
    const Request& request = exchange->request;
    if (exchange->credential && exchange->stream && !exchange->gone &&
        (!authenticator.is_still_valid(*exchange->credential) ||
         leads_to_revoked_node(parts.store, request))) {
      cut(*exchange,
          fail(Code::kUnauthorized, "the credential of this request or of its node was revoked"));
    }
    exchange = next;
  }
}

ApiServer::ApiServer(port::Clock& clock,
                     port::Random& random,
                     budget::Budget& budget,
                     store::Store& store,
                     ServerOptions options)
    : state_(std::make_unique<State>(clock, random, budget, store, std::move(options))) {}

ApiServer::~ApiServer() = default;

Parts& ApiServer::parts() {
  return state_->parts;
}
void ApiServer::use_pod_logs(api::PodLogs* logs) {
  state_->parts.logs = logs;
}
void ApiServer::use_pod_streams(api::PodStreams* streams) {
  state_->parts.streams = streams;
}
void ApiServer::use_agents(streams::Agents* agents) {
  state_->parts.agents = agents;
  state_->outbound.use_agents(*agents);
}
void ApiServer::use_commands(streams::CommandRunner* commands) {
  state_->parts.commands = commands;
}

void ApiServer::use_usages(api::Usages* usages) {
  state_->parts.usages = usages;
}
void ApiServer::use_zones_of(port::Disk& disk) {
  state_->parts.disk = &disk;
  cel::use_time_zones(state_.get());
}
void ApiServer::use_system_cas(port::Disk& disk, std::vector<std::string> bundles) {
  state_->outbound.use_system_cas({&disk, std::move(bundles)});
}
void ApiServer::use_id_tokens(api::IdTokens& id_tokens) {
  state_->authenticator.use_id_tokens(id_tokens);
}

void ApiServer::use_audit(AuditSink* audit) {
  state_->audit = audit;
}
void ApiServer::use_keys(std::string token_key_pem, std::string ca_pem) {
  ServerOptions& options = state_->options;
  if (options.token_key_pem == token_key_pem && options.ca_pem == ca_pem) return;
  state_->tokens.use_keys(token_key_pem);
  options.token_key_pem = std::move(token_key_pem);
  options.ca_pem = std::move(ca_pem);
  if (state_->bootstrap) state_->bootstrap->start();
  state_->parts.clock.at_turn_end(*state_);
}
bool ApiServer::ready() const {
  return state_->pages.ready();
}
void ApiServer::stop() {
  state_->stop();
}

void ApiServer::refuse_creates(std::string why) {
  state_->shortage.set_problem(std::move(why));
}

void ApiServer::start() {
  state_->addresses.load();
  state_->rbac.start();
  state_->custom_resources.start();
  state_->quotas.start();
  state_->policies.start();
  state_->webhooks.start();
  state_->aggregation.start(state_->parts);
  state_->bootstrap = std::make_unique<Bootstrap>(state_->parts);
  state_->bootstrap->start();
  state_->event_expiry.start();
  state_->duplicates.start();
}

void ApiServer::on_request(http::Request&& request, http::Response& response) {
  state_->begin(std::move(request), response);
}

void ApiServer::on_drained(http::Response& response) {
  if (auto* handler = static_cast<ResponseHandler*>(response.context)) handler->on_drained();
}

std::optional<budget::Owner> ApiServer::identify(const http::Request& head) {
  const Result<User> user = state_->authenticator.user_of(head);
  if (!user || !user->in("system:authenticated")) return std::nullopt;
  return owner_of(state_->parts, *user, head.peer_address);
}

// What clients repeat to people comes as a Status; the rest is only read by who speaks broken HTTP.
std::string ApiServer::refusal(int status, std::string_view why) {
  Error error = fail(Code::kTooLarge, join({"Request entity too large: ", why}));
  if (status == 429) {
    error = fail(Code::kTooManyRequests, std::string(why));
    error.retry_after_s = 1;
  } else if (status == 401) {
    error = fail(Code::kUnauthorized, "Unauthorized");
  } else if (status != 413) {
    return {};
  }
  return failure_status({}, error, {});
}

void ApiServer::on_gone(http::Response& response) {
  if (auto* handler = static_cast<ResponseHandler*>(response.context)) handler->on_gone();
}

ApiServer::Figures ApiServer::figures() const {
  const budget::Budget& budget = state_->parts.budget;
  return {budget.reads.used(), budget.writes.used(), state_->watches.count()};
}

}  // namespace coracle::apiserver
