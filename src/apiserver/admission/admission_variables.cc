// SPDX-License-Identifier: GPL-2.0-or-later
#include "apiserver/admission/admission_variables.h"

#include "api/crd/rules.h"
#include "apiserver/admission/admission_review.h"
#include "apiserver/auth/authorizer.h"
#include "apiserver/resources/scale.h"
#include "base/bytes.h"

namespace coracle::apiserver {
json::Node stream_options(Request& request) {
  using Name = api::Subresource;
  const std::string_view kind = request.target == Target::kProxy       ? "ProxyOptions"
                                : request.subresource == Name::kExec   ? "ExecOptions"
                                : request.subresource == Name::kAttach ? "AttachOptions"
                                                                       : "PortForwardOptions";
  const json::Node options = request.body_tree.make_object();
  options.set("kind", std::string_view(join({request.kind->name, kind})));
  options.set("apiVersion", "v1");
  if (request.target == Target::kProxy) return options;  // the query is for who is behind it
  for (const auto& [name, value] : http::parse_query(request.http.query)) {
    if (name == "command") {
      options.array(name).append(std::string_view(value));
    } else if (name == "ports") {
      options.array(name).append(static_cast<int64_t>(parse_unsigned(value).value_or(0)));
    } else if (name == "container") {
      options.set(name, std::string_view(value));
    } else {
      options.set(name, value == "true" || value == "1");
    }
  }
  return options;
}

std::string_view operation_judged(const Request& request) {
  if (request.connects()) return "CONNECT";
  return operation_of(request);
}

AdmissionVariables::AdmissionVariables(Parts& parts,
                                       const Request& request,
                                       std::string_view operation,
                                       const Seen* seen)
    : parts_(parts),
      request_(request),
      object_(request.object),
      old_(request.old) {
  const Inquiry inquiry{{}, operation, seen == nullptr ? &request.spoken() : seen->kind};
  std::string text;
  json::Writer out(text);
  out.begin_object();
  write_attributes(out, request, inquiry);
  out.end_object();
  static_cast<void>(tree_.parse(text));
  if (request.subresource == api::Subresource::kScale) {
    const Result<std::string> scale = object_of(parts, request, inquiry);
    if (scale && object_tree_.parse(*scale)) object_ = object_tree_.root();
    if (old_tree_.parse(show_scale(parts, request, request.stored).text)) old_ = old_tree_.root();
  } else if (!carries_object(request)) {  // options of a stream, an Eviction, a Binding
    object_ = request.body;
    old_ = {};
  }
  if (operation == "DELETE") {
    object_ = {};
    if (request.stored) old_ = request.stored->parse(old_tree_);
  }
  if (seen != nullptr) {
    object_ = seen->object;
    old_ = seen->old;
  }
  const bool itself = request.kind == &api::kNamespace;
  if (itself || request.ns.empty()) return;
  if (const api::ObjectRef ns = parts.store.get(api::kNamespace, {}, request.ns); ns)
    ns->parse(namespace_tree_);
}

void AdmissionVariables::bind(cel::Evaluation& evaluation, json::Node params) const {
  const Request& request = request_;
  evaluation.bind("object", evaluation.read(object_));
  evaluation.bind("oldObject", evaluation.read(old_));
  evaluation.bind("request", evaluation.read(tree_.root()));
  evaluation.bind("namespaceObject", evaluation.read(namespace_tree_.root()));
  evaluation.bind("params", evaluation.read(params));
  const Question asked = {std::string_view(),       request.group, request.resource,
                          request.subresource_text, request.ns,    request.name};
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
  auto known = parsed_.find(source.data());
  if (known == parsed_.end())
    known =
        parsed_.emplace(source.data(), cel::Expression::parse(source, api::kRuleFunctions)).first;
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
