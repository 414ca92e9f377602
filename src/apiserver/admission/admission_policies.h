// SPDX-License-Identifier: GPL-2.0-or-later
// Validating and mutating AdmissionPolicies: what their bindings put into force is evaluated for
// every request they match, as kube-apiserver's plugins do (apiserver pkg/admission/plugin/policy).
// They are read once, and again when one changes; without any a request costs nothing. What is to
// be audited becomes annotations of the request.
#pragma once

#include <vector>

#include "api/client.h"
#include "apiserver/admission/policy_table.h"
#include "apiserver/exchange.h"

namespace coracle::apiserver {

struct Seen;

class AdmissionPolicies final {
 public:
  explicit AdmissionPolicies(store::Store& store);
  AdmissionPolicies(const AdmissionPolicies&) = delete;
  AdmissionPolicies& operator=(const AdmissionPolicies&) = delete;

  void start();
  bool any_mutates() const { return !mutating_.in_force().empty(); }
  bool any_validates() const { return !validating_.in_force().empty(); }
  // An error names a policy or binding that is damaged or quarantined.
  Result<> check_usable();
  // Of a write the object is whole and valid; of a deletion what is stored is loaded.
  Result<> judge(Parts& parts, Request& request) const;
  // The same for those that know a custom resource in a version that a webhook has to make.
  Result<Next> judge_converted(Parts& parts, Exchange& exchange) const;
  // Before webhooks; `again` once something was changed: only those that want it.
  Result<> mutate(Parts& parts, Request& request, bool again) const;

 private:
  class Round;
  class Judgement;
  struct Terms {
    const PolicyTable& policies;
    bool again = false;
    const Seen* seen = nullptr;
  };
  Result<> apply(Parts& parts, Request& request, const Terms& terms) const;
  std::vector<const api::Kind*> versions_to_make(const Request& request) const;
  void on_change(const api::Change& change);

  store::Store& store_;
  PolicyTable validating_;
  PolicyTable mutating_;
  Handle subscription_;
};

}  // namespace coracle::apiserver
