// SPDX-License-Identifier: GPL-2.0-or-later
#include "apiserver/admission/admission_variables.h"

#include "api/crd/rules.h"
#include "apiserver/admission/admission_review.h"
#include "apiserver/auth/authorizer.h"
#include "apiserver/extension/conversion.h"
#include "base/bytes.h"

namespace coracle::apiserver {

AdmissionVariables::AdmissionVariables(Parts& parts,
                                       Request& request,
                                       Inquiry inquiry,
                                       const Seen* seen)
    : parts_(parts),
      request_(request) {
  const bool whole = carries_object(request);
  if (seen == nullptr && whole && is_converted(*request.kind, *inquiry.as))
    inquiry.as = request.kind;  // only a conversion webhook could make the other version
  std::string text;
  json::Writer out(text);
  out.begin_object();
  write_attributes(out, request, inquiry);
  for (const char* name : {"object", "oldObject"}) {  // they are variables of their own
    out.key(name);
    out.null();
  }
  out.end_object();
  static_cast<void>(tree_.parse(text));
  if (seen != nullptr) {
    object_ = seen->object;
    old_ = seen->old;
  } else if (whole && inquiry.as == request.kind) {
    object_ = reviewed_object(request, inquiry.mutating, object_tree_);
    old_ = request.old;
  } else {
    if (object_tree_.parse(object_of(request, inquiry))) object_ = object_tree_.root();
    if (old_tree_.parse(old_object_of(request, inquiry))) old_ = old_tree_.root();
  }
  if (request.kind == &api::kNamespace || request.ns.empty()) return;
  const api::ObjectRef ns = parts.store.get(api::kNamespace, {}, request.ns);
  if (!ns) return;
  // apiserver pkg/admission/plugin/cel CreateNamespaceObject
  const json::Node shown = ns->parse(namespace_tree_);
  for (const char* name : {"kind", "apiVersion"})
    shown.remove(name);
  for (const char* name : {"managedFields", "ownerReferences"})
    shown["metadata"].remove(name);
}

void AdmissionVariables::bind(cel::Evaluation& evaluation, json::Node params) const {
  const Request& request = request_;
  evaluation.bind("object", evaluation.read(object_));
  evaluation.bind("oldObject", evaluation.read(old_));
  evaluation.bind("request", evaluation.read(tree_.root()));
  evaluation.bind("namespaceObject", evaluation.read(namespace_tree_.root()));
  evaluation.bind("params", evaluation.read(params));
  const Question asked = {std::string_view(),       request.group, request.resource,
                          request.subresource_text, request.ns,    reviewed_name(request)};
  evaluation.bind("authorizer", api::authorizer_value(evaluation, asked));
}

bool AdmissionVariables::allows(const Question& question, std::string& reason) {
  Attributes asked;
  asked.verb = question[kVerb];
  asked.group = question[kGroup];
  asked.resource = question[kResource];
  asked.subresource = question[kSubresource];
  asked.ns = question[kInNamespace];
  asked.name = question[kName];
  asked.path = question[kPath];
  User account;
  const std::string_view name = question[kUser];
  if (!name.empty()) {  // system:serviceaccount:NAMESPACE:NAME
    account.name = name;
    const std::string_view ns = name.substr(0, name.rfind(':'));
    account.groups = {"system:serviceaccounts",
                      join({"system:serviceaccounts:", ns.substr(ns.rfind(':') + 1)}),
                      "system:authenticated"};
  }
  Decision decision = parts_.authorizer.decide(name.empty() ? request_.user : account, asked);
  reason = std::move(decision.reason);
  return decision.allowed;
}

const Result<cel::Expression>& Expressions::operator[](std::string_view source) {
  constexpr size_t kOverheadBytes = 1024;
  auto known = parsed_.find(source.data());
  if (known == parsed_.end()) {
    known =
        parsed_.emplace(source.data(), cel::Expression::parse(source, api::kRuleFunctions)).first;
    bytes_ += kOverheadBytes + (known->second ? known->second->bytes() : source.size());
  }
  return known->second;
}

Result<bool> AdmissionVariables::hold(json::Node conditions,
                                      Expressions& expressions,
                                      json::Node params) {
  std::string problem;
  for (const json::Node condition : conditions) {
    const Result<cel::Expression>& expression = expressions[condition["expression"].string()];
    cel::Evaluation evaluation(cel::kCallCostMax, static_cast<api::AccessJudge*>(this));
    bind(evaluation, params);
    const cel::Value value =
        expression ? evaluation.run(*expression) : cel::error(expression.error().message);
    if (value.is_true()) continue;
    if (value.type == cel::Type::kBool) return false;
    if (problem.empty())
      problem = join({"match condition ", condition["name"].string(),
                      " failed: ", value.failed() ? value.text() : cel::kNoOverload});
  }
  if (problem.empty()) return true;
  return fail(Code::kInternal, std::move(problem));
}

}  // namespace coracle::apiserver
