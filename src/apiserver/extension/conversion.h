// SPDX-License-Identifier: GPL-2.0-or-later
// Objects of custom resources in another version than the one they are stored in. Versions whose
// definition says `strategy: Webhook` become each other by asking (ConversionReview of
// apiextensions.k8s.io); all others differ by their name only. A request works on the version that
// it names: what is stored is converted before, what is written after.
#pragma once

#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "apiserver/exchange.h"
#include "apiserver/extension/outbound.h"
#include "apiserver/extension/webhook_call.h"
#include "base/callback.h"

namespace coracle::apiserver {

using Texts = std::vector<std::string>;  // objects in normal form

// One question, about one or many objects.
class Conversion final : port::TurnEnd {
 public:
  // Once, at the end of a turn; or why there are none. The Conversion may be destroyed from
  // inside, and with it what is passed.
  using Done = Callback<Texts&, const Error*>;

  Conversion(Parts& parts, const api::Kind& to, Done done)
      : parts_(parts),
        clock_(parts.clock),
        to_(to),
        done_(std::move(done)),
        wanted_(api::group_version(to)) {}
  Conversion(const Conversion&) = delete;
  Conversion& operator=(const Conversion&) = delete;

  void ask(Texts texts);  // those of the wanted version come back as they are

 private:
  Result<> send();
  void on_heard(Result<Heard> heard);
  void on_turn_end() override;
  Result<json::Node> read(json::Tree& tree, const Heard& heard) const;
  Result<> take(const Heard& heard);
  Result<std::string> checked(std::string_view original, json::Node converted) const;
  Error failure(std::initializer_list<std::string_view> words) const;
  Error unheard(const Error& why) const;

  Parts& parts_;
  port::Clock& clock_;
  const api::Kind& to_;
  Done done_;
  const std::string wanted_;  // apiVersion
  Texts texts_;
  std::string from_;         // apiVersion of the first that is converted
  std::string uid_;          // of the review
  std::string_view review_;  // its apiVersion
  std::string url_;
  std::unique_ptr<WebhookCall> question_;
  Result<> outcome_;
};

// Before the object is read: what is stored, as the request names it (Request::recalled).
Result<Next> recall(Parts& parts, Exchange& exchange);
// Before it is written: Request::effect, as it is stored (Request::said keeps what was said).
Result<Next> convert_written(Parts& parts, Exchange& exchange);
// What was written, in the version of the request.
api::ObjectRef as_spoken(const Request& request, api::ObjectRef written);

// Whether a webhook stands between the two.
bool is_converted(const api::Kind& from, const api::Kind& to);

}  // namespace coracle::apiserver
