// SPDX-License-Identifier: GPL-2.0-or-later
// CustomResourceDefinition. Its schemas are kept as free JSON and judged by structural.cc. Whether
// names are accepted depends on other definitions: admission decides (apiserver).
#include <set>

#include "api/crd/schema_zero_values.h"
#include "api/crd/structural.h"
#include "api/kind.h"
#include "api/kinds/admissionregistration/webhook_configuration.h"
#include "api/kinds/cells.h"
#include "api/kinds/checks.h"
#include "api/kinds/members.h"
#include "api/meta.h"
#include "api/schema/processing.h"
#include "base/bytes.h"

namespace coracle::api {
namespace {

constexpr Field kServiceReferenceFields[] = {
    text("namespace", 1).listed(),
    text("name", 2).listed(),
    text("path", 3),
    int32("port", 4).otherwise("443"),
};
constexpr Message kServiceReference =
    Message{"io.k8s.apiextensions-apiserver.pkg.apis.apiextensions.v1.ServiceReference",
            kServiceReferenceFields}
        .with_strict_rules(check_service_reference);

constexpr Field kWebhookClientConfigFields[] = {
    object("service", 1, kServiceReference),
    bytes("caBundle", 2),
    text("url", 3),
};
constexpr Message kWebhookClientConfig{
    "io.k8s.apiextensions-apiserver.pkg.apis.apiextensions.v1.WebhookClientConfig",
    kWebhookClientConfigFields};

constexpr Field kWebhookConversionFields[] = {
    object("clientConfig", 2, kWebhookClientConfig),
    list_of("conversionReviewVersions", 3, Type::kString).listed(),
};
constexpr Message kWebhookConversion{
    "io.k8s.apiextensions-apiserver.pkg.apis.apiextensions.v1.WebhookConversion",
    kWebhookConversionFields};

constexpr Field kCustomResourceConversionFields[] = {
    text("strategy", 1)
        .listed()
        .otherwise("\"None\"")
        .one_of("None|Webhook")
        .about("None: versions differ by their name only."),
    object("webhook", 2, kWebhookConversion).about("Webhook that converts between versions."),
};
constexpr Message kCustomResourceConversion{
    "io.k8s.apiextensions-apiserver.pkg.apis.apiextensions.v1.CustomResourceConversion",
    kCustomResourceConversionFields};

void check_resource_word(json::Node name, std::string_view path, Errors& errors) {
  const std::string problem = dns1035_label_problem(name.string());
  if (!problem.empty()) errors.invalid(path, name, problem);
}

// The accepted names in a status are empty until there are some.
void check_definition_names(const Members& names) {
  for (const std::string_view name : {"plural", "singular", "shortNames", "categories"}) {
    if (says_something(names[name])) names.check(name, check_resource_word);
  }
  for (const std::string_view name : {"kind", "listKind"}) {
    if (says_something(names[name])) names.check(name, check_kind_word);
  }
}

constexpr Field kNamesFields[] = {
    text("plural", 1).listed().about("Name of the resource in URLs."),
    text("singular", 2).about("Name for one object."),
    list_of("shortNames", 3, Type::kString).about("Abbreviations."),
    text("kind", 4).listed().about("Name of the kind."),
    text("listKind", 5).about("Kind of lists."),
    list_of("categories", 6, Type::kString).about("Groups such as all."),
};
constexpr Message kNames =
    Message{
        "io.k8s.apiextensions-apiserver.pkg.apis.apiextensions.v1.CustomResourceDefinitionNames",
        kNamesFields}
        .with_strict_rules(check_definition_names);

void check_custom_resource_column_definition(const Members& of) {
  of.one_of("format", "byte|date|date-time|double|float|int32|int64|password");
}

constexpr Field kColumnFields[] = {
    text("name", 1).listed(), text("type", 2).listed(),       text("format", 3),
    text("description", 4),   int32("priority", 5).or_zero(), text("jsonPath", 6).listed(),
};
constexpr Message kColumn =
    Message{
        "io.k8s.apiextensions-apiserver.pkg.apis.apiextensions.v1.CustomResourceColumnDefinition",
        kColumnFields}
        .with_strict_rules(check_custom_resource_column_definition);

constexpr Field kValidationFields[] = {
    raw("openAPIV3Schema", 1).about("The schema."),
};
constexpr Message kValidation{
    "io.k8s.apiextensions-apiserver.pkg.apis.apiextensions.v1.CustomResourceValidation",
    kValidationFields};

constexpr Field kSelectableFieldFields[] = {text("jsonPath", 1).listed()};
constexpr Message kSelectableField{
    "io.k8s.apiextensions-apiserver.pkg.apis.apiextensions.v1.SelectableField",
    kSelectableFieldFields};

void check_selector_path(const Members& scale) {
  const std::string_view path = scale["labelSelectorPath"].string();
  if (!path.empty() && !path.starts_with(".spec.") && !path.starts_with(".status."))
    scale.invalid("labelSelectorPath", "should be a json path under either .spec or .status");
}

constexpr Field kSubresourceScaleFields[] = {
    text("specReplicasPath", 1).listed(),
    text("statusReplicasPath", 2).listed(),
    text("labelSelectorPath", 3),
};
constexpr Message kSubresourceScale =
    Message{
        "io.k8s.apiextensions-apiserver.pkg.apis.apiextensions.v1.CustomResourceSubresourceScale",
        kSubresourceScaleFields}
        .with_strict_rules(check_selector_path);

constexpr Field kSubresourcesFields[] = {
    raw("status", 1).about("If set, /status is served."),
    object("scale", 2, kSubresourceScale).about("If set, /scale is served."),
};
constexpr Message kSubresources{
    "io.k8s.apiextensions-apiserver.pkg.apis.apiextensions.v1.CustomResourceSubresources",
    kSubresourcesFields};

void check_optional_old_self(const Members& schema) {
  size_t index = 0;
  for (const json::Node each : schema["x-kubernetes-validations"]) {
    if (each["optionalOldSelf"] && each["rule"].string().find("oldSelf") == std::string_view::npos)
      schema.item_of("x-kubernetes-validations", index, each)
          .invalid("optionalOldSelf", "may not be set if oldSelf is not used in rule");
    ++index;
  }
  for (const json::Node each : schema["properties"])
    check_optional_old_self(schema.entry_of("properties", each));
  for (const std::string_view name : {"items", "additionalProperties"}) {
    if (schema[name].is_object()) check_optional_old_self(schema.below(name));
  }
}

void check_definition_version(const Members& version) {
  if (version["deprecationWarning"] && !version["deprecated"].boolean())
    version.invalid("deprecationWarning", "can only be set for deprecated versions");
  const Members root = version.below("schema").below("openAPIV3Schema");
  check_optional_old_self(root);
  if (!version["subresources"]["status"]) return;
  // The status is validated by itself, which these would make impossible.
  for (const std::string_view name : {"allOf", "anyOf", "oneOf", "not", "enum", "minProperties",
                                      "maxProperties", "additionalProperties"}) {
    root.forbid(name, "not allowed at the root of the schema if the status subresource is enabled");
  }
}

constexpr Field kVersionFields[] = {
    text("name", 1).listed().about("Name of the version."),
    boolean("served", 2).listed().about("Whether it is served."),
    boolean("storage", 3).listed().about("Whether objects are stored in it; true for one."),
    object("schema", 4, kValidation).about("Schema of the objects."),
    object("subresources", 5, kSubresources).about("Which subresources are served."),
    list("additionalPrinterColumns", 6, kColumn).about("Columns of kubectl get."),
    boolean("deprecated", 7).or_zero().about("Whether a warning is sent to its users."),
    text("deprecationWarning", 8).about("The warning."),
    list("selectableFields", 9, kSelectableField).about("Fields that selectors may name."),
};
constexpr Message kVersion =
    Message{
        "io.k8s.apiextensions-apiserver.pkg.apis.apiextensions.v1.CustomResourceDefinitionVersion",
        kVersionFields}
        .with_strict_rules(check_definition_version);

constexpr Field kSpecFields[] = {
    text("group", 1).required().about("Group of the resource."),
    object("names", 3, kNames).listed().about("Names of the resource and its kind."),
    text("scope", 4).required().one_of("Cluster|Namespaced").about("Namespaced or Cluster."),
    list("versions", 7, kVersion).listed().about("The versions."),
    object("conversion", 9, kCustomResourceConversion)
        .otherwise("{}")
        .about("Conversion between versions."),
    boolean("preserveUnknownFields", 10).or_zero().about("Must be false."),
};
constexpr Message kSpec{
    "io.k8s.apiextensions-apiserver.pkg.apis.apiextensions.v1.CustomResourceDefinitionSpec",
    kSpecFields};

constexpr Field kConditionFields[] = {
    text("type", 1).listed(), text("status", 2).listed(), time("lastTransitionTime", 3),
    text("reason", 4),        text("message", 5),         int64("observedGeneration", 6).or_zero(),
};
constexpr Message kDefinitionCondition{
    "io.k8s.apiextensions-apiserver.pkg.apis.apiextensions.v1.CustomResourceDefinitionCondition",
    kConditionFields};

constexpr Field kStatusFields[] = {
    list("conditions", 1, kDefinitionCondition).map_keys("type").about("Established and others."),
    object("acceptedNames", 2, kNames).about("The names that are in use."),
    list_of("storedVersions", 3, Type::kString).about("Versions that were ever stored."),
    int64("observedGeneration", 4).or_zero(),
};
constexpr Message kStatus{
    "io.k8s.apiextensions-apiserver.pkg.apis.apiextensions.v1.CustomResourceDefinitionStatus",
    kStatusFields};

constexpr Field kDefinitionFields[] = {
    kKindField,
    kApiVersionField,
    kMetadataField,
    object("spec", 2, kSpec).listed().about("The definition."),
    object("status", 3, kStatus).about("Whether it is in use."),
};
constexpr Message kDefinition{
    "io.k8s.apiextensions-apiserver.pkg.apis.apiextensions.v1.CustomResourceDefinition",
    kDefinitionFields, "CustomResourceDefinition adds a kind to the API."};

constexpr Column kColumns[] = {
    {.name = "Created At", .cell = text_at<"metadata.creationTimestamp">, .type = "date"},
};

void fill_defaults(json::Node definition) {
  const json::Node names = definition["spec"]["names"];
  const std::string kind(names["kind"].string());
  if (kind.empty()) return;
  if (names["singular"].string().empty()) names.set("singular", std::string_view(lower_case(kind)));
  if (names["listKind"].string().empty())
    names.set("listKind", std::string_view(join({kind, "List"})));
}

void check_names(json::Node definition, Errors& errors) {
  const json::Node spec = definition["spec"];
  const json::Node names = spec["names"];
  const std::string_view group = spec["group"].string();
  if (!group.empty()) {
    const std::string problem = dns1123_subdomain_problem(group);
    if (!problem.empty()) errors.invalid("spec.group", group, problem);
    if (group.find('.') == std::string_view::npos)
      errors.invalid("spec.group", group, "should be a domain with at least one dot");
  }
  const std::string wanted = join({names["plural"].string(), ".", group});
  if (definition["metadata"]["name"].string() != wanted)
    errors.invalid("metadata.name", definition["metadata"]["name"],
                   "must be spec.names.plural+\".\"+spec.group");
  for (std::string_view name : {"plural", "singular", "kind", "listKind"}) {
    const std::string path = field("spec.names", name);
    const std::string text = lower_case(names[name].string());
    if (text.empty()) {
      errors.required(path);
      continue;
    }
    const std::string problem = dns1035_label_problem(text);
    if (!problem.empty()) errors.invalid(path, names[name], problem);
  }
}

void check_scale(json::Node scale, std::string_view path, Errors& errors) {
  if (!scale) return;
  const auto below = [&](std::string_view name, std::string_view root, bool needed) {
    const std::string_view text = scale[name].string();
    if (text.empty() && !needed) return;
    if (!text.starts_with(root))
      errors.invalid(field(path, name), text, join({"should be a json path under ", root}));
  };
  below("specReplicasPath", ".spec.", true);
  below("statusReplicasPath", ".status.", true);
  below("labelSelectorPath", ".", false);
}

void check_selectable(json::Node fields, json::Node schema, std::string_view path, Errors& errors) {
  constexpr size_t kFieldsMax = 8;
  if (fields.size() > kFieldsMax) errors.too_many(path, fields.size(), kFieldsMax);
  std::set<std::string_view> seen;
  size_t index = 0;
  for (const json::Node each : fields) {
    const std::string at = field(item(path, index++), "jsonPath");
    const json::Node given = each["jsonPath"];
    const bool array = given.string().find('[') != std::string_view::npos;
    const json::Node found = array ? json::Node() : schema_at(schema, given.string());
    if (given.string().empty()) {
      errors.required(at);
    } else if (!found) {
      errors.invalid(at, given, "is an invalid path: does not refer to a valid field");
    } else if (!is_one_of(found["type"].string(), "string|boolean|integer")) {
      errors.invalid(at, given,
                     "must point to a field of type string, boolean or integer. Enum string fields "
                     "and strings with formats are allowed.");
    } else if (given.string().starts_with(".metadata")) {
      errors.invalid(at, given, "must not point to fields in metadata");
    } else if (seen.contains(given.string())) {
      errors.duplicate(at, given);
    }
    seen.insert(given.string());
  }
}

void check_version(json::Node version, std::string_view path, Errors& errors) {
  const json::Node name = version["name"];
  const std::string problem = dns1035_label_problem(name.string());
  if (!problem.empty()) errors.invalid(field(path, "name"), name, problem);
  const std::string schema_path = field(path, "schema.openAPIV3Schema");
  const json::Node schema = version["schema"]["openAPIV3Schema"];
  if (!schema) {
    errors.required(schema_path, "schemas are required");
  } else {
    check_structural(schema, schema_path, errors);
  }
  check_scale(version["subresources"]["scale"], field(path, "subresources.scale"), errors);
  check_selectable(version["selectableFields"], schema, field(path, "selectableFields"), errors);
  size_t index = 0;
  for (const json::Node column : version["additionalPrinterColumns"]) {
    const std::string at = item(field(path, "additionalPrinterColumns"), index++);
    for (std::string_view member : {"name", "jsonPath", "type"}) {
      if (column[member].string().empty()) errors.required(field(at, member));
    }
    const json::Node type = column["type"];
    if (!type.string().empty() && !is_one_of(type.string(), "boolean|date|integer|number|string"))
      errors.invalid(field(at, "type"), type,
                     "must be one of boolean, date, integer, number, string");
  }
}

// The paths are those of upstream's internal version.
void check_conversion(json::Node conversion, Errors& errors) {
  const json::Node webhook = conversion["webhook"];
  const json::Node client = webhook["clientConfig"];
  const json::Node versions = webhook["conversionReviewVersions"];
  const std::string client_path = "spec.conversion.webhookClientConfig";
  const std::string versions_path = "spec.conversion.conversionReviewVersions";
  if (conversion["strategy"].string() != "Webhook") {
    constexpr std::string_view kWhy = "should not be set when strategy is not set to Webhook";
    if (client) errors.forbidden(client_path, kWhy);
    if (versions.size() > 0) errors.forbidden(versions_path, kWhy);
    return;
  }
  if (client) {
    check_hook_client(client, client_path, errors);
  } else {
    errors.required(client_path, "required when strategy is set to Webhook");
  }
  if (versions.size() == 0) return errors.required(versions_path);
  bool known = false;
  for (const json::Node each : versions)
    known = known || is_one_of(each.string(), "v1|v1beta1");
  if (!known) errors.invalid(versions_path, versions, "must include at least one of v1, v1beta1");
}

// What was ever stored has to be readable.
void check_stored_versions(json::Node definition, Errors& errors) {
  const std::string path = "status.storedVersions";
  const json::Node stored = definition["status"]["storedVersions"];
  if (!stored) return;  // admission fills it in
  if (stored.size() == 0)
    return errors.invalid(path, stored, "must have at least one stored version");
  std::set<std::string_view> known;
  std::set<std::string_view> stored_names;
  for (const json::Node each : stored)
    stored_names.insert(each.string());
  for (const json::Node version : definition["spec"]["versions"]) {
    const std::string_view name = version["name"].string();
    known.insert(name);
    if (version["storage"].boolean() && !stored_names.contains(name))
      errors.invalid(path, version, join({"must have the storage version ", name}));
  }
  size_t index = 0;
  for (const json::Node each : stored) {
    const std::string at = item(path, index++);
    if (!known.contains(each.string())) errors.invalid(at, each, "must appear in spec.versions");
  }
}

// Each version has a copy of the names and of the conversion webhook.
void check_version_copies(json::Node spec, Errors& errors) {
  constexpr size_t kNamesMax = 64;
  constexpr size_t kConversionBytesMax = size_t{2} << 20;
  const size_t versions = spec["versions"].size();
  for (const char* list : {"shortNames", "categories"}) {
    if (const size_t count = spec["names"][list].size(); count > kNamesMax)
      errors.too_many(join({"spec.names.", list}), count, kNamesMax);
  }
  if (uint64_t{versions} * json::write(spec["conversion"]).size() > kConversionBytesMax)
    errors.forbidden("spec.conversion",
                     "its size times the number of versions may be at most 2 MiB");
}

void validate(json::Node definition, Errors& errors) {
  const json::Node spec = definition["spec"];
  constexpr size_t kVersionsMax = 64;  // Each becomes a kind, with discovery and OpenAPI documents.
  if (const size_t count = spec["versions"].size(); count > kVersionsMax)
    return errors.too_many("spec.versions", count, kVersionsMax);
  check_version_copies(spec, errors);
  check_names(definition, errors);
  size_t stored = 0;
  size_t index = 0;
  std::set<std::string_view> seen;
  for (const json::Node version : spec["versions"]) {
    const std::string path = item("spec.versions", index++);
    check_version(version, path, errors);
    if (seen.contains(version["name"].string()))
      errors.invalid("spec.versions", spec["versions"], "must contain unique version names");
    seen.insert(version["name"].string());
    stored += version["storage"].boolean() ? 1 : 0;
  }
  if (stored != 1)
    errors.invalid("spec.versions", static_cast<int64_t>(index),
                   "must have exactly one version marked as storage version");
  if (spec["preserveUnknownFields"].boolean())
    errors.invalid("spec.preserveUnknownFields", spec["preserveUnknownFields"],
                   "cannot set to true, set x-kubernetes-preserve-unknown-fields to true in "
                   "spec.versions[*].schema instead");
  check_conversion(spec["conversion"], errors);
  check_stored_versions(definition, errors);
}

void validate_status(json::Node definition, json::Node, Errors& errors) {
  check_stored_versions(definition, errors);
}

void validate_update(json::Node definition, json::Node old, Errors& errors) {
  const json::Node spec = definition["spec"];
  for (std::string_view name : {"group", "scope"})
    check_immutable(spec[name], old["spec"][name], field("spec", name), errors);
  for (std::string_view name : {"kind", "plural"})
    check_immutable(spec["names"][name], old["spec"]["names"][name], field("spec.names", name),
                    errors);
}

void warn(json::Node definition, std::string& out) {
  size_t index = 0;
  for (const json::Node version : definition["spec"]["versions"]) {
    warn_of_schema(version["schema"]["openAPIV3Schema"],
                   field(item("spec.versions", index++), "schema.openAPIV3Schema"), out);
  }
}

}  // namespace

constinit const Kind kCustomResourceDefinition{.group = "apiextensions.k8s.io",
                                               .version = "v1",
                                               .name = "CustomResourceDefinition",
                                               .plural = "customresourcedefinitions",
                                               .singular = "customresourcedefinition",
                                               .short_names = "crd,crds",
                                               .categories = "api-extensions",
                                               .namespaced = false,
                                               .message = &kDefinition,
                                               .columns = kColumns,
                                               .subresources = bit(Subresource::kStatus),
                                               .has_status = true,
                                               .bumps_generation = true,
                                               .fill_defaults = fill_defaults,
                                               .prepare = remove_schema_zero_values,
                                               .validate = validate,
                                               .validate_update = validate_update,
                                               .validate_status = validate_status,
                                               .warn = warn};

}  // namespace coracle::api
