// SPDX-License-Identifier: GPL-2.0-or-later
// FlowSchema and PriorityLevelConfiguration. They are stored for clients that bring them; requests
// are judged by the limits of the server (apiserver, http).
#include "api/kind.h"
#include "api/kinds/cells.h"
#include "api/kinds/checks.h"
#include "api/kinds/members.h"
#include "api/meta.h"
#include "base/bytes.h"

namespace coracle::api {
namespace {

constexpr std::string_view kExempt = "exempt";  // the only ones that may be exempt

void is_percent(json::Node value, std::string_view path, Errors& errors) {
  if (value.integer() < 0 || value.integer() > 100)
    errors.invalid(path, value, "must be between 0 and 100, inclusive");
}

void is_count(json::Node value, std::string_view path, Errors& errors) {
  if (value.integer() < 0) errors.invalid(path, value, "must be a non-negative integer");
}

void is_precedence(json::Node value, std::string_view path, Errors& errors) {
  if (value.integer() < 1 || value.integer() > 10000)
    errors.invalid(path, value, "must be between 1 and 10000");
}

void is_positive(json::Node value, std::string_view path, Errors& errors) {
  if (value.integer() <= 0) errors.invalid(path, value, "must be positive");
}

void require_type(const Members& condition) {
  condition.require("type");
}

// Of both kinds.
constexpr Field kConditionFields[] = {
    text("type", 1),   text("status", 2),  time("lastTransitionTime", 3),
    text("reason", 4), text("message", 5),
};
constexpr Message kFlowCondition =
    Message{"io.k8s.api.flowcontrol.v1.FlowSchemaCondition", kConditionFields}.with_strict_rules(
        require_type);
constexpr Message kLevelCondition =
    Message{"io.k8s.api.flowcontrol.v1.PriorityLevelConfigurationCondition", kConditionFields}
        .with_strict_rules(require_type);

void check_priority_level_configuration_reference(const Members& of) {
  of.check("name", check_subdomain_name);
}

constexpr Field kNameField[] = {text("name", 1).required()};
constexpr Message kUserSubject{"io.k8s.api.flowcontrol.v1.UserSubject", kNameField};
constexpr Message kGroupSubject{"io.k8s.api.flowcontrol.v1.GroupSubject", kNameField};
constexpr Message kLevelReference =
    Message{"io.k8s.api.flowcontrol.v1.PriorityLevelConfigurationReference", kNameField}
        .with_strict_rules(check_priority_level_configuration_reference);

void check_name_or_wildcard(json::Node name, std::string_view path, Errors& errors) {
  if (name.string() != "*") check_subdomain_name(name, path, errors);
}

void check_service_account_subject(const Members& of) {
  of.check("name", check_name_or_wildcard);
  of.check("namespace", check_label_name);
}

constexpr Field kAccountSubjectFields[] = {
    text("namespace", 1).required(),
    text("name", 2).required(),
};
constexpr Message kAccountSubject =
    Message{"io.k8s.api.flowcontrol.v1.ServiceAccountSubject", kAccountSubjectFields}
        .with_strict_rules(check_service_account_subject);

constexpr Field kSubjectFields[] = {
    text("kind", 1).required().one_of("Group|ServiceAccount|User"),
    object("user", 2, kUserSubject),
    object("group", 3, kGroupSubject),
    object("serviceAccount", 4, kAccountSubject),
};
constexpr Message kSubject{"io.k8s.api.flowcontrol.v1.Subject", kSubjectFields};

void check_flow_verbs(const Members& rule) {
  rule.one_of("verbs", "*|create|delete|deletecollection|get|list|patch|proxy|update|watch");
}

void check_resource_policy_rule(const Members& of) {
  check_flow_verbs(of);
  of.check("namespaces", check_name_or_wildcard);
}

constexpr Field kResourceRuleFields[] = {
    list_of("verbs", 1, Type::kString).set().required(),
    list_of("apiGroups", 2, Type::kString).set().required(),
    list_of("resources", 3, Type::kString).set().required(),
    boolean("clusterScope", 4).or_zero(),
    list_of("namespaces", 5, Type::kString).set(),
};
constexpr Message kResourceRule =
    Message{"io.k8s.api.flowcontrol.v1.ResourcePolicyRule", kResourceRuleFields}.with_strict_rules(
        check_resource_policy_rule);

void check_flow_url(json::Node url, std::string_view path, Errors& errors) {
  if (url.string() != "*" && !url.string().starts_with('/'))
    errors.invalid(path, url, "must start with slash");
}

void check_non_resource_policy_rule(const Members& of) {
  check_flow_verbs(of);
  of.check("nonResourceURLs", check_flow_url);
}

constexpr Field kOtherRuleFields[] = {
    list_of("verbs", 1, Type::kString).set().required(),
    list_of("nonResourceURLs", 6, Type::kString).set().required(),
};
constexpr Message kOtherRule =
    Message{"io.k8s.api.flowcontrol.v1.NonResourcePolicyRule", kOtherRuleFields}.with_strict_rules(
        check_non_resource_policy_rule);

constexpr Field kRulesFields[] = {
    list("subjects", 1, kSubject).required(),
    list("resourceRules", 2, kResourceRule),
    list("nonResourceRules", 3, kOtherRule),
};
constexpr Message kRules{"io.k8s.api.flowcontrol.v1.PolicyRulesWithSubjects", kRulesFields};

constexpr Field kDistinguisherFields[] = {
    text("type", 1).required().one_of("ByNamespace|ByUser"),
};
constexpr Message kDistinguisher{"io.k8s.api.flowcontrol.v1.FlowDistinguisherMethod",
                                 kDistinguisherFields};

constexpr Field kFlowSpecFields[] = {
    object("priorityLevelConfiguration", 1, kLevelReference).listed(),
    int32("matchingPrecedence", 2).or_zero().otherwise("1000").must(is_precedence),
    object("distinguisherMethod", 3, kDistinguisher),
    list("rules", 4, kRules),
};
constexpr Message kFlowSpec{"io.k8s.api.flowcontrol.v1.FlowSchemaSpec", kFlowSpecFields};

constexpr Field kFlowStatusFields[] = {list("conditions", 1, kFlowCondition).keyed_by("type")};
constexpr Message kFlowStatus{"io.k8s.api.flowcontrol.v1.FlowSchemaStatus", kFlowStatusFields};

constexpr Field kFlowFields[] = {
    kKindField,
    kApiVersionField,
    kMetadataField,
    object("spec", 2, kFlowSpec).about("Which requests, and how they rank."),
    object("status", 3, kFlowStatus).about("Its current state."),
};
constexpr Message kFlowMessage{
    "io.k8s.api.flowcontrol.v1.FlowSchema", kFlowFields,
    "FlowSchema ranks requests to the API. It is stored; Coracle has limits of its own."};

constexpr Field kQueuingFields[] = {
    int32("queues", 1).or_zero().otherwise("64").must(is_positive),
    int32("handSize", 2).or_zero().otherwise("8").must(is_positive),
    int32("queueLengthLimit", 3).or_zero().otherwise("50").must(is_positive),
};
constexpr Message kQueuing{"io.k8s.api.flowcontrol.v1.QueuingConfiguration", kQueuingFields};

constexpr Field kLimitResponseFields[] = {
    text("type", 1).required().one_of("Queue|Reject"),
    object("queuing", 2, kQueuing),
};
constexpr Message kLimitResponse{"io.k8s.api.flowcontrol.v1.LimitResponse", kLimitResponseFields};

constexpr Field kLimitedFields[] = {
    int32("nominalConcurrencyShares", 1).otherwise("30").must(is_count),
    object("limitResponse", 2, kLimitResponse),
    int32("lendablePercent", 3).otherwise("0").must(is_percent),
    int32("borrowingLimitPercent", 4).must(is_count),
};
constexpr Message kLimited{"io.k8s.api.flowcontrol.v1.LimitedPriorityLevelConfiguration",
                           kLimitedFields};

constexpr Field kExemptFields[] = {
    int32("nominalConcurrencyShares", 1).otherwise("0").must(is_count),
    int32("lendablePercent", 2).otherwise("0").must(is_percent),
};
constexpr Message kExemptMessage{"io.k8s.api.flowcontrol.v1.ExemptPriorityLevelConfiguration",
                                 kExemptFields};

constexpr Field kLevelSpecFields[] = {
    text("type", 1).required().one_of("Exempt|Limited"),
    object("limited", 2, kLimited),
    object("exempt", 3, kExemptMessage),
};
constexpr Message kLevelSpec{"io.k8s.api.flowcontrol.v1.PriorityLevelConfigurationSpec",
                             kLevelSpecFields};

constexpr Field kLevelStatusFields[] = {list("conditions", 1, kLevelCondition).keyed_by("type")};
constexpr Message kLevelStatus{"io.k8s.api.flowcontrol.v1.PriorityLevelConfigurationStatus",
                               kLevelStatusFields};

constexpr Field kLevelFields[] = {
    kKindField,
    kApiVersionField,
    kMetadataField,
    object("spec", 2, kLevelSpec).about("How many requests at once, and what of the others."),
    object("status", 3, kLevelStatus).about("Its current state."),
};
constexpr Message kLevelMessage{
    "io.k8s.api.flowcontrol.v1.PriorityLevelConfiguration", kLevelFields,
    "PriorityLevelConfiguration limits requests of one rank. It is stored; Coracle has limits of "
    "its own."};

void distinguisher_cell(json::Node flow, Wall, json::Writer& out) {
  out.value(flow["spec"]["distinguisherMethod"]["type"].string("<none>"));
}

void missing_cell(json::Node flow, Wall, json::Writer& out) {
  for (const json::Node each : flow["status"]["conditions"]) {
    if (each["type"].string() == "Dangling") return out.value(each["status"].string());
  }
  out.value("?");
}

constexpr Column kFlowColumns[] = {
    text_column("PriorityLevel", text_at<"spec.priorityLevelConfiguration.name">),
    text_column("MatchingPrecedence", number_at<"spec.matchingPrecedence">),
    text_column("DistinguisherMethod", distinguisher_cell),
    kAgeColumn,
    text_column("MissingPL", missing_cell),
};

void number_or_none(json::Node number, json::Writer& out) {
  if (!number) return out.value("<none>");
  out.value(number.integer());
}
template <PathText kPath>
void limit_at(json::Node level, Wall, json::Writer& out) {
  number_or_none(at_path(level["spec"]["limited"], kPath.text), out);
}

constexpr Column kLevelColumns[] = {
    text_column("Type", text_at<"spec.type">),
    text_column("NominalConcurrencyShares", limit_at<"nominalConcurrencyShares">),
    text_column("Queues", limit_at<"limitResponse.queuing.queues">),
    text_column("HandSize", limit_at<"limitResponse.queuing.handSize">),
    text_column("QueueLengthLimit", limit_at<"limitResponse.queuing.queueLengthLimit">),
    kAgeColumn,
};

// The texts are those of kubernetes pkg/apis/flowcontrol/validation.
// Who it is about is one of three, named by `kind`.
void check_subject(json::Node subject, const std::string& path, Errors& errors) {
  constexpr std::pair<const char*, const char*> kMembers[] = {
      {"User", "user"}, {"Group", "group"}, {"ServiceAccount", "serviceAccount"}};
  for (const auto& [kind, member] : kMembers) {
    const bool meant = subject["kind"].string() == kind;
    if (meant == static_cast<bool>(subject[member])) continue;
    const std::string_view is =
        meant ? " is required when subject kind is '" : " is forbidden when subject kind is not '";
    const std::string why = join({member, is, kind, "'"});
    const std::string at = field(path, member);
    meant ? errors.required(at, why) : errors.forbidden(at, why);
  }
}

// '*' stands alone.
void check_policy_rule(json::Node rule, const std::string& path, Errors& errors) {
  constexpr std::pair<const char*, const char*> kLists[] = {
      {"verbs", "verbs"},
      {"apiGroups", "api groups"},
      {"resources", "resources"},
      {"namespaces", "namespaces"},
      {"nonResourceURLs", "non-resource URLs"}};
  for (const auto& [name, others] : kLists) {
    for (const json::Node word : rule[name]) {
      if (word.string() == "*" && rule[name].size() > 1) {
        errors.invalid(field(path, name), rule[name],
                       join({"if '*' is present, must not specify other ", others}));
      }
    }
  }
  if (rule["resources"] && !rule["clusterScope"].boolean() && rule["namespaces"].size() == 0) {
    errors.required(field(path, "namespaces"),
                    "resource rules that are not cluster scoped must supply at least one "
                    "namespace");
  }
}

void check_policy_rules(json::Node rules, std::string_view path, Errors& errors) {
  size_t index = 0;
  for (const json::Node subject : rules["subjects"])
    check_subject(subject, item(field(path, "subjects"), index++), errors);
  if (rules["resourceRules"].size() + rules["nonResourceRules"].size() == 0)
    errors.required(path, "at least one of resourceRules and nonResourceRules has to be non-empty");
  for (const char* list : {"resourceRules", "nonResourceRules"}) {
    index = 0;
    for (const json::Node rule : rules[list]) {
      check_policy_rule(rule, item(field(path, list), index++), errors);
    }
  }
}

void validate_flow(json::Node flow, Errors& errors) {
  const json::Node spec = flow["spec"];
  if (spec["matchingPrecedence"].integer() == 1 && flow["metadata"]["name"].string() != kExempt)
    errors.invalid("spec.matchingPrecedence", spec["matchingPrecedence"],
                   "only the schema named 'exempt' may have matchingPrecedence 1");
  if (!spec["priorityLevelConfiguration"])
    errors.required("spec.priorityLevelConfiguration.name", "must reference a priority level");
  size_t index = 0;
  for (const json::Node rules : spec["rules"])
    check_policy_rules(rules, item("spec.rules", index++), errors);
}

void validate_level(json::Node level, Errors& errors) {
  const json::Node spec = level["spec"];
  const json::Node limited = spec["limited"];
  const bool exempt = spec["type"].string() == "Exempt";
  if (exempt != (level["metadata"]["name"].string() == kExempt))
    errors.invalid("spec.type", spec["type"],
                   "type must be 'Exempt' if and only if name is 'exempt'");
  if (exempt && limited) errors.forbidden("spec.limited", "must be nil if the type is not Limited");
  if (!exempt && spec["exempt"])
    errors.forbidden("spec.exempt", "must be nil if the type is Limited");
  if (exempt) return;
  const json::Node response = limited["limitResponse"];
  if (!response) return errors.required("spec.limited.limitResponse.type");
  const bool queues = response["type"].string() == "Queue";
  const json::Node queuing = response["queuing"];
  const std::string path = "spec.limited.limitResponse.queuing";
  if (!queues && queuing)
    errors.forbidden(path, "must be nil if limited.limitResponse.type is not Limited");
  if (queues && !queuing)
    errors.required(path, "must not be empty if limited.limitResponse.type is Limited");
  if (const int64_t queues_there = queuing["queues"].integer();
      queuing["handSize"].integer() > queues_there) {
    errors.invalid(
        path + ".handSize", queuing["handSize"],
        join({"should not be greater than queues (", std::to_string(queues_there), ")"}));
  }
}

void warn(json::Node object, std::string& out) {
  warn_of_storage(object, "applies its own request limits instead", out);
}

}  // namespace

constinit const Kind kFlowSchema{.group = "flowcontrol.apiserver.k8s.io",
                                 .version = "v1",
                                 .name = "FlowSchema",
                                 .plural = "flowschemas",
                                 .singular = "flowschema",
                                 .namespaced = false,
                                 .message = &kFlowMessage,
                                 .columns = kFlowColumns,
                                 .subresources = bit(Subresource::kStatus),
                                 .has_status = true,
                                 .bumps_generation = true,
                                 .validate = validate_flow,
                                 .warn = warn};

constinit const Kind kPriorityLevelConfiguration{.group = "flowcontrol.apiserver.k8s.io",
                                                 .version = "v1",
                                                 .name = "PriorityLevelConfiguration",
                                                 .plural = "prioritylevelconfigurations",
                                                 .singular = "prioritylevelconfiguration",
                                                 .namespaced = false,
                                                 .message = &kLevelMessage,
                                                 .columns = kLevelColumns,
                                                 .subresources = bit(Subresource::kStatus),
                                                 .has_status = true,
                                                 .bumps_generation = true,
                                                 .validate = validate_level,
                                                 .warn = warn};

}  // namespace coracle::api
