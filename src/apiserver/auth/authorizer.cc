// SPDX-License-Identifier: GPL-2.0-or-later
#include "apiserver/auth/authorizer.h"

#include "api/credential_records.h"
#include "api/selector.h"
#include "apiserver/auth/node_authorizer.h"
#include "apiserver/auth/rbac.h"
#include "apiserver/format.h"
#include "base/bytes.h"
#include "image/api/image_access.h"

namespace coracle::apiserver {
namespace {

constexpr Rule kAnything[] = {{"*", "*", "*"}, {"*", "", "", "*"}};

constexpr Rule kScheduler[] = {
    {"get,list,watch", "*", "*"},
    {"create,patch,update", "-,events.k8s.io", "events"},
    {"create,get,update,patch", "coordination.k8s.io", "leases"},
    {"delete", "-", "pods"},
    {"create", "-", "bindings,pods/binding"},
    {"patch,update", "-", "pods/status"},
};
constexpr Rule kProxy[] = {
    {"get,list,watch", "-", "services,endpoints,nodes,namespaces,pods"},
    {"get,list,watch", "discovery.k8s.io", "endpointslices"},
    {"get,list,watch", "networking.k8s.io", "networkpolicies"},
    {"create,patch,update", "-,events.k8s.io", "events"},
};

constexpr Grant kGrants[] = {
    {"system:masters", kAnything, true},
    {"system:kube-controller-manager", kAnything},
    {"system:kube-scheduler", kScheduler},
    {"system:kube-proxy", kProxy},
};

bool path_matches(std::string_view patterns, std::string_view path) {
  for (std::string_view pattern : split(patterns, ',')) {
    if (pattern == "*" || pattern == path) return true;
    if (pattern.ends_with("/*") && path.starts_with(pattern.substr(0, pattern.size() - 1))) {
      return true;
    }
  }
  return false;
}

bool any_allows(std::span<const Rule> rules, const Attributes& asked) {
  for (const Rule& rule : rules) {
    if (rule_allows(rule, asked)) return true;
  }
  return false;
}

bool applies(const Grant& grant, const User& user) {
  return grant.is_group ? user.in(grant.subject) : user.name == grant.subject;
}

WordSet words_of(std::string_view set) {
  WordSet words;
  if (set.empty()) return words;
  for (std::string_view word : split(set, ','))
    words.add(word == "-" ? std::string_view() : word);
  return words;
}

PolicyRule policy_of(const Rule& rule) {
  return {words_of(rule.verbs),
          words_of(rule.groups),
          words_of(rule.resources),
          {},
          words_of(rule.paths)};
}

Error forbidden(const User& user, const Attributes& asked, std::string_view reason) {
  std::string text;
  if (asked.resource.empty()) {
    text = join(
        {"forbidden: User \"", user.name, "\" cannot ", asked.verb, " path \"", asked.path, "\""});
  } else {
    const std::string resource = qualified_resource(asked.group, asked.resource);
    std::string named = resource;
    if (!asked.name.empty()) named = join({resource, " \"", asked.name, "\""});
    const std::string sub =
        asked.subresource.empty() ? std::string() : join({"/", asked.subresource});
    const std::string where = asked.ns.empty() ? std::string("at the cluster scope")
                                               : join({"in the namespace \"", asked.ns, "\""});
    text =
        join({named, " is forbidden: User \"", user.name, "\" cannot ", asked.verb, " resource \"",
              asked.resource, sub, "\" in API group \"", asked.group, "\" ", where});
  }
  if (!reason.empty()) text += join({": ", reason});
  return fail(Code::kForbidden, text);
}

}  // namespace

bool rule_allows(const Rule& rule, const Attributes& asked) {
  if (!set_contains(rule.verbs, asked.verb)) return false;
  if (asked.resource.empty()) return path_matches(rule.paths, asked.path);
  if (rule.resources.empty()) return false;
  if (!set_contains(rule.groups, asked.group.empty() ? "-" : asked.group)) return false;
  if (asked.subresource.empty()) return set_contains(rule.resources, asked.resource);
  return set_contains(rule.resources, join({asked.resource, "/", asked.subresource}));
}

bool set_contains(std::string_view set, std::string_view word) {
  return set == "*" || has_word(set, ',', word);
}

std::vector<PolicyRule> Authorizer::rules_for(const User& user, std::string_view ns) const {
  std::vector<PolicyRule> all;
  for (const Grant& grant : kGrants) {
    if (!applies(grant, user)) continue;
    for (const Rule& rule : grant.rules)
      all.push_back(policy_of(rule));
  }
  const Rules held = rbac_.rules_for(user, ns);
  all.insert(all.end(), held.begin(), held.end());
  return all;
}

namespace {

// apiserver pkg/endpoints/request/requestinfo.go: a path is asked with the method in small letters,
// and a resource with a method that has no verb only by those who may do anything.
std::string_view verb_of(const Request& request) {
  const std::string_view method = request.http.method;
  constexpr std::string_view kMethods[][2] = {
      {"GET", "get"},     {"HEAD", "head"},     {"POST", "post"},       {"PUT", "put"},
      {"PATCH", "patch"}, {"DELETE", "delete"}, {"OPTIONS", "options"}, {"TRACE", "trace"}};
  for (const auto& [known, small] : kMethods) {
    if (method != known) continue;
    if (request.resource.empty()) return small;
    if (small != "options" && small != "trace") return verb_name(request.verb);
  }
  return method.empty() ? verb_name(request.verb) : std::string_view();  // none: in process
}

// A list or watch that selects one metadata.name is authorized as a read of that name, so that
// `resourceNames` covers it (requestinfo.go). Only where the selector is certain to be applied.
std::string selected_name(const Request& request, const Attributes& asked) {
  const bool lists = asked.verb == "list" || asked.verb == "watch";
  if (!lists || !asked.name.empty() || asked.fields.empty()) return {};
  if (request.kind == nullptr && !request.foreign) return {};
  // Of another API server's kind we only know the fields that every kind has.
  const api::Kind& kind = request.kind == nullptr ? api::kConfigMap : request.spoken();
  const Result<api::FieldSelector> selector = api::FieldSelector::parse(kind, asked.fields);
  return selector ? std::string(selector->required("metadata.name")) : std::string();
}

}  // namespace

Attributes attributes_of(const Request& request) {
  Attributes asked;
  asked.verb = verb_of(request);
  if (request.resource.empty()) {
    asked.path = request.http.path;
    return asked;
  }
  asked.group = request.group;
  asked.resource = request.resource;
  asked.subresource = request.subresource_text;
  asked.ns = request.ns;
  asked.name = request.name;
  // A namespace is in itself (apiserver pkg/endpoints/request/requestinfo.go): who has a Role there
  // may be allowed to read it.
  if (asked.resource == "namespaces" && asked.group.empty()) asked.ns = request.name;
  asked.fields = request.options.field_selector;
  asked.is_network_view = watches_network_view(request);
  return asked;
}

Decision Authorizer::decide(const User& user, const Attributes& attributes) const {
  // apiserver pkg/server/options: --authorization-always-allow-paths
  const std::string_view path = attributes.resource.empty() ? attributes.path : "";
  const bool is_health = path == "/healthz" || path == "/livez" || path == "/readyz";
  if (is_health && (attributes.verb == "get" || attributes.verb == "head")) return {true, {}};
  for (const Grant& grant : kGrants) {
    if (applies(grant, user) && any_allows(grant.rules, attributes)) return {true, {}};
  }
  if (const std::string_view node = user.node(); !node.empty()) {
    // The node that asks for this review cannot tell whether its client was revoked.
    if (attributes.group == api::kImageAccessGroup &&
        !api::check_node_certificate(state_, user.name, user.groups))
      return {};
    Decision decision = authorize_node(state_, node_pods_, node, attributes);
    if (decision.allowed || !rbac_.allows(user, attributes)) return decision;
  } else if (!rbac_.allows(user, attributes)) {
    return {false, rbac_.unusable_for(user, attributes.ns)};
  }
  return {true, {}};
}

bool Authorizer::allows_everything(const User& user) const {
  Attributes everything;
  everything.verb = everything.group = everything.resource = "*";
  return decide(user, everything).allowed;
}

Result<> Authorizer::authorize(const Request& request) const {
  Attributes asked = attributes_of(request);
  const std::string selected = selected_name(request, asked);
  if (!selected.empty()) asked.name = selected;
  const Decision decision = decide(request.user, asked);
  if (decision.allowed) return {};
  return forbidden(request.user, asked, decision.reason);
}

}  // namespace coracle::apiserver
