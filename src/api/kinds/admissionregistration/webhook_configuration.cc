// SPDX-License-Identifier: GPL-2.0-or-later
// MutatingWebhookConfiguration and ValidatingWebhookConfiguration: who is asked before a write. The
// texts are those of kubernetes pkg/apis/admissionregistration/validation.
#include "api/kinds/admissionregistration/webhook_configuration.h"

#include <algorithm>
#include <set>

#include "api/crd/admission_expressions.h"
#include "api/kinds/cells.h"
#include "api/kinds/checks.h"
#include "api/kinds/members.h"
#include "api/meta.h"
#include "api/schema/processing.h"
#include "base/bytes.h"

namespace coracle::api {
namespace {

constexpr Field kServiceFields[] = {
    text("namespace", 1).listed().about("Namespace of the Service."),
    text("name", 2).listed().about("Name of the Service."),
    text("path", 3).about("Path of the request."),
    int32("port", 4).otherwise("443").must(is_port).about("Port of the Service."),
};
constexpr Message kServiceReference =
    Message{"io.k8s.api.admissionregistration.v1.ServiceReference", kServiceFields}
        .with_strict_rules(check_service_reference);

constexpr Field kClientConfigFields[] = {
    object("service", 1, kServiceReference).about("The Service that answers."),
    bytes("caBundle", 2).about("PEM CA bundle that verifies the server; the cluster CA if absent."),
    text("url", 3).about("Instead of a Service: https:// and a host."),
};
constexpr Message kClientConfig{"io.k8s.api.admissionregistration.v1.WebhookClientConfig",
                                kClientConfigFields};

constexpr Field kRuleFields[] = {
    list_of("operations", 1, Type::kString).about("CREATE, UPDATE, DELETE, CONNECT or *."),
    list_of("apiGroups", 1, Type::kString).within(2).about("Groups, or *."),
    list_of("apiVersions", 2, Type::kString).within(2).about("Versions, or *."),
    list_of("resources", 3, Type::kString).within(2).about("Such as pods, pods/status or */*."),
    text("scope", 4)
        .within(2)
        .otherwise("\"*\"")
        .one_of("*|Cluster|Namespaced")
        .about("Cluster, Namespaced or *."),
};
constexpr Message kRule{"io.k8s.api.admissionregistration.v1.RuleWithOperations", kRuleFields};

// The two kinds of webhook differ in one field, and in the numbers of some.
constexpr Field kName = text("name", 1).listed().about("Fully qualified name of the webhook.");
constexpr Field kClient =
    object("clientConfig", 2, kClientConfig).listed().about("How it is reached.");
constexpr Field kRules =
    list("rules", 3, kRule).about("Operations and resources that the webhook is called for.");
constexpr Field kFailurePolicy = text("failurePolicy", 4)
                                     .otherwise("\"Fail\"")
                                     .one_of("Fail|Ignore")
                                     .about("Failure policy if the call fails.");
constexpr Field kNamespaceSelector = object("namespaceSelector", 5, kLabelSelector)
                                         .otherwise("{}")
                                         .about("Only objects in such namespaces.");
constexpr Field kSideEffects = text("sideEffects", 6)
                                   .listed()
                                   .one_of("None|NoneOnDryRun")
                                   .about("Whether the webhook has side effects.");
constexpr Field kTimeout =
    int32("timeoutSeconds", 7).otherwise("10").about("Timeout in seconds, 1 to 30.");
constexpr Field kReviewVersions =
    list_of("admissionReviewVersions", 8, Type::kString)
        .listed()
        .about("AdmissionReview versions that the webhook accepts; v1 is sent.");
constexpr Field kMatchPolicy = text("matchPolicy", 9)
                                   .otherwise("\"Equivalent\"")
                                   .one_of("Equivalent|Exact")
                                   .about("Whether rules mean other versions of a resource too.");

constexpr Field kObjectSelector =
    object("objectSelector", 10, kLabelSelector).otherwise("{}").about("Only such objects.");
constexpr Field kConditions =
    list("matchConditions", 11, kMatchCondition)
        .keyed_by("name")
        .about("Expressions that must all be true for the webhook to be called.");

constexpr Field numbered(Field field, uint16_t number) {
  field.number = number;
  return field;
}

constexpr Field kValidatingFields[] = {
    kName,    kClient,         kRules,       kFailurePolicy,  kNamespaceSelector, kSideEffects,
    kTimeout, kReviewVersions, kMatchPolicy, kObjectSelector, kConditions,
};
constexpr Message kValidatingWebhook{"io.k8s.api.admissionregistration.v1.ValidatingWebhook",
                                     kValidatingFields};

constexpr Field kMutatingFields[] = {
    kName,
    kClient,
    kRules,
    kFailurePolicy,
    kNamespaceSelector,
    kSideEffects,
    kTimeout,
    kReviewVersions,
    kMatchPolicy,
    text("reinvocationPolicy", 10)
        .otherwise("\"Never\"")
        .one_of("IfNeeded|Never")
        .about("Whether the webhook is called again after later mutations."),
    numbered(kObjectSelector, 11),
    numbered(kConditions, 12),
};
constexpr Message kMutatingWebhook{"io.k8s.api.admissionregistration.v1.MutatingWebhook",
                                   kMutatingFields};

constexpr Field kValidatingConfigurationFields[] = {
    kKindField,
    kApiVersionField,
    kMetadataField,
    list("webhooks", 2, kValidatingWebhook).keyed_by("name").about("The webhooks, in order."),
};
constexpr Message kValidatingMessage{
    "io.k8s.api.admissionregistration.v1.ValidatingWebhookConfiguration",
    kValidatingConfigurationFields,
    "ValidatingWebhookConfiguration names webhooks that may refuse writes."};

constexpr Field kMutatingConfigurationFields[] = {
    kKindField,
    kApiVersionField,
    kMetadataField,
    list("webhooks", 2, kMutatingWebhook).keyed_by("name").about("The webhooks, in order."),
};
constexpr Message kMutatingMessage{
    "io.k8s.api.admissionregistration.v1.MutatingWebhookConfiguration",
    kMutatingConfigurationFields,
    "MutatingWebhookConfiguration names webhooks that may change what is written."};

void webhooks_cell(json::Node object, Wall, json::Writer& out) {
  out.value(static_cast<int64_t>(object["webhooks"].size()));
}
constexpr Column kColumns[] = {
    {.name = "Webhooks", .cell = webhooks_cell, .type = "integer"},
    kAgeColumn,
};

// There is no spec: the generation counts changes of the webhooks.
void prepare(json::Node object, json::Node old) {
  const int64_t before = old["metadata"]["generation"].integer();
  const bool same = old && json::equal(object["webhooks"], old["webhooks"]);
  object.object("metadata").set("generation", same ? before : before + 1);
}

// One list of a rule: something must be in it, and * stands alone.
void check_choice(json::Node rule,
                  std::string_view name,
                  std::string_view path,
                  std::string_view others,
                  Errors& errors) {
  const json::Node list = rule[name];
  const std::string at = field(path, name);
  if (list.size() == 0) return errors.required(at);
  for (const json::Node each : list) {
    if (each.string() != "*" || list.size() == 1) continue;
    errors.invalid(at, list, join({"if '*' is present, must not specify other ", others}));
  }
}

void check_rule(json::Node rule, const std::string& path, Errors& errors) {
  check_choice(rule, "operations", path, "operations", errors);
  size_t index = 0;
  for (const json::Node each : rule["operations"]) {
    constexpr std::string_view kOperations = "*|CONNECT|CREATE|DELETE|UPDATE";
    if (!is_one_of(each.string(), kOperations))
      errors.not_supported(item(field(path, "operations"), index), each, kOperations);
    ++index;
  }
  check_choice(rule, "apiGroups", path, "API groups", errors);
  check_choice(rule, "apiVersions", path, "API versions", errors);
  if (rule["resources"].size() == 0) errors.required(field(path, "resources"));
}

void check_url(json::Node url, const std::string& path, Errors& errors) {
  constexpr std::string_view kForm = "; desired format: https://host[/path]";
  std::string_view rest = url.string();
  const size_t colon = rest.find("://");
  const std::string_view scheme = rest.substr(0, colon == std::string_view::npos ? 0 : colon);
  if (scheme != "https") {
    return errors.invalid(path, scheme, join({"'https' is the only allowed URL scheme", kForm}));
  }
  rest.remove_prefix(colon + 3);
  const std::string_view host = rest.substr(0, rest.find('/'));
  if (host.empty()) errors.invalid(path, host, join({"host must be specified", kForm}));
  if (host.find('@') != std::string_view::npos)
    errors.invalid(path, host, "user information is not permitted in the URL");
  if (rest.find('#') != std::string_view::npos)
    errors.invalid(path, url, "fragments are not permitted in the URL");
  if (rest.find('?') != std::string_view::npos)
    errors.invalid(path, url, "query parameters are not permitted in the URL");
}

void check_versions(json::Node versions, const std::string& path, Errors& errors) {
  if (versions.size() == 0) return errors.required(path, "must specify one of v1");
  bool known = false;
  for (const json::Node each : versions)
    known = known || each.string() == "v1";
  if (!known) errors.invalid(path, versions, "must include at least one of v1");
}

void check_webhook(json::Node hook, const std::string& path, Errors& errors) {
  const std::string_view name = hook["name"].string();
  const std::string at = field(path, "name");
  if (name.empty()) {
    errors.required(at);
  } else if (const std::string problem = dns1123_subdomain_problem(name); !problem.empty()) {
    errors.invalid(at, name, problem);
  } else if (std::count(name.begin(), name.end(), '.') < 2) {
    errors.invalid(at, name, "should be a domain with at least three segments separated by dots");
  }
  size_t index = 0;
  for (const json::Node rule : hook["rules"])
    check_rule(rule, item(field(path, "rules"), index++), errors);
  if (hook["sideEffects"].string().empty())
    errors.required(field(path, "sideEffects"), "must specify one of None, NoneOnDryRun");
  const int64_t timeout = hook["timeoutSeconds"].integer();
  if (timeout < 1 || timeout > 30) {
    errors.invalid(field(path, "timeoutSeconds"), timeout,
                   "the timeout value must be between 1 and 30 seconds");
  }
  check_match_conditions(hook["matchConditions"], field(path, "matchConditions"), {}, errors);
  for (const char* selector : {"namespaceSelector", "objectSelector"})
    check_label_selector(hook[selector], field(path, selector), errors);
  check_hook_client(hook["clientConfig"], field(path, "clientConfig"), errors);
  check_versions(hook["admissionReviewVersions"], field(path, "admissionReviewVersions"), errors);
}

void validate(json::Node object, Errors& errors) {
  constexpr size_t kWebhooksMax = 1024;  // Each write reads them all.
  if (const size_t count = object["webhooks"].size(); count > kWebhooksMax)
    return errors.too_many("webhooks", count, kWebhooksMax);
  std::set<std::string_view> names;
  size_t index = 0;
  for (const json::Node hook : object["webhooks"]) {
    const std::string path = item("webhooks", index++);
    check_webhook(hook, path, errors);
    if (!names.insert(hook["name"].string()).second)
      errors.duplicate(field(path, "name"), hook["name"]);
  }
}

}  // namespace

void check_hook_client(json::Node client, const std::string& path, Errors& errors) {
  const json::Node url = client["url"];
  const json::Node service = client["service"];
  if (static_cast<bool>(url) == static_cast<bool>(service))
    return errors.required(path, "exactly one of url or service is required");
  // Each call copies these texts, and so does each error about it.
  constexpr size_t kAddressBytesMax = 8192;
  const std::string at = field(path, "service");
  for (const json::Node text : {url, service["name"], service["namespace"], service["path"]}) {
    if (text.string().size() > kAddressBytesMax)
      return errors.too_long(field(url ? path : at, text.key()), kAddressBytesMax);
  }
  if (url) return check_url(url, field(path, "url"), errors);
  if (service["name"].string().empty())
    errors.required(field(at, "name"), "service name is required");
  if (service["namespace"].string().empty())
    errors.required(field(at, "namespace"), "service namespace is required");
  const std::string_view route = service["path"].string();
  if (!route.empty() && !route.starts_with('/'))
    errors.invalid(field(at, "path"), route, "must start with a '/'");
}

constinit const Kind kMutatingWebhookConfiguration{.group = "admissionregistration.k8s.io",
                                                   .version = "v1",
                                                   .name = "MutatingWebhookConfiguration",
                                                   .plural = "mutatingwebhookconfigurations",
                                                   .singular = "mutatingwebhookconfiguration",
                                                   .categories = "api-extensions",
                                                   .namespaced = false,
                                                   .message = &kMutatingMessage,
                                                   .columns = kColumns,
                                                   .prepare = prepare,
                                                   .validate = validate};

constinit const Kind kValidatingWebhookConfiguration{.group = "admissionregistration.k8s.io",
                                                     .version = "v1",
                                                     .name = "ValidatingWebhookConfiguration",
                                                     .plural = "validatingwebhookconfigurations",
                                                     .singular = "validatingwebhookconfiguration",
                                                     .categories = "api-extensions",
                                                     .namespaced = false,
                                                     .message = &kValidatingMessage,
                                                     .columns = kColumns,
                                                     .prepare = prepare,
                                                     .validate = validate};

}  // namespace coracle::api
