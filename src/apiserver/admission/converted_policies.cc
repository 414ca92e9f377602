// SPDX-License-Identifier: GPL-2.0-or-later
// Validating policies that know a custom resource in another version than the client's, where only
// a webhook can tell what the object is in that version.
#include <algorithm>

#include "api/kinds/admissionregistration/admission_policy.h"
#include "apiserver/admission/admission_policies.h"
#include "apiserver/admission/admission_variables.h"
#include "apiserver/extension/conversion.h"
#include "apiserver/pipeline.h"

namespace coracle::apiserver {

// One version after the other.
class AdmissionPolicies::Round final : public Pending {
 public:
  Round(const AdmissionPolicies& policies,
        Parts& parts,
        Exchange& exchange,
        std::vector<const api::Kind*> versions)
      : policies_(policies),
        parts_(parts),
        exchange_(exchange),
        versions_(std::move(versions)) {
    ask();
  }

 private:
  void ask() {
    ASSERT(!versions_.empty() && conversion_ == nullptr);
    const Request& request = exchange_.request;
    Texts texts;
    if (request.object) texts.push_back(api::normal_text(*request.kind, request.object));
    if (request.stored) texts.emplace_back(request.stored->text());
    conversion_ = std::make_unique<Conversion>(parts_, *versions_.back(),
                                               Conversion::Done(this, &Round::on_converted));
    conversion_->ask(std::move(texts));
  }

  void on_converted(Texts& texts, const Error* why) {
    const std::unique_ptr<Conversion> over = std::move(conversion_);
    const Result<> judged = why != nullptr ? Result<>(*why) : judge(texts);
    versions_.pop_back();
    if (judged && !versions_.empty()) return ask();
    parts_.pipeline.go_on(exchange_, judged);
  }

  Result<> judge(const Texts& texts) {
    Request& request = exchange_.request;
    json::Tree trees[2];
    Seen seen{versions_.back()};
    if (request.object) seen.object = TRY(trees[0].parse(texts.front()));
    if (request.stored) seen.old = TRY(trees[1].parse(texts.back()));
    for (const json::Node each : {seen.object, seen.old}) {
      if (request.stored)
        each["metadata"].set("resourceVersion", std::to_string(request.stored->version()));
    }
    return policies_.apply(parts_, request, {policies_.validating_, false, &seen});
  }

  const AdmissionPolicies& policies_;
  Parts& parts_;
  Exchange& exchange_;
  std::vector<const api::Kind*> versions_;
  std::unique_ptr<Conversion> conversion_;
};

Result<Next> AdmissionPolicies::judge_converted(Parts& parts, Exchange& exchange) const {
  const Request& request = exchange.request;
  if (request.kind == nullptr || !request.kind->is_custom) return Next::kGoOn;
  std::vector<const api::Kind*> versions = versions_to_make(request);
  if (versions.empty()) return Next::kGoOn;
  exchange.pending = std::make_unique<Round>(*this, parts, exchange, std::move(versions));
  return Next::kDone;
}

}  // namespace coracle::apiserver
