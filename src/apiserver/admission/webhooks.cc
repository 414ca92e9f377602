// SPDX-License-Identifier: GPL-2.0-or-later
#include "apiserver/admission/webhooks.h"

#include <algorithm>

#include "api/guards.h"
#include "api/kinds/admissionregistration/webhook_configuration.h"
#include "api/schema/processing.h"
#include "apiserver/admission/admission.h"
#include "apiserver/admission/admission_review.h"
#include "apiserver/admission/admission_variables.h"
#include "apiserver/admission/policy_rules.h"
#include "apiserver/auth/tokens.h"
#include "apiserver/charges.h"
#include "apiserver/extension/conversion.h"
#include "apiserver/extension/webhook_call.h"
#include "apiserver/format.h"
#include "apiserver/pipeline.h"
#include "apiserver/request_memory.h"
#include "base/bytes.h"
#include "base/log.h"
#include "base/metrics.h"

namespace coracle::apiserver {

namespace {

constinit metrics::Family webhook_fail_open({metrics::Endpoint::kServer, metrics::Type::kCounter,
                                             "apiserver_admission_webhook_fail_open_count",
                                             "Requests that passed because a webhook call failed.",
                                             "name,type"});
constinit metrics::Family webhook_failures(
    {metrics::Endpoint::kServer, metrics::Type::kCounter,
     "apiserver_admission_webhook_rejection_count",
     "Requests that were refused because a webhook call failed.", "error_type,name,type"});

}  // namespace

struct Webhooks::Configuration {
  explicit Configuration(const api::Object& object)
      : name(object.name()),
        webhooks(api::parse_part(object, {"webhooks"}, tree)) {}
  const std::string name;
  json::Tree tree;
  const json::Node webhooks;
};

class Webhooks::Round final : public Pending {
 public:
  Round(Parts& parts, Exchange& exchange, const Terms& terms)
      : parts_(parts),
        exchange_(exchange),
        configurations_(terms.configurations),
        mutating_(terms.mutating),
        repeating_(terms.repeating) {
    inquiry_.operation = terms.operation;
    inquiry_.mutating = terms.mutating;
  }

  // Asks the next one; false: there is none.
  Result<bool> advance();

 private:
  void on_heard(Result<Heard> heard);
  void on_converted(Texts& texts, const Error* why);
  bool next();
  bool is_due() const;
  std::string name() const;
  std::string_view metric_type() const { return mutating_ ? "admit" : "validating"; }
  void note_asked();
  Result<bool> ask();
  Result<bool> send();
  void convert(Texts texts, const api::Kind& to);
  void go_on(Result<bool> waits);
  Result<bool> take_converted(const Texts& texts);
  Result<> judge(Result<Heard> heard);
  Result<> take(const Verdict& verdict);
  Result<> take_object(json::Node patched, const api::Kind& as);
  Result<> broken(const Error& why);

  Parts& parts_;
  Exchange& exchange_;
  const Configurations configurations_;
  const bool mutating_;
  const bool repeating_;
  size_t read_ = 0;  // configurations
  json::Node hook_;
  Inquiry inquiry_;
  std::string url_;
  std::string sent_;  // the object as it was sent
  std::unique_ptr<WebhookCall> question_;
  std::unique_ptr<Conversion> conversion_;  // to the version it knows, or back
  std::string version_;  // the resourceVersion of the object, which is not converted with it
  bool back_ = false;
};

// Steps to the webhook after the one at hand.
bool Webhooks::Round::next() {
  hook_ = hook_.next();
  while (!hook_ && read_ < configurations_.size())
    hook_ = configurations_[read_++]->webhooks.first();
  return static_cast<bool>(hook_);
}

std::string Webhooks::Round::name() const {
  return join({"webhook ", configurations_[read_ - 1]->name, "/", hook_["name"].string()});
}

// Who was not asked before is not asked in the second round either (apiserver
// pkg/admission/plugin/webhook/mutating/dispatcher.go).
bool Webhooks::Round::is_due() const {
  if (!repeating_) return true;
  const Hearer* own = find_hearer(exchange_.request, name());
  return own != nullptr && own->stale;
}

void Webhooks::Round::note_asked() {
  if (mutating_ && !repeating_ && hook_["reinvocationPolicy"].string() == "IfNeeded")
    exchange_.request.hearers.push_back({name()});
}

Result<bool> Webhooks::Round::advance() {
  while (next()) {
    if (is_due() && TRY(ask())) return true;
  }
  return false;
}

// False: it does not want to hear of the request, or cannot be asked and does not matter.
Result<bool> Webhooks::Round::ask() {
  Request& request = exchange_.request;
  inquiry_.old.clear();
  const bool exact = hook_["matchPolicy"].string() == "Exact";
  inquiry_.as = version_named(hook_["rules"], request, inquiry_.operation, exact);
  if (inquiry_.as == nullptr || !is_selected(parts_, request, hook_)) return false;
  TRY(check_memory(parts_, request, mutating_ ? kMutatingCopies : kValidatingCopies));
  if (const json::Node conditions = hook_["matchConditions"]; conditions.size() > 0) {
    AdmissionVariables variables(parts_, request, inquiry_);
    Expressions expressions;
    const Result<bool> hold = variables.hold(conditions, expressions);
    const bool matters = hook_["failurePolicy"].string() != "Ignore";
    if (!hold && matters) return forbidden(request, hold.error().message);
    if (!hold) webhook_fail_open.add({hook_["name"].string(), metric_type()});
    if (!hold || !*hold) return false;
  }
  inquiry_.uid = make_uuid(parts_.random);
  back_ = false;
  if (carries_object(request) && is_converted(*request.kind, *inquiry_.as)) {
    Texts texts;
    json::Tree tree;
    if (const json::Node object = reviewed_object(request, mutating_, tree); object) {
      texts.push_back(api::normal_text(*request.kind, object));
      version_ = object["metadata"]["resourceVersion"].string();
    }
    if (request.stored) texts.emplace_back(request.stored->text());
    convert(std::move(texts), *inquiry_.as);
    return true;
  }
  sent_ = object_of(request, inquiry_);
  return send();
}

void Webhooks::Round::convert(Texts texts, const api::Kind& to) {
  ASSERT(conversion_ == nullptr && question_ == nullptr);  // one call at a time
  conversion_ =
      std::make_unique<Conversion>(parts_, to, Conversion::Done(this, &Round::on_converted));
  conversion_->ask(std::move(texts));
}

void Webhooks::Round::on_converted(Texts& texts, const Error* why) {
  const std::unique_ptr<Conversion> over = std::move(conversion_);
  go_on(why != nullptr ? Result<bool>(*why) : take_converted(texts));
}

// True: somebody is being asked.
Result<bool> Webhooks::Round::take_converted(const Texts& texts) {
  const Request& request = exchange_.request;
  if (back_) {
    json::Tree tree;
    const json::Node object = TRY(tree.parse(texts.front()));
    if (!version_.empty()) object["metadata"].set("resourceVersion", version_);
    TRY(take_object(object, *request.kind));
    return advance();
  }
  sent_.clear();
  if (request.object)
    append_object(sent_, {inquiry_.as, texts.front(), parse_unsigned(version_).value_or(0)});
  if (request.stored)
    append_object(inquiry_.old, {inquiry_.as, texts.back(), request.stored->version()});
  return TRY(send()) ? Result<bool>(true) : advance();
}

// False: it cannot be asked, and does not matter.
Result<bool> Webhooks::Round::send() {
  std::string review = write_review(exchange_.request, inquiry_, sent_);
  const Charges* charges = exchange_.charges();
  HookCall call{
      charges != nullptr ? charges->owner() : budget::reserved_owner(exchange_.request.user.name),
      hook_["clientConfig"],
      std::clamp<int64_t>(hook_["timeoutSeconds"].integer(), 1, 30),
      std::move(review),
      {}};
  auto question = ask_hook(parts_, call, {this, &Round::on_heard});
  url_ = std::move(call.url);
  if (!question) {
    TRY(judge(question.error()));
    return false;
  }
  question_ = std::move(*question);
  return true;
}

void Webhooks::Round::on_heard(Result<Heard> heard) {
  question_.reset();  // its connection may serve the next one
  const Result<> judged = judge(std::move(heard));
  if (judged && conversion_) return;
  go_on(judged ? advance() : Result<bool>(judged.error()));
}

void Webhooks::Round::go_on(Result<bool> waits) {
  if (waits && *waits) return;
  parts_.pipeline.go_on(exchange_, waits ? Result<>() : Result<>(waits.error()));
}

// The webhook at hand could not be asked, or did not answer as it should.
Result<> Webhooks::Round::broken(const Error& why) {
  const std::string text =
      join({"failed calling webhook \"", hook_["name"].string(), "\": ", why.message});
  if (hook_["failurePolicy"].string() != "Ignore") {
    webhook_failures.add({"calling_webhook_error", hook_["name"].string(), metric_type()});
    return internal_error(text);
  }
  webhook_fail_open.add({hook_["name"].string(), metric_type()});
  note_asked();
  LOG(kWarn, "apiserver: webhook call failed; ignored by failurePolicy", kv("error", text));
  return {};
}

Result<> Webhooks::Round::judge(Result<Heard> heard) {
  if (!heard) {
    return broken(
        std::move(heard.error()).with(join({"failed to call webhook: Post \"", url_, "\""})));
  }
  json::Tree tree;
  const Result<Verdict> verdict = read_verdict(tree, *heard, inquiry_.uid);
  if (!verdict) return broken(verdict.error());
  if (!mutating_ && !verdict->patch.empty()) {
    return broken(fail(Code::kInternal,
                       "received invalid webhook response: validating webhook may not return "
                       "response.patch"));
  }
  return take(*verdict);
}

Result<> Webhooks::Round::take(const Verdict& verdict) {
  Request& request = exchange_.request;
  for (const json::Node warning : verdict.response["warnings"])
    request.warnings.emplace_back(warning.string());
  if (!verdict.response["allowed"].boolean())
    return denial(request, hook_["name"].string(), verdict.response["status"]);
  // Libraries answer with an empty patch if there is nothing to change.
  const std::string_view changes = trim(verdict.patch);
  if (!changes.empty() && changes != "[]" && changes != "null") {
    if (sent_.empty()) {
      return internal_error(
          join({"admission webhook \"", hook_["name"].string(),
                "\" attempted to modify the object, which is not supported for this operation"}));
    }
    json::Tree object;
    json::Tree patch;
    const json::Node patched = TRY(object.parse(sent_));
    const Result<json::Node> operations = patch.parse(verdict.patch);
    if (!operations) return internal_error(operations.error().message);
    if (const Result<> done = json::json_patch(patched, *operations); !done)
      return internal_error(done.error().message);
    if (carries_object(request) && is_converted(*request.kind, *inquiry_.as)) {
      back_ = true;
      version_ = patched["metadata"]["resourceVersion"].string();
      convert({api::normal_text(*inquiry_.as, patched)}, *request.kind);
      return {};
    }
    return take_object(patched, *inquiry_.as);
  }
  note_asked();
  return {};
}

// The webhook's object in place of the one it was sent.
Result<> Webhooks::Round::take_object(json::Node patched, const api::Kind& as) {
  Request& request = exchange_.request;
  if (TRY(take_patched(request, {patched, as}))) {
    request.patched = true;
    outdate(request);
  }
  note_asked();
  return {};
}

Webhooks::~Webhooks() = default;

void Webhooks::start() {
  read_all();
  subscription_ += store_.subscribe({this, &Webhooks::on_change});
}

void Webhooks::on_change(const api::Change& change) {
  const api::Kind* kind = &change.after->kind();
  const bool is_mutating = kind == &api::kMutatingWebhookConfiguration;
  if (!is_mutating && kind != &api::kValidatingWebhookConfiguration) return;
  if (!usable_) return read_all();
  Configurations& all = is_mutating ? mutating_ : validating_;
  const std::string_view name = change.after->name();
  auto at =
      std::ranges::partition_point(all, [name](const auto& each) { return each->name < name; });
  if (at != all.end() && (*at)->name == name) at = all.erase(at);
  if (change.type != api::ChangeType::kDeleted)
    all.insert(at, std::make_shared<const Configuration>(*change.after));
}

// Another server may have repaired the object meanwhile.
Result<> Webhooks::check_usable() {
  if (!usable_) read_all();
  return usable_;
}

void Webhooks::read_all() {
  usable_ = read(api::kMutatingWebhookConfiguration, mutating_);
  Result<> validating = read(api::kValidatingWebhookConfiguration, validating_);
  if (!validating) usable_ = std::move(validating);
}

Result<> Webhooks::read(const api::Kind& kind, Configurations& all) {
  all.clear();
  return api::for_each_guard(store_, kind, {}, [&all](const api::ObjectRef& object) {
    all.push_back(std::make_shared<const Configuration>(*object));
  });
}

Result<Next> Webhooks::begin(Parts& parts, Exchange& exchange, const Terms& terms) {
  // So that a broken webhook can always be repaired.
  if (terms.configurations.empty() || exchange.request.group == "admissionregistration.k8s.io")
    return Next::kGoOn;
  auto round = std::make_unique<Round>(parts, exchange, terms);
  if (!TRY(round->advance())) return Next::kGoOn;
  exchange.pending = std::move(round);
  return Next::kDone;
}

Result<Next> Webhooks::mutate(Parts& parts, Exchange& exchange) {
  return begin(parts, exchange, {mutating_, operation_of(exchange.request), true});
}

Result<Next> Webhooks::repeat(Parts& parts, Exchange& exchange) {
  if (exchange.request.hearers.empty()) return Next::kGoOn;
  return begin(parts, exchange, {mutating_, operation_of(exchange.request), true, true});
}

Result<Next> Webhooks::validate(Parts& parts, Exchange& exchange) {
  return begin(parts, exchange, {validating_, operation_of(exchange.request), false});
}

}  // namespace coracle::apiserver
