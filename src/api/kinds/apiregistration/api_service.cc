// SPDX-License-Identifier: GPL-2.0-or-later
// APIService: who serves a group version. The texts are those of kube-aggregator
// pkg/apis/apiregistration/validation.
#include "api/kind.h"
#include "api/kinds/cells.h"
#include "api/kinds/checks.h"
#include "api/kinds/members.h"
#include "api/meta.h"
#include "api/schema/processing.h"
#include "base/bytes.h"

namespace coracle::api {
namespace {

constexpr Field kServiceFields[] = {
    text("namespace", 1).about("Namespace of the Service."),
    text("name", 2).about("Name of the Service."),
    int32("port", 3).otherwise("443").must(is_port).about("Port of the Service."),
};
constexpr Message kServiceReference =
    Message{"io.k8s.kube-aggregator.pkg.apis.apiregistration.v1.ServiceReference", kServiceFields}
        .with_strict_rules(check_service_reference);

constexpr Field kSpecFields[] = {
    object("service", 1, kServiceReference)
        .about("Service that serves the API; this server if absent."),
    text("group", 2).about("The group."),
    text("version", 3).about("The version."),
    boolean("insecureSkipTLSVerify", 4).or_zero().about("Whether TLS verification is skipped."),
    bytes("caBundle", 5).about("PEM CA bundle that verifies the server."),
    int32("groupPriorityMinimum", 7).listed().about("The higher, the earlier the group is listed."),
    int32("versionPriority", 8).listed().about("The same among the versions of a group."),
};
constexpr Message kSpec{"io.k8s.kube-aggregator.pkg.apis.apiregistration.v1.APIServiceSpec",
                        kSpecFields};

void check_api_service_condition(const Members& of) {
  of.require("status");
  of.one_of("status", "True|False|Unknown");
}

constexpr Field kConditionFields[] = {
    text("type", 1).listed(), text("status", 2).listed(), time("lastTransitionTime", 3),
    text("reason", 4),        text("message", 5),
};
constexpr Message kCondition =
    Message{"io.k8s.kube-aggregator.pkg.apis.apiregistration.v1.APIServiceCondition",
            kConditionFields}
        .with_strict_rules(check_api_service_condition);

constexpr Field kStatusFields[] = {
    list("conditions", 1, kCondition).keyed_by("type").about("Available."),
};
constexpr Message kStatus{"io.k8s.kube-aggregator.pkg.apis.apiregistration.v1.APIServiceStatus",
                          kStatusFields};

constexpr Field kAPIServiceFields[] = {
    kKindField,
    kApiVersionField,
    kMetadataField,
    object("spec", 2, kSpec).about("The API group version and its server."),
    object("status", 3, kStatus).about("Whether it can be reached."),
};
constexpr Message kAPIServiceMessage{
    "io.k8s.kube-aggregator.pkg.apis.apiregistration.v1.APIService", kAPIServiceFields,
    "APIService registers the server of an API group version."};

void service_cell(json::Node object, Wall, json::Writer& out) {
  const json::Node service = object["spec"]["service"];
  out.value(service ? join({service["namespace"].string(), "/", service["name"].string()})
                    : std::string("Local"));
}

void available_cell(json::Node object, Wall, json::Writer& out) {
  std::string text = "Unknown";
  for (const json::Node each : object["status"]["conditions"]) {
    if (each["type"].string() != "Available") continue;
    text = std::string(each["status"].string());
    const std::string_view reason = each["reason"].string();
    if (text != "True" && !reason.empty()) text += join({" (", reason, ")"});
  }
  out.value(std::string_view(text));
}

constexpr Column kColumns[] = {
    text_column("Service", service_cell),
    text_column("Available", available_cell),
    kAgeColumn,
};

void check_priority(json::Node spec, std::string_view name, int64_t most, Errors& errors) {
  const int64_t value = spec[name].integer();
  if (value > 0 && value <= most) return;
  errors.invalid(field("spec", name), value,
                 join({"must be positive and less than ", std::to_string(most)}));
}

void check_service(json::Node spec, Errors& errors) {
  const json::Node service = spec["service"];
  const bool blind = spec["insecureSkipTLSVerify"].boolean();
  const bool pinned = !spec["caBundle"].string().empty();
  if (!service) {
    if (pinned) errors.invalid("spec.caBundle", "...", "local APIServices may not have a caBundle");
    if (blind) {
      errors.invalid("spec.insecureSkipTLSVerify", spec["insecureSkipTLSVerify"],
                     "local APIServices may not have insecureSkipTLSVerify");
    }
    return;
  }
  for (const char* name : {"namespace", "name"}) {
    if (service[name].string().empty()) errors.required(field("spec.service", name));
  }
  if (blind && pinned) {
    errors.invalid("spec.insecureSkipTLSVerify", spec["insecureSkipTLSVerify"],
                   "may not be true if caBundle is present");
  }
}

void validate(json::Node object, Errors& errors) {
  const json::Node spec = object["spec"];
  const std::string_view group = spec["group"].string();
  const std::string_view version = spec["version"].string();
  const std::string wanted = join({version, ".", group});
  if (object["metadata"]["name"].string() != wanted) {
    errors.invalid("metadata.name", object["metadata"]["name"],
                   join({"must be `spec.version+\".\"+spec.group`: \"", wanted, "\""}));
  }
  if (group.empty() && version != "v1") {
    errors.required("spec.group", "only v1 may have an empty group and it better be legacy kube");
  }
  const std::string problem = group.empty() ? std::string() : dns1123_subdomain_problem(group);
  if (!problem.empty()) errors.invalid("spec.group", group, problem);
  const std::string wrong = dns1035_label_problem(version);
  if (!wrong.empty()) errors.invalid("spec.version", version, wrong);
  check_priority(spec, "groupPriorityMinimum", 20000, errors);
  check_priority(spec, "versionPriority", 1000, errors);
  check_service(spec, errors);
}

// registry/apiservice/strategy.go PrepareForCreate: what this server serves is there at once.
void prepare(json::Node object, json::Node old) {
  if (old || object["spec"]["service"]) return;
  const json::Node condition = object.object("status").array("conditions").append_object();
  condition.set("type", "Available");
  condition.set("status", "True");
  condition.set("lastTransitionTime", object["metadata"]["creationTimestamp"]);
  condition.set("reason", "Local");
  condition.set("message", "Local APIServices are always available");
}

}  // namespace

constinit const Kind kAPIService{.group = "apiregistration.k8s.io",
                                 .version = "v1",
                                 .name = "APIService",
                                 .plural = "apiservices",
                                 .singular = "apiservice",
                                 .categories = "api-extensions",
                                 .namespaced = false,
                                 .message = &kAPIServiceMessage,
                                 .columns = kColumns,
                                 .subresources = bit(Subresource::kStatus),
                                 .name_rule = NameRule::kPathSegment,
                                 .has_status = true,
                                 .prepare = prepare,
                                 .validate = validate};

}  // namespace coracle::api
