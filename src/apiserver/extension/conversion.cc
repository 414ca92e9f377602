// SPDX-License-Identifier: GPL-2.0-or-later
// apiextensions-apiserver pkg/apiserver/conversion/webhook_converter.go
#include "apiserver/extension/conversion.h"

#include <algorithm>

#include "api/crd/custom_kinds.h"
#include "apiserver/auth/tokens.h"
#include "apiserver/format.h"
#include "apiserver/pipeline.h"
#include "base/bytes.h"
#include "client/answer.h"

namespace coracle::apiserver {
namespace {

constexpr int64_t kPatienceSeconds = 30;
constexpr std::string_view kReviews[] = {"apiextensions.k8s.io/v1", "apiextensions.k8s.io/v1beta1"};

// The first of those that the webhook knows and we do.
std::string_view review_version(json::Node known) {
  for (const json::Node each : known) {
    for (const std::string_view review : kReviews) {
      if (review.substr(review.find('/') + 1) == each.string()) return review;
    }
  }
  return {};
}

// A stage that waits for one object.
class Wait final : public Pending {
 public:
  using Take = Result<> (*)(Request& request, std::string text);
  Wait(Parts& parts, Exchange& exchange, const api::Kind& to, Take take)
      : parts_(parts),
        exchange_(exchange),
        take_(take),
        conversion_(parts, to, {this, &Wait::on_converted}) {}

  void ask(std::string_view text) { conversion_.ask({std::string(text)}); }

 private:
  void on_converted(Texts& texts, const Error* why) {
    parts_.pipeline.go_on(exchange_, why != nullptr
                                         ? Result<>(*why)
                                         : take_(exchange_.request, std::move(texts.front())));
  }

  Parts& parts_;
  Exchange& exchange_;
  const Take take_;
  Conversion conversion_;
};

Next wait_for(std::unique_ptr<Wait> wait, Exchange& exchange, std::string_view text) {
  wait->ask(text);
  exchange.pending = std::move(wait);
  return Next::kDone;
}

}  // namespace

Error Conversion::failure(std::initializer_list<std::string_view> words) const {
  return fail(Code::kInternal,
              join({"conversion webhook for ", from_, ", Kind=", to_.name, " ", join(words)}));
}

void Conversion::ask(Texts texts) {
  texts_ = std::move(texts);
  outcome_ = send();
  if (!question_) clock_.at_turn_end(*this);
}

Result<> Conversion::send() {
  json::Tree tree;
  const json::Node webhook = TRY(tree.parse(api::custom(to_)->converter));
  review_ = review_version(webhook["conversionReviewVersions"]);
  uid_ = make_uuid(parts_.random);
  // A watch has no request in progress, so the calls for a group share one owner.
  HookCall call{budget::user_owner(join({"conversion:", to_.group})),
                webhook["clientConfig"],
                kPatienceSeconds,
                {},
                {}};
  for (const std::string& each : texts_) {
    if (version_in(each) == wanted_) continue;
    if (from_.empty()) from_ = version_in(each);
    call.review += join({call.review.empty() ? "" : ",", each});
  }
  if (from_.empty()) return {};
  call.review =
      join({R"({"kind":"ConversionReview","apiVersion":")", review_, R"(","request":{"uid":")",
            uid_, R"(","desiredAPIVersion":")", wanted_, R"(","objects":[)", call.review, "]}}"});
  auto question = ask_hook(parts_, call, {this, &Conversion::on_heard});
  url_ = std::move(call.url);
  if (!question) return unheard(question.error());
  question_ = std::move(*question);
  return {};
}

Error Conversion::unheard(const Error& why) const {
  Error error = failure({"failed: Post \"", url_, "\": ", why.message});
  if (why.code == Code::kTooManyRequests) error.code = why.code;  // the client may try again
  return error;
}

void Conversion::on_heard(Result<Heard> heard) {
  question_.reset();
  outcome_ = heard ? take(*heard) : Result<>(unheard(heard.error()));
  on_turn_end();
}

void Conversion::on_turn_end() {
  done_(texts_, outcome_ ? nullptr : &outcome_.error());
}

// The converted objects, or why there are none.
Result<json::Node> Conversion::read(json::Tree& tree, const Heard& heard) const {
  if (heard.status != 200)
    return failure({"failed: ", client::read_error(heard.status, heard.body).message});
  const Result<json::Node> root = tree.parse(heard.body);
  if (!root) return failure({"failed: ", root.error().message});
  const json::Node response = (*root)["response"];
  if (!response.is_object()) return failure({"failed: no response provided"});
  const std::string_view uid = response["uid"].string();
  if (review_ == kReviews[0] && uid != uid_)
    return failure({"failed: expected response.uid=\"", uid_, "\", got \"", uid, "\""});
  const json::Node result = response["result"];
  const std::string_view status = result["status"].string();
  if (status == "Success") return response["convertedObjects"];
  const std::string_view why = result["message"].string();
  if (!why.empty()) return failure({"failed: ", why});
  return failure({"failed: response.result.status was '", status, "', not 'Success'"});
}

Result<> Conversion::take(const Heard& heard) {
  json::Tree tree;
  const json::Node objects = TRY(read(tree, heard));
  const auto asked =
      static_cast<size_t>(std::count_if(texts_.begin(), texts_.end(), [this](const auto& each) {
        return version_in(each) != wanted_;
      }));
  if (objects.size() != asked) {
    return failure({"returned ", std::to_string(objects.size()), " objects, expected ",
                    std::to_string(asked)});
  }
  json::Node converted = objects.first();
  for (std::string& each : texts_) {
    if (version_in(each) == wanted_) continue;
    Result<std::string> text = checked(each, converted);
    if (!text) return failure({"returned invalid object: ", text.error().message});
    each = std::move(*text);
    converted = converted.next();
  }
  return {};
}

// Of the metadata only labels and annotations are the webhook's to change.
Result<std::string> Conversion::checked(std::string_view original, json::Node converted) const {
  json::Tree tree;
  const json::Node metadata = TRY(tree.parse(original))["metadata"];
  const json::Node theirs = converted["metadata"];
  const std::string_view pairs[][3] = {
      {"groupVersion", wanted_, converted["apiVersion"].string()},
      {"kind", to_.name, converted["kind"].string()},
      {"name", metadata["name"].string(), theirs["name"].string()},
      {"namespace", metadata["namespace"].string(), theirs["namespace"].string()},
      {"uid", metadata["uid"].string(), theirs["uid"].string()}};
  for (const auto& [what, before, after] : pairs) {
    if (before == after) continue;
    const bool type = &what < &pairs[2][0];
    return fail(Code::kInternal,
                type ? join({"invalid ", what, " (expected ", before, ", received ", after, ")"})
                     : join({"must have the same ", what, ": ", before, " != ", after}));
  }
  for (const char* name : {"labels", "annotations"})
    metadata.set(name, theirs[name]);
  converted.set("metadata", metadata);
  return api::normal_text(to_, converted);
}

bool is_converted(const api::Kind& from, const api::Kind& to) {
  return &from != &to && to.is_custom && !api::custom(to)->converter.empty();
}

Result<Next> recall(Parts& parts, Exchange& exchange) {
  Request& request = exchange.request;
  request.recalled = {};
  request.said.clear();
  if (request.kind == nullptr || !request.kind->is_custom || request.name.empty())
    return Next::kGoOn;
  api::ObjectRef stored = parts.store.get(*request.kind, request.ns, request.name);
  if (!stored || &stored->kind() == request.kind) return Next::kGoOn;
  if (exchange.response() == nullptr) {  // components take objects as they are
    request.kind = &stored->kind();
    return Next::kGoOn;
  }
  const api::Kind& kind = *request.kind;
  if (!is_converted(stored->kind(), kind)) {
    request.recalled =
        TRY(api::make_object(kind, renamed(stored->text(), kind), stored->version()));
    return Next::kGoOn;
  }
  const auto take = [](Request& asking, std::string text) -> Result<> {
    asking.recalled =
        TRY(api::make_object(*asking.kind, std::move(text), asking.recalled->version()));
    return {};
  };
  request.recalled = stored;
  return wait_for(std::make_unique<Wait>(parts, exchange, kind, take), exchange, stored->text());
}

Result<Next> convert_written(Parts& parts, Exchange& exchange) {
  Request& request = exchange.request;
  const api::CustomKind* kind = request.kind == nullptr ? nullptr : api::custom(*request.kind);
  const api::Kind* stored = kind == nullptr ? nullptr : kind->storage;
  const bool other = stored != nullptr && stored != kind && exchange.response() != nullptr;
  if (!other || request.effect.what != Effect::What::kPut || request.options.dry_run)
    return Next::kGoOn;
  request.said = std::move(request.effect.text);
  if (!is_converted(*kind, *stored)) {
    request.effect.text = renamed(request.said, *stored);
    return Next::kGoOn;
  }
  const auto take = [](Request& asking, std::string text) {
    asking.effect.text = std::move(text);
    return Result<>();
  };
  return wait_for(std::make_unique<Wait>(parts, exchange, *stored, take), exchange, request.said);
}

api::ObjectRef as_spoken(const Request& request, api::ObjectRef written) {
  if (request.effect.what == Effect::What::kDelete && request.recalled) return request.recalled;
  if (request.said.empty()) return written;
  return api::make_object(*request.kind, request.said, written->version()).value();
}

}  // namespace coracle::apiserver
