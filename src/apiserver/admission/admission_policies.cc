// SPDX-License-Identifier: GPL-2.0-or-later
#include "apiserver/admission/admission_policies.h"

#include <algorithm>
#include <optional>

#include "api/apply/apply.h"
#include "api/crd/custom_kinds.h"
#include "api/crd/rules.h"
#include "api/guards.h"
#include "api/kinds/admissionregistration/admission_policy.h"
#include "api/kinds/checks.h"
#include "api/quarantine/quarantine.h"
#include "api/schema/processing.h"
#include "api/selector.h"
#include "api/skim.h"
#include "apiserver/admission/admission.h"
#include "apiserver/admission/admission_review.h"
#include "apiserver/admission/admission_variables.h"
#include "apiserver/admission/policy_rules.h"
#include "apiserver/extension/conversion.h"
#include "apiserver/request_memory.h"
#include "base/bytes.h"
#include "base/error_reason.h"
#include "base/search.h"
#include "json/merge.h"
#include "json/writer.h"

namespace coracle::apiserver {
namespace {

// What expressions see of a request as it is at the moment.
class Scene {
  AdmissionVariables variables_;

 public:
  struct Subject {
    Parts& parts;
    Request& request;
    const Inquiry& inquiry;
    const Seen* seen;
  };
  Scene(const Subject& subject, json::Node params, Expressions& expressions)
      : variables_(subject.parts, subject.request, subject.inquiry, subject.seen),
        evaluation(cel::kObjectCostMax, static_cast<api::AccessJudge*>(&variables_)),
        params_(params),
        expressions_(expressions) {
    variables_.bind(evaluation, params);
  }

  json::Node object() const { return variables_.object(); }

  Result<bool> hold(json::Node conditions) {
    return variables_.hold(conditions, expressions_, params_);
  }

  cel::Value run(std::string_view source) {
    const Result<cel::Expression>& expression = expressions_[source];
    if (!expression) return evaluation.fail({expression.error().message});
    return evaluation.run(*expression);
  }

  // One after the other: each may use those before it. One that fails does so where it is used.
  void define(json::Node variables) {
    cel::Value* const items = evaluation.make(2 * variables.size());
    cel::Value map = cel::list(items, 0);
    map.type = cel::Type::kMap;
    evaluation.bind("variables", map);
    for (const json::Node variable : variables) {
      if (items == nullptr) return;
      items[map.size++] = cel::text(variable["name"].string());
      items[map.size++] = run(variable["expression"].string());
      evaluation.bind("variables", map);
    }
  }

  cel::Evaluation evaluation;

 private:
  const json::Node params_;
  Expressions& expressions_;
};

std::string name_of(json::Node object) {
  const json::Node metadata = object["metadata"];
  return join({metadata["namespace"].string(), "/", metadata["name"].string()});
}

// False if the binding only warns or audits.
}  // namespace

// One policy in force and one request.
class AdmissionPolicies::Judgement {
 public:
  Judgement(Parts& parts, Request& request, const Seen* seen)
      : parts_(parts),
        request_(request),
        seen_(seen) {}

  void run(const BoundPolicy& policy, bool again) {
    policy_ = policy.parsed->object->name();
    binding_ = policy.binding->name();
    changes_ = &policy.parsed->object->kind() == &api::kMutatingAdmissionPolicy;
    again_ = again;
    spec_ = policy.parsed->spec;
    bound_ = policy.bound;
    expressions_ = &policy.parsed->expressions;
    const api::Kind* other = changes_ ? nullptr : version_to_make(request_, spec_);
    if (other != (seen_ == nullptr ? nullptr : seen_->kind)) return;
    const json::Node also = bound_["matchResources"];
    if (!is_matched(parts_, request_, spec_["matchConstraints"]) ||
        (also && !is_matched(parts_, request_, also)))
      return;
    if (!has_memory()) return;
    inquiry_ = {
        {}, operation_of(request_), version_matched(request_, spec_["matchConstraints"]), changes_};
    if (inquiry_.as == nullptr) inquiry_.as = &requested_resource(request_);
    if (changes_ && is_converted(*request_.kind, *inquiry_.as)) inquiry_.as = request_.kind;
    const json::Node ref = bound_["paramRef"];
    if (!spec_["paramKind"] || !ref) return evaluate({});
    const Result<std::vector<api::ObjectRef>> params = find_params(ref);
    if (!params)
      return changes_ ? deny(params.error().message, {}) : refuse(params.error().message, {});
    for (const api::ObjectRef& each : *params) {
      json::Tree tree;
      evaluate(each->parse(tree));
    }
    if (!params->empty() || ref["parameterNotFoundAction"].string() == "Allow" || !strict()) return;
    deny(
        "failed to configure binding: no params found for policy binding with `Deny` "
        "parameterNotFoundAction",
        {});
  }

  Result<> outcome() {
    if (denied_) return std::move(*denied_);
    return {};
  }

 private:
  bool strict() const { return spec_["failurePolicy"].string() != "Ignore"; }

  // Without it the request fails whatever the failurePolicy, or a large object would pass
  // unchecked.
  bool has_memory() {
    Result<> fits = check_memory(parts_, request_, changes_ ? kMutatingCopies : kValidatingCopies);
    if (fits) return true;
    if (!denied_) denied_ = std::move(fits).error();
    return false;
  }

  Result<std::vector<api::ObjectRef>> find_params(json::Node ref) const {
    std::vector<api::ObjectRef> found;
    const json::Node wanted = spec_["paramKind"];
    const api::Kind* const kind =
        api::find_kind_by_name(wanted["apiVersion"].string(), wanted["kind"].string());
    if (kind == nullptr) return found;
    std::string_view ns = ref["namespace"].string();
    if (ns.empty()) ns = request_.ns;
    if (!kind->namespaced) ns = {};
    if (const std::string_view name = ref["name"].string(); !name.empty()) {
      if (api::ObjectRef one = TRY(api::find_guard(parts_.store, *kind, ns, name)); one)
        found.push_back(std::move(one));
      return found;
    }
    const auto select = [&](const api::ObjectRef& object) {
      json::Tree tree;
      const json::Node labels = api::parse_part(*object, {"metadata", "labels"}, tree);
      if (api::LabelSelector::selects(ref["selector"], labels)) found.push_back(object);
    };
    TRY(api::for_each_guard(parts_.store, *kind, ns, select));
    return found;
  }

  // In the second round only who was asked in the first and wants to hear of changes.
  bool is_due(json::Node params) {
    std::string own = join({"policy ", policy_, "/", binding_, "/", name_of(params)});
    if (again_) return find_hearer(request_, own) != nullptr;
    if (spec_["reinvocationPolicy"].string() == "IfNeeded")
      request_.hearers.push_back({std::move(own)});
    return true;
  }

  void evaluate(json::Node params) {
    Scene scene({parts_, request_, inquiry_, seen_}, params, *expressions_);
    const Result<bool> applies = scene.hold(spec_["matchConditions"]);
    if (!applies) return fail(applies.error().message);
    if (!*applies || (changes_ && !is_due(params))) return;
    for (const json::Node mutation : spec_["mutations"]) {
      if (!has_memory()) return;  // The one before may have enlarged the object.
      mutate(mutation, params);
    }
    if (changes_) return;
    scene.define(spec_["variables"]);
    int64_t index = 0;
    for (const json::Node validation : spec_["validations"]) {
      const std::string_view expression = validation["expression"].string();
      index_ = index++;
      const cel::Value value = scene.run(expression);
      if (value.is_true()) continue;
      if (value.type == cel::Type::kBool) {
        const std::string_view source = validation["messageExpression"].string();
        const cel::Value said = source.empty() ? cel::Value() : scene.run(source);
        refuse(api::failure_message(said, validation, "failed expression: ", expression),
               validation["reason"].string());
      } else {
        fail_expression(expression, value);
      }
    }
    for (const json::Node each : spec_["auditAnnotations"])
      annotate(scene, each);
  }

  // Only texts are told; a null is none.
  void annotate(Scene& scene, json::Node annotation) {
    constexpr size_t kValueBytesMax = 10 * 1024;
    const std::string_view source = annotation["valueExpression"].string();
    const cel::Value value = scene.run(source);
    if (value.type == cel::Type::kNull) return;
    if (value.type != cel::Type::kString) return fail_expression(source, value);
    const std::string key = join({policy_, "/", annotation["key"].string()});
    const std::string_view text = value.text().substr(0, kValueBytesMax);
    std::string& told = request_.annotation(key);
    if (told != text) told += join({told.empty() ? "" : ", ", text});
  }

  void mutate(json::Node mutation, json::Node params) {
    Scene scene({parts_, request_, inquiry_, nullptr}, params, *expressions_);
    scene.define(spec_["variables"]);
    const bool patch = mutation["patchType"].string() == "JSONPatch";
    const std::string_view source =
        mutation[patch ? "jsonPatch" : "applyConfiguration"]["expression"].string();
    const cel::Value made = scene.run(source);
    if (made.failed()) return fail_expression(source, made);
    std::string text;
    cel::write_json(scene.evaluation, made, text);
    if (const Result<> changed = change(scene.object(), patch, text); !changed)
      fail(changed.error().message);
  }

  // Removes the unknown fields from `applied`, and names the first.
  Result<> check_declared(const api::FieldType& type, json::Node applied) const {
    const std::vector<std::string> unknown =
        TRY(carries_object(request_) ? api::check_fields(*inquiry_.as, applied)
                                     : api::check_fields(*type.message, applied));
    if (unknown.empty()) return {};
    const std::string_view text = unknown.front();  // unknown field "spec.foo"
    const size_t begin = text.find('"') + 1;
    return coracle::fail(Code::kInvalid, join({".", text.substr(begin, text.size() - begin - 1),
                                               ": field not declared in schema"}));
  }

  Result<> change(json::Node shown, bool patch, std::string_view text) {
    json::Tree tree;
    json::Tree given;
    const json::Node object = tree.make_root(shown);
    const json::Node changes = TRY(given.parse(text));
    if (patch) {
      Result<> done = json::json_patch(object, changes);
      // What fails its own test is not to be applied.
      if (!done && has_reason(done.error(), kPatchTestFailed)) return {};
      TRY(std::move(done).with("JSON Patch"));
    } else {
      const api::FieldType type = reviewed_type(request_, *inquiry_.as);
      TRY(check_declared(type, given.detached(changes))
              .with("error applying patch: failed to convert patch object to typed object"));
      const std::string whole = api::list_atomics(type, changes);
      if (!whole.empty()) {
        return coracle::fail(Code::kInvalid,
                             join({"error applying patch: invalid ApplyConfiguration: may not "
                                   "mutate atomic arrays, maps or structs: ",
                                   whole}));
      }
      Arena arena;
      TRY(api::fields_applied(arena, type, changes).with("error applying patch"));
      api::merge_applied(type, object, changes);
    }
    if (json::equal(object, shown)) return {};
    // An object that cannot be taken fails the request, whatever the failurePolicy.
    Result<bool> changed = take_patched(request_, {object, *inquiry_.as, patch});
    if (changed && *changed) request_.patched = true;
    if (!changed && !denied_) denied_ = std::move(changed).error();
    return {};
  }

  void fail_expression(std::string_view source, const cel::Value& value) {
    fail(join({"expression '", source,
               "' resulted in error: ", value.failed() ? value.text() : cel::kNoOverload}));
  }

  void fail(const std::string& why) {
    if (!strict()) return;
    if (changes_) return deny(why, {});
    refuse(why, {});
  }

  // As the binding says.
  void refuse(const std::string& why, std::string_view reason) {
    for (const json::Node action : bound_["validationActions"]) {
      if (action.string() == "Deny") deny(why, reason);
      if (action.string() == "Warn")
        request_.warnings.push_back(join({"Validation failed for ValidatingAdmissionPolicy '",
                                          policy_, "' with binding '", binding_, "': ", why}));
      if (action.string() == "Audit") note_failure(why);
    }
  }

  // The first one is told in whole (apiserver
  // pkg/admission/plugin/policy/validating/dispatcher.go).
  void note_failure(const std::string& why) {
    std::string& told =
        request_.annotation("validation.policy.admission.k8s.io/validation_failure");
    if (!told.empty()) return;
    json::Writer out(told);
    out.begin_array();
    out.begin_object();
    out.member("message", std::string_view(why));
    out.member("policy", policy_);
    out.member("binding", binding_);
    out.member("expressionIndex", index_);
    out.key("validationActions");
    out.raw(json::write(bound_["validationActions"]));
    out.end_object();
    out.end_array();
  }

  void deny(const std::string& why, std::string_view reason) {
    if (denied_) return;
    const std::string whole =
        join({changes_ ? "policy" : "ValidatingAdmissionPolicy", " '", policy_, "' with binding '",
              binding_, "' denied request: ", why});
    Error error = forbidden(request_, whole);
    error.code = reason == "Forbidden"               ? Code::kForbidden
                 : reason == "Unauthorized"          ? Code::kUnauthorized
                 : reason == "RequestEntityTooLarge" ? Code::kTooLarge
                                                     : Code::kInvalid;
    error.causes.push_back({{}, whole, {}});
    denied_ = std::move(error);
  }

  Parts& parts_;
  Request& request_;
  const Seen* const seen_;
  bool changes_ = false;  // the policy is a mutating one
  bool again_ = false;
  Inquiry inquiry_;
  std::string_view policy_;
  std::string_view binding_;
  int64_t index_ = 0;  // of the validation at hand
  json::Node spec_;
  json::Node bound_;
  Expressions* expressions_ = nullptr;
  std::optional<Error> denied_;
};

AdmissionPolicies::AdmissionPolicies(store::Store& store)
    : store_(store),
      validating_(store, api::kValidatingAdmissionPolicy, api::kValidatingAdmissionPolicyBinding),
      mutating_(store, api::kMutatingAdmissionPolicy, api::kMutatingAdmissionPolicyBinding) {}

void AdmissionPolicies::start() {
  validating_.read_all();
  mutating_.read_all();
  subscription_ += store_.subscribe({this, &AdmissionPolicies::on_change});
}

void AdmissionPolicies::on_change(const api::Change& change) {
  validating_.see(change);
  mutating_.see(change);
}

Result<> AdmissionPolicies::check_usable() {
  TRY(validating_.check_usable());
  return mutating_.check_usable();
}

Result<> AdmissionPolicies::apply(Parts& parts, Request& request, const Terms& terms) const {
  if (terms.policies.in_force().empty() || request.target == Target::kReview) return {};
  // Nobody may lock themselves out.
  if (request.group == "admissionregistration.k8s.io" &&
      request.resource.find("admissionpolic") != std::string::npos)
    return {};
  Judgement judgement(parts, request, terms.seen);
  // A parsed expression takes many times its text. Those beyond this are parsed for each request.
  const size_t cached_bytes_max = parts.budget.memory.capacity() / 8;
  size_t cached_bytes = 0;
  std::set<const Expressions*> cached;
  for (const auto& [name, policy] : terms.policies.in_force()) {
    judgement.run(policy, terms.again);
    Expressions& expressions = policy.parsed->expressions;
    if (cached_bytes + expressions.bytes() > cached_bytes_max) expressions = {};
    if (expressions.bytes() > 0 && cached.insert(&expressions).second)
      cached_bytes += expressions.bytes();
  }
  return judgement.outcome();
}

// The versions of a custom resource that policies know and only a webhook can make.
std::vector<const api::Kind*> AdmissionPolicies::versions_to_make(const Request& request) const {
  std::vector<const api::Kind*> versions;
  for (const auto& [name, policy] : validating_.in_force()) {
    const api::Kind* as = version_to_make(request, policy.parsed->spec);
    if (as != nullptr && std::ranges::find(versions, as) == versions.end()) versions.push_back(as);
  }
  return versions;
}

Result<> AdmissionPolicies::judge(Parts& parts, Request& request) const {
  return apply(parts, request, {validating_});
}

Result<> AdmissionPolicies::mutate(Parts& parts, Request& request, bool again) const {
  return apply(parts, request, {mutating_, again});
}

}  // namespace coracle::apiserver
