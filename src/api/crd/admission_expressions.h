// SPDX-License-Identifier: GPL-2.0-or-later
// Expressions that judge requests: matchConditions and admission policies. They see `object`,
// `oldObject`, `request`, `namespaceObject`, `authorizer` and, in policies, `params` and
// `variables`.
#pragma once

#include <array>
#include <string>
#include <string_view>

#include "api/kind.h"
#include "api/schema/errors.h"
#include "cel/checker.h"

namespace coracle::api {

extern const Message kMatchCondition;

struct AdmissionTerms {
  bool params = false;
  json::Node variables = {};     // definitions whose names may be used
  const Kind* object = nullptr;  // what object and oldObject are; null: anything
  bool changes = false;          // it makes an Object{} or JSONPatch{}
};

// The type of an expression, or what is wrong with it.
Result<cel::Type> check_admission(std::string_view source, const AdmissionTerms& terms);

// One that must be of `wanted` (kAny: whatever).
void check_admission_expression(json::Node source,
                                std::string_view path,
                                cel::Type wanted,
                                const AdmissionTerms& terms,
                                Errors& errors);
void check_match_conditions(json::Node conditions,
                            std::string_view path,
                            const AdmissionTerms& terms,
                            Errors& errors);

// Who answers questions to `authorizer`: the context of an Evaluation.
class AccessJudge {
 public:
  enum Part : uint8_t {
    kUser,  // empty: who sent the request
    kGroup,
    kResource,
    kSubresource,
    kInNamespace,
    kName,
    kPath,  // instead of a resource
    kVerb,
    kParts
  };
  using Question = std::array<std::string_view, kParts>;
  virtual bool allows(const Question& question, std::string& reason) = 0;

 protected:
  ~AccessJudge() = default;
};
// `authorizer`, with the resource that a request is about.
cel::Value authorizer_value(cel::Evaluation& evaluation, const AccessJudge::Question& request);

}  // namespace coracle::api
