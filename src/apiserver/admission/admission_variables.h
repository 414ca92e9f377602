// SPDX-License-Identifier: GPL-2.0-or-later
// What expressions of admission see of one request: object, oldObject, request, namespaceObject,
// authorizer. Made once for a request, then bound to as many evaluations as there are expressions.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "api/crd/admission_expressions.h"
#include "apiserver/admission/reviewed_object.h"
#include "apiserver/exchange.h"
#include "cel/evaluation.h"

namespace coracle::apiserver {

// The object and the one before it in another version than the client's.
struct Seen {
  const api::Kind* kind = nullptr;
  json::Node object = {};
  json::Node old = {};
};

// The expressions of a document, each parsed when it first runs. The document stays where it is.
class Expressions {
 public:
  const Result<cel::Expression>& operator[](std::string_view source);
  size_t bytes() const { return bytes_; }  // an estimate

 private:
  std::map<const char*, Result<cel::Expression>> parsed_;  // by where the source lies
  size_t bytes_ = 0;
};

class AdmissionVariables final : public api::AccessJudge {
 public:
  AdmissionVariables(Parts& parts, Request& request, Inquiry inquiry, const Seen* seen = nullptr);
  AdmissionVariables(const AdmissionVariables&) = delete;
  AdmissionVariables& operator=(const AdmissionVariables&) = delete;

  json::Node object() const { return object_; }
  // `evaluation` must have been made with this as its context. `params` may be a null Node.
  void bind(cel::Evaluation& evaluation, json::Node params = {}) const;
  // Whether all matchConditions hold. One that is false outweighs one that fails.
  Result<bool> hold(json::Node conditions, Expressions& expressions, json::Node params = {});

 private:
  bool allows(const Question& question, std::string& reason) override;

  Parts& parts_;
  const Request& request_;
  json::Tree tree_;  // the request
  json::Tree object_tree_;
  json::Tree old_tree_;
  json::Tree namespace_tree_;
  json::Node object_;
  json::Node old_;
};

}  // namespace coracle::apiserver
