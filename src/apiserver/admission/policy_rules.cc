// SPDX-License-Identifier: GPL-2.0-or-later
// apiserver pkg/admission/plugin/policy/matching
#include "apiserver/admission/policy_rules.h"

#include "api/crd/custom_kinds.h"
#include "api/selector.h"
#include "apiserver/admission/admission_review.h"
#include "apiserver/extension/conversion.h"

namespace coracle::apiserver {
namespace {

bool lists(json::Node list, std::string_view word) {
  for (const json::Node each : list) {
    if (each.string() == "*" || each.string() == word) return true;
  }
  return false;
}

// "pods" means Pods alone, "pods/*" their subresources too, "*/*" everything.
bool lists_resource(json::Node list, std::string_view resource, std::string_view subresource) {
  for (const json::Node each : list) {
    const std::string_view text = each.string();
    const size_t slash = std::min(text.find('/'), text.size());
    const std::string_view main = text.substr(0, slash);
    const std::string_view sub = slash < text.size() ? text.substr(slash + 1) : std::string_view();
    if ((main == "*" || main == resource) && (sub == "*" || sub == subresource)) return true;
  }
  return false;
}

bool names(json::Node rules,
           const Request& request,
           std::string_view operation,
           const api::Kind& kind) {
  for (const json::Node rule : rules) {
    const std::string_view scope = rule["scope"].string("*");
    if (scope != "*" && (scope == "Namespaced") != kind.namespaced) continue;
    if (rule["resourceNames"].size() > 0 && !lists(rule["resourceNames"], reviewed_name(request)))
      continue;
    if (lists(rule["operations"], operation) && lists(rule["apiGroups"], kind.group) &&
        lists(rule["apiVersions"], kind.version) &&
        lists_resource(rule["resources"], kind.plural, request.subresource_text))
      return true;
  }
  return false;
}

bool selects_all(json::Node selector) {
  return selector && !selector["matchLabels"].first() && !selector["matchExpressions"].first();
}

bool selects(json::Node selector, json::Node object) {
  return api::LabelSelector::selects(selector, object["metadata"]["labels"]);
}

// Of a Namespace its own labels count; other cluster-scoped objects are never left out.
bool selects_namespace(Parts& parts, const Request& request, json::Node match) {
  const json::Node selector = match["namespaceSelector"];
  if (selects_all(selector)) return true;
  if (request.kind == &api::kNamespace)
    return selects(selector, request.object ? request.object : request.old);
  const api::ObjectRef ns = parts.store.get(api::kNamespace, {}, request.ns);
  json::Tree tree;
  return !ns || selects(selector, ns->parse(tree));
}

bool selects_object(const Request& request, json::Node match) {
  const json::Node selector = match["objectSelector"];
  if (selects_all(selector)) return true;
  if (request.connects()) return false;  // options have no labels
  if (!carries_object(request)) {
    const bool scales = request.subresource == api::Subresource::kScale;
    return selects(selector, scales ? json::Node() : request.body);
  }
  for (const json::Node object : {request.object, request.old}) {
    if (object && selects(selector, object)) return true;
  }
  return false;
}

bool names_any(json::Node match, std::string_view list, const Request& request) {
  const bool exact = match["matchPolicy"].string() == "Exact";
  return version_named(match[list], request, operation_of(request), exact) != nullptr;
}

}  // namespace

const api::Kind* version_named(json::Node rules,
                               const Request& request,
                               std::string_view operation,
                               bool exact) {
  const api::Kind& spoken = requested_resource(request);
  if (names(rules, request, operation, spoken)) return &spoken;
  if (exact || request.kind == nullptr || spoken.plural != request.kind->plural) return nullptr;
  if (names(rules, request, operation, *request.kind)) return request.kind;
  for (const api::Kind* twin : api::twin_kinds()) {
    if (twin->stored_as == request.kind && names(rules, request, operation, *twin)) return twin;
  }
  for (const api::CustomKind* version :
       api::custom_versions(request.kind->group, request.kind->plural)) {
    if (version->served && api::same_resource(*version, *request.kind) &&
        names(rules, request, operation, *version))
      return version;
  }
  return nullptr;
}

bool is_selected(Parts& parts, const Request& request, json::Node match) {
  return selects_object(request, match) && selects_namespace(parts, request, match);
}

bool is_matched(Parts& parts, const Request& request, json::Node match) {
  const bool any = match["resourceRules"].size() == 0;
  return (any || names_any(match, "resourceRules", request)) &&
         !names_any(match, "excludeResourceRules", request) && is_selected(parts, request, match);
}

const api::Kind* version_matched(const Request& request, json::Node match) {
  return version_named(match["resourceRules"], request, operation_of(request),
                       match["matchPolicy"].string() == "Exact");
}

const api::Kind* version_to_make(const Request& request, json::Node spec) {
  if (request.kind == nullptr || !request.kind->is_custom || !carries_object(request))
    return nullptr;
  const api::Kind* as = version_matched(request, spec["matchConstraints"]);
  return as != nullptr && is_converted(*request.kind, *as) ? as : nullptr;
}

}  // namespace coracle::apiserver
